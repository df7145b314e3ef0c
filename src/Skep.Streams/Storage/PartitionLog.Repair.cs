using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// Records that are corrupt or missing in the middle of a log. The log keeps its end, so it never makes another replica truncate. Repaired
/// records overwrite the corrupt bytes; where the segment never had them, or the topic is compacted, they go into a patch beside it.
/// </summary>
internal sealed partial class PartitionLog
{
    private readonly List<LogSegment> _patches = [];

    // In the order of their offsets.
    private readonly List<MissingRange> _missing = [];
    private int _repairs;

    /// <summary>Whether records are missing that another replica may have.</summary>
    public bool AwaitsRepair => _missing.Exists(static m => m.State != MissingState.Lost);

    /// <summary>Whether another replica may have batches that <see cref="Producers"/> has never seen.</summary>
    public bool MayLackProducers => Transactions.StaleFrom is not null && AwaitsRepair;

    /// <summary>The ranges that are known to be corrupt or missing.</summary>
    public IReadOnlyList<MissingRange> Missing => _missing;

    /// <summary>Called when a range is found missing, with <see cref="Gate"/> held.</summary>
    public Action<MissingRange>? OnMissing { get; set; }

    /// <summary>The missing range that holds an offset; null if none is known.</summary>
    public MissingRange? MissingAt(long offset)
    {
        foreach (MissingRange range in _missing)
        {
            if (range.From <= offset && offset < range.To)
            {
                return range;
            }
        }

        return null;
    }

    /// <summary>Records the result of trying to repair the missing ranges within some offsets.</summary>
    public void SetMissing(long from, long to, MissingState state, TimeSpan retryAt)
    {
        for (int i = 0; i < _missing.Count; i++)
        {
            if (_missing[i].From >= from && _missing[i].To <= to)
            {
                _missing[i] = _missing[i] with { State = state, RetryAt = retryAt };
            }
        }
    }

    /// <summary>Stores another replica's records for a missing range, as far as they are valid and belong there.</summary>
    /// <returns>The offset after those that were stored; null if none were.</returns>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public long? Repair(ReadOnlySpan<byte> batches)
    {
        if (IsBusy || !RecordBatch.TryReadHeader(batches, out BatchHeader first)
            || MissingAt(Math.Max(first.BaseOffset, Start)) is not { } range)
        {
            return null;
        }

        if (RecordBatch.TryRead(batches, out RecordBatch firstBatch) && firstBatch.IsIntact)
        {
            range = JoinRangesUpTo(range, firstBatch.LastOffset);
        }

        (long from, long to, int length, long latest) = (first.BaseOffset, first.BaseOffset, 0, long.MinValue);
        LogSegment? segment = SegmentAt(range.From) is >= 0 and var at ? _segments[at] : null;
        while (RecordBatch.TryReadHeader(batches[length..], out _) && RecordBatch.TryRead(batches[length..], out RecordBatch batch)
            && batch.BaseOffset == to && batch.LastOffset < range.To && batch.LastOffset >= range.From && batch.IsIntact
            && !Placeholder.Is(batch) && Epochs.TryBackdate(batch.LeaderEpoch, batch.BaseOffset))
        {
            NoteRepaired(segment, batch);
            (to, length, latest) = (batch.LastOffset + 1, length + batch.Bytes.Length, Math.Max(latest, batch.MaxTimestamp));
        }

        if (length == 0)
        {
            return null;
        }

        _repairs++;
        if (range.State == MissingState.Lost)
        {
            // The index may have been rebuilt without them.
            Transactions.MarkStale(0);
        }

        (LogPlace Place, long Length)? rest = null;
        if (segment is not null && range.Bytes is var (place, space) && place.Offset == from && length <= space && !Compaction.IsUsed)
        {
            Overwrite(segment, place, batches[..length], latest);
            rest = (place with { Offset = to, Position = place.Position + length }, space - length);
        }
        else
        {
            var patch = new LogSegment(from, to) { Length = length, MaxTimestamp = latest };
            _journal!.NoteNewFile(patch.FileName(Id));
            Disk.Replace(patch.FileName(Id), batches[..length]);
            _patches.FindAll(p => p.BaseOffset == from && p.PatchEnd == to).ForEach(Forget);
            NotePatch(patch);

            // Its epochs count only once they are in the partition list.
            _journal.WantCheckpoint();
        }

        int index = _missing.IndexOf(range);
        _missing.RemoveAt(index);
        _missing.InsertRange(
            index, ((MissingRange[])[range with { To = from }, range with { From = to, Bytes = rest }]).Where(static r => r.From < r.To));
        return to;
    }

    // Ranges end with their segment. A salvage may have adopted a segment of truncated records, which begins within a batch.
    private MissingRange JoinRangesUpTo(MissingRange range, long offset)
    {
        while (range.To <= offset && MissingAt(range.To) is { } next)
        {
            _missing.Remove(next);
            int index = _missing.IndexOf(range);
            _missing[index] = range = range with { To = next.To, Bytes = null };
        }

        return range;
    }

    private void NoteRepaired(LogSegment? segment, in RecordBatch batch)
    {
        Transactions.IsUsed |= batch.IsTransactional;
        if (MayBeLatestOfItsProducer(batch))
        {
            Producers.Add(batch, TimeOf(batch));
        }

        segment?.MaxTimestamp = Math.Max(segment.MaxTimestamp, batch.MaxTimestamp);
        segment?.RetentionTimestamp = Math.Max(segment.RetentionTimestamp, batch.MaxTimestamp);
    }

    // After a crash, the partition list lacks the times and producers of the batches that were repaired since it was written.
    private void NoteEarlierRepairs(long from, long to)
    {
        IEnumerable<LogSegment> segments = _segments.Skip(SegmentAt(from)).TakeWhile(s => s.BaseOffset < to).Where(s => s.Length > 0);
        foreach (LogSegment file in segments.Concat(_patches.Where(p => p.BaseOffset < to && from < p.PatchEnd)))
        {
            SegmentIndex index = IndexOf(file);
            using BatchScanner scanner = Scan(file, index, index.Before(from - file.BaseOffset), verifies: true);
            while (scanner.Next(out StoredBatch batch) && batch.BaseOffset < to && batch.EndOffset <= End.Offset)
            {
                if (batch.EndOffset > from)
                {
                    LogSegment? segment = _segments.ElementAtOrDefault(SegmentAt(Math.Max(batch.BaseOffset, Start)));
                    NoteRepaired(segment, scanner.Read(batch));
                }
            }
        }
    }

    // A batch of a producer that has expired would make a later one look out of order. A stale index means that the log has skipped
    // batches, so that it may never have seen the producer.
    private bool MayBeLatestOfItsProducer(in RecordBatch batch)
    {
        bool isRecent = TimeOf(batch) >= NowMs - ProducerTable.ExpiryMs;
        return Producers.Knows(batch.ProducerId) || (Transactions.StaleFrom is not null && (batch.IsTransactional || isRecent));
    }

    private void Overwrite(LogSegment segment, LogPlace place, ReadOnlySpan<byte> batches, long maxTimestamp)
    {
        // The stored index lacks the times of these records.
        IndexOf(segment).NoteRepair((int)(place.Offset - segment.BaseOffset), place.Position, maxTimestamp, segment.MaxTimestamp);
        Disk.DeleteIfExists(LogSegment.IndexName(segment.FileName(Id)));
        IDiskFile file = FileOf(segment);
        file.Write(place.Position, batches);
        file.Sync();
        Disk.SyncDirectory();
    }

    private LogView? FindInPatch(long offset, bool verifies)
    {
        for (int i = _patches.Count - 1; i >= 0; i--)
        {
            LogSegment patch = _patches[i];
            if (offset < patch.BaseOffset || offset >= patch.PatchEnd)
            {
                continue;
            }

            SegmentIndex index = IndexOf(patch);
            Located found = Locate(Scan(patch, index, index.Before(offset - patch.BaseOffset), verifies), patch, offset);
            if (found.IsSound)
            {
                return View(patch, found.Place with { Segment = -1 }, patch.PatchEnd!.Value);
            }
        }

        return null;
    }

    // Of the offsets that the segment lacks around one, those are missing that are neither repaired nor known already.
    private void NoteMissing(long offset, Located found)
    {
        (long from, long to) = (Math.Max(found.Place.Offset, Start), found.EndOffset);
        foreach ((long begin, long end) in _missing.Select(static m => (m.From, m.To))
            .Concat(_patches.Select(static p => (p.BaseOffset, p.PatchEnd!.Value))))
        {
            from = end <= offset ? Math.Max(from, end) : from;
            to = begin > offset ? Math.Min(to, begin) : to;
        }

        // A patch is corrupt here, or left from before a truncation. Its other batches may be the last copy, so it stays.
        foreach (LogSegment patch in _patches.Where(p => p.BaseOffset <= offset && offset < p.PatchEnd))
        {
            Located within = Locate(Scan(patch, IndexOf(patch), default, verifies: true), patch, offset);
            (from, to) = (Math.Max(from, within.Place.Offset), Math.Min(to, within.EndOffset));
        }

        AddMissing(new MissingRange(from, to) { Bytes = (found.Place, found.Length) });
    }

    private void AddMissing(MissingRange range)
    {
        int after = _missing.FindIndex(m => m.From > range.From);
        _missing.Insert(after < 0 ? _missing.Count : after, range);
        OnMissing?.Invoke(range);
    }

    private void NotePlaceholder(long from, long to)
    {
        if (_journal is null)
        {
            _toVerify.Add((from, to));
        }
        else
        {
            AddMissing(new MissingRange(from, to));
        }
    }

    // Returns the files of patches that have no record within the offsets.
    private string[] DropRepairsOutside(long from, long to)
    {
        if (_missing.Count + _patches.Count == 0)
        {
            return [];
        }

        MissingRange[] left = [.. _missing.Select(m => m with { From = Math.Max(m.From, from), To = Math.Min(m.To, to) })];
        _missing.Clear();
        _missing.AddRange(left.Where(static m => m.From < m.To));
        LogSegment[] gone = [.. _patches.Where(p => p.PatchEnd <= from || p.BaseOffset >= to)];
        Array.ForEach(gone, Forget);
        return [.. gone.Select(p => p.FileName(Id))];
    }
}
