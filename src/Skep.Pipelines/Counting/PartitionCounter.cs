using System.Buffers.Binary;
using Skep.Kafka;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Counting;

/// <summary>
/// Counts the records of one partition, window by window. The first record with a time after the open window closes it, and opens the next.
/// A late record belongs to the open window's tally, so each record is in one result.
/// </summary>
/// <remarks>
/// A tolerance for disorder closes a window that much later, and meanwhile records also count in the windows after it. Each of those gets
/// a part when the window closes, so that no state remains, and one offset still tells a successor where to resume.
/// </remarks>
public sealed partial class PartitionCounter
{
    private readonly CountingRules _rules;
    private readonly BatchDecompressor _decompress;
    private readonly long _windowMs;
    private readonly long _graceMs;
    private readonly long _disorderMs;
    private readonly RecordCounter?[] _windows;
    private long _until;
    private long _first;
    private long _after;
    private long _start;
    private long _end;
    private long _openedMs;
    private bool _hasTimes;

    /// <summary>Resumes from a committed position.</summary>
    /// <param name="place">The committed position.</param>
    /// <param name="decompress">Decompresses batches.</param>
    public PartitionCounter(CountingRules rules, int partition, Place place, BatchDecompressor decompress)
    {
        (_rules, _decompress, Partition) = (rules, decompress, partition);
        (_windowMs, _graceMs) = ((long)rules.Window.TotalMilliseconds, (long)rules.Grace.TotalMilliseconds);
        (_disorderMs, _windows) = ((long)rules.Disorder.TotalMilliseconds, new RecordCounter?[rules.OpenWindows]);
        Begin(place);
    }

    public int Partition { get; }

    /// <summary>The offset of the next record to read.</summary>
    public long Next { get; private set; }

    /// <summary>Whether the window has ended. No more records are accepted until <see cref="Begin()"/>.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Whether a window is open, that is, has records.</summary>
    public bool IsOpen => _start >= 0;

    /// <summary>Whether it has read records since the last window. Transaction markers and aborted records are none.</summary>
    internal bool HasRecords => IsOpen || _suspect is not null || _windows[0] is { Tally.Records: > 0 };

    /// <summary>The start of the earliest window that a further record can be in.</summary>
    public long After => _end >= 0 && !HasEnded ? _start : _after;

    /// <summary>What is to be committed: the window's end, or where the next one begins.</summary>
    public Place Place => _end >= 0 ? new Place(_first, _after, _start, _end, _until)
        : HasEnded ? new Place(_first, _after, _start, Next, _until)
        : new Place(_first, _after, Until: _until);

    /// <summary>The outcomes of the window's records.</summary>
    public RecordTally Tally => WindowAt(0).Tally;

    // From the window's start to the time of a record that closes it.
    private long OpenMs => _windowMs + _disorderMs;

    /// <summary>What the records up to the window's end add to its result, and to those of later windows.</summary>
    public IEnumerable<WindowPart> Parts()
    {
        for (int i = 0; i < _windows.Length; i++)
        {
            if (_windows[i] is { Tally.Records: > 0 } window)
            {
                yield return new(Partition, _start + (i * _windowMs), _first, Next, window.Tally, window.Measure.ToBytes()) { Ahead = i };
            }
        }
    }

    /// <summary>Counts records until they or the window end.</summary>
    /// <param name="batches">Whole batches; what was counted already is left out.</param>
    /// <param name="nowMs">The time, in milliseconds since 1970.</param>
    public void Take(ReadOnlySpan<byte> batches, long nowMs)
    {
        while (!HasEnded)
        {
            try
            {
                if (!RecordBatch.TryRead(batches, out RecordBatch batch))
                {
                    return;
                }

                batches = batches[batch.Bytes.Length..];
                if (batch.LastOffset >= Next)
                {
                    Take(batch, nowMs);
                }
            }
            catch (KafkaFormatException) when (TrySkipOther(ref batches, nowMs))
            {
                // It is counted as corrupt.
            }
        }
    }

    /// <summary>
    /// Closes the window by the clock, because no new record arrives to close it. Without an open window, advances as far as the other
    /// partitions.
    /// </summary>
    /// <param name="nowMs">The time, in milliseconds since 1970.</param>
    /// <param name="othersAfter">How far the other partitions are.</param>
    /// <returns>Whether <see cref="After"/> has changed without a window's end.</returns>
    public bool AdvanceIdle(long nowMs, long othersAfter)
    {
        AcceptSuspect(nowMs);
        OpenForTimeless(nowMs);
        if (IsOpen)
        {
            if (!HasEnded && _end < 0 && nowMs >= _start + OpenMs + _graceMs)
            {
                End(_start + _windowMs);
            }

            return false;
        }

        long after = IdleAfter(nowMs, othersAfter);
        if (after <= _after)
        {
            return false;
        }

        _after = after;
        return true;
    }

    /// <summary>
    /// Closes the window by the clock although records arrive, because none of them closes it: their times do not advance, or are far
    /// ahead. By then it has been open for its length plus the grace period, so that old records replayed at their original rate get their
    /// own windows.
    /// </summary>
    /// <param name="nowMs">The time, in milliseconds since 1970.</param>
    /// <param name="othersAfter">How far the other partitions are. One whose records have no times follows them, as if idle.</param>
    public void EndOverdue(long nowMs, long othersAfter = 0)
    {
        OpenForTimeless(nowMs);
        if (IsOpen && !HasEnded && _end < 0 && nowMs >= Math.Max(_start, _openedMs) + OpenMs + _graceMs && !AcceptSuspect(nowMs))
        {
            End(Math.Max(_start + _windowMs, _hasTimes ? 0 : IdleAfter(nowMs, othersAfter)));
        }
    }

    /// <summary>
    /// Skips to a later offset, because the topic has deleted the records before it. They count in the window of the next record.
    /// </summary>
    /// <param name="offset">The first available offset.</param>
    public void SkipTo(long offset)
    {
        AcceptSuspect(_suspect?.TimeMs ?? 0);
        if (!HasEnded)
        {
            Skip(offset, RecordFate.Deleted);
        }
    }

    /// <summary>Begins the next window.</summary>
    public void Begin()
    {
        long until = Math.Max(_until, _start + ((Array.FindLastIndex(_windows, static w => w is not null) + 1) * _windowMs));
        Begin(new Place(Next, _after, Until: until > _after ? until : 0));
    }

    /// <summary>
    /// Opens a window to report records without a valid time, once the partition has no other record to open one. It is the earliest
    /// possible window, so that they do not make the records after them late.
    /// </summary>
    internal void OpenForTimeless(long nowMs)
    {
        if (!IsOpen && _suspect is null && _rules.Time is not null && Tally.Records > 0)
        {
            (_start, _openedMs) = (_after > 0 ? _after : Floor(nowMs - _disorderMs), nowMs);
        }
    }

    private RecordCounter WindowAt(long index) => _windows[index] ??= new RecordCounter(_rules.Filter, _rules.Field, _rules.Create());

    private void Begin(Place place)
    {
        Array.Clear(_windows);
        _hasTimes = false;
        (_first, _after, _start, _end, _until) = place;
        (Next, HasEnded) = (place.Offset, place.IsEnding && place.Offset >= place.End);
    }

    private void Take(in RecordBatch batch, long nowMs)
    {
        if (batch.IsControl || batch.Count == 0)
        {
            Advance(batch.LastOffset + 1);
            return;
        }

        RecordFate fault = RecordFate.Corrupt;
        try
        {
            if (batch.Compression > KafkaCompression.Zstd)
            {
                fault = RecordFate.UnknownCodec;
            }
            else if (TakeRecords(batch, nowMs))
            {
                return;
            }
        }
        catch (Exception e) when (e is KafkaFormatException or InvalidDataException)
        {
            // The rest of the batch cannot be read, and is counted as corrupt.
        }

        AcceptSuspect(nowMs);
        if (!EndsBefore(Math.Max(Next, batch.BaseOffset), TimeOf(default, batch.BaseTimestamp), nowMs))
        {
            Next = Math.Max(Next, batch.BaseOffset);
            Skip(batch.LastOffset + 1, fault);
        }
    }

    // Batches of the formats before 2, as old topics of Kafka's have them, begin with an offset and a length, too.
    private bool TrySkipOther(ref ReadOnlySpan<byte> batches, long nowMs)
    {
        const int LengthEnd = 12, FormatAt = 16, TimeAt = 18, MinBytes = TimeAt + sizeof(long);
        long lastOffset = BinaryPrimitives.ReadInt64BigEndian(batches);
        long length = LengthEnd + (long)BinaryPrimitives.ReadInt32BigEndian(batches[(LengthEnd - sizeof(int))..]);
        if (length < MinBytes)
        {
            return false;
        }

        long timeMs = batches[FormatAt] == 1 && batches.Length >= MinBytes
            ? BinaryPrimitives.ReadInt64BigEndian(batches[TimeAt..])
            : nowMs;
        batches = length < batches.Length ? batches[(int)length..] : default;
        AcceptSuspect(nowMs);
        if (lastOffset >= Next && !EndsBefore(Next, TimeOf(default, timeMs), nowMs))
        {
            Skip(lastOffset + 1, RecordFate.Corrupt);
        }

        return true;
    }

    // A window that has its end gets no other records when it is counted again.
    private void Skip(long offset, RecordFate fate)
    {
        offset = _end >= 0 ? Math.Min(offset, _end) : offset;
        Tally[fate] += offset - Next;
        Advance(offset);
    }

    // Always true, but for an exception: the batch was read to its end, or to that of the window.
    private bool TakeRecords(in RecordBatch batch, long nowMs)
    {
        ReadOnlySpan<byte> content = batch.Compression == KafkaCompression.None ? batch.Payload : _decompress(batch).Span;
        var records = new RecordReader(content);
        while (records.MoveNext())
        {
            long offset = batch.BaseOffset + records.Current.OffsetDelta;
            if (offset < Next)
            {
                continue;
            }

            long? timeMs = TimeOf(
                records.Current.Value, batch.HasBrokerTimes ? batch.MaxTimestamp : batch.BaseTimestamp + records.Current.TimestampDelta);
            if (!TryHoldBack(offset, timeMs, records.Current.Value, nowMs))
            {
                if (EndsBefore(offset, timeMs, nowMs))
                {
                    return true;
                }

                Count(records.Current.Value, timeMs);
            }

            Advance(offset + 1);
        }

        // Offsets without records, as compaction leaves them.
        if (!HasEnded)
        {
            Advance(batch.LastOffset + 1);
        }

        return true;
    }

    private long? TimeOf(ReadOnlySpan<byte> record, long timestamp) => _rules.Time is not { } path ? timestamp
        : path.Find(JsonRecord.ObjectOf(record, out _), out ReadOnlySpan<byte> value) == JsonSearch.Found ? EventTime.Parse(value)
        : null;

    // The clock plays no part here, so that a recount gives the same parts.
    private void Count(ReadOnlySpan<byte> record, long? timeMs)
    {
        bool isLate = timeMs < _start, isEarly = timeMs >= _start + OpenMs;
        RecordCounter window = WindowAt(timeMs is null || isLate || isEarly ? 0 : (timeMs.Value - _start) / _windowMs);
        _hasTimes |= timeMs is not null;
        window.Tally.Late += isLate ? 1 : 0;
        window.Tally.Early += isEarly ? 1 : 0;
        if (_rules.SkipsUntimely && (isLate || isEarly))
        {
            window.Tally[isLate ? RecordFate.Late : RecordFate.Early]++;
        }
        else if (!isLate || !_rules.LeavesOutLate)
        {
            window.Add(record, hasTime: timeMs is not null);
        }
    }

    // Whether a record is not in the open window. The first record opens one.
    private bool EndsBefore(long offset, long? time, long nowMs)
    {
        if (HasEnded || _end >= 0)
        {
            if (!HasEnded && offset >= _end)
            {
                Advance(_end);
            }

            return HasEnded;
        }

        if (time is not { } timeMs)
        {
            return false;
        }

        // A producer whose clock is far ahead must not end the windows of all others.
        bool isAhead = timeMs > nowMs + _graceMs;
        _latestMs = isAhead ? _latestMs : Math.Max(_latestMs, timeMs);
        if (!IsOpen)
        {
            (_start, _openedMs) = (Math.Max(_after, Floor(Math.Max(0, isAhead ? nowMs : timeMs) - _disorderMs)), nowMs);
            return false;
        }

        if (isAhead || timeMs < _start + OpenMs)
        {
            return false;
        }

        End(Floor(timeMs - _disorderMs));
        return true;
    }

    private void End(long after) => (HasEnded, _after) = (true, after);

    private void Advance(long next)
    {
        Next = _end >= 0 ? Math.Min(next, _end) : next;
        HasEnded |= _end >= 0 && next >= _end;
    }

    private long IdleAfter(long nowMs, long othersAfter) => Math.Min(othersAfter, Floor(nowMs - _graceMs - _disorderMs));

    private long Floor(long timeMs) => Math.Max(0, timeMs) / _windowMs * _windowMs;
}
