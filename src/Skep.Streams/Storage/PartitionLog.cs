using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Replication;

namespace Skep.Streams.Storage;

/// <summary>
/// The records of one replica of a partition, in segments. An idle log has no open file and no index in memory. Callers hold
/// <see cref="Gate"/> unless stated otherwise.
/// </summary>
internal sealed partial class PartitionLog
{
    private const int MaxOpenFiles = 4;

    private readonly LogContext _context;
    private readonly List<LogSegment> _segments = [];
    private readonly Dictionary<LogSegment, IDiskFile> _files = [];
    private readonly Dictionary<LogSegment, SegmentIndex> _indexes = [];
    private Journal? _journal;
    private bool _isLazy;
    private long _storedCommitted;

    public PartitionLog(LogContext context, PartitionId id) => (_context, Id) = (context, id);

    /// <summary>The lock that guards the log.</summary>
    public Lock Gate { get; } = new();

    public PartitionId Id { get; }

    /// <summary>The offset of the first record that is not deleted.</summary>
    public long Start { get; private set; }

    /// <summary>Where the next record goes.</summary>
    public LogPlace End { get; private set; }

    /// <summary>Up to where the log is on disk.</summary>
    public LogPlace Synced { get; private set; }

    /// <summary>Whether all records, and all deletions, are on disk.</summary>
    public bool IsSynced => Synced.Offset == End.Offset && SyncedStart == Start;

    /// <summary>The value of <see cref="Start"/> that is on disk.</summary>
    public long SyncedStart { get; private set; }

    /// <summary>The high watermark, as far as this replica knows it. <see cref="StoreCommitted"/> keeps it across a restart.</summary>
    public long Committed { get; private set; }

    public EpochHistory Epochs { get; } = new();

    /// <summary>The leader epoch of the last record.</summary>
    public int LastEpoch => Epochs.Before(End.Offset);

    /// <summary>The free space of the disk.</summary>
    public DiskSpace Space => _context.Space;

    public ProducerTable Producers { get; private set; } = new();

    public LogSettings Settings { get; set; } = LogSettings.Default;

    /// <summary>Called under <see cref="Gate"/> when more of the log is on disk.</summary>
    public Action? OnSynced { get; set; }

    /// <summary>The bytes of all segments.</summary>
    public long SizeBytes
    {
        get
        {
            long size = 0;
            foreach (LogSegment segment in _segments)
            {
                size += segment.Length;
            }

            return size + _patches.Sum(static p => p.Length);
        }
    }

    /// <summary>How often the log has been truncated. Syncs that started before a truncation are ignored.</summary>
    public int Truncations { get; private set; }

    /// <summary>Rises with each truncation and repair, which void what a long scan has read so far.</summary>
    public int Revision => Truncations + _repairs;

    /// <summary>The journal's round in which this log syncs its own file. For the journal.</summary>
    public long SyncedItselfIn { get; set; }

    /// <summary>Where the journal has noted last that a segment is to be synced. For the journal.</summary>
    public (object? In, long Segment) UnsyncedIn { get; set; }

    /// <summary>
    /// Whether appends must wait, because a truncation is not on disk yet. Otherwise a crash could leave old records after new ones.
    /// <see cref="OnSynced"/> is called when the wait ends.
    /// </summary>
    public bool IsBusy { get; private set; }

    private WatchedDisk Disk => _context.Disk;

    public long NowMs => _context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Whether a batch continues the log. The first batch of a log may begin before its start.</summary>
    public bool IsNext(in RecordBatch batch) => batch.LastOffset >= End.Offset && batch.LeaderEpoch >= LastEpoch
        && (batch.BaseOffset == End.Offset || (batch.BaseOffset < End.Offset && End.Position == 0 && End.Offset == Start));

    /// <summary>Raises the high watermark.</summary>
    public void Commit(long offset)
    {
        Committed = Math.Max(Committed, Math.Min(offset, End.Offset));
        Transactions.Commit(Math.Min(Committed, Synced.Offset));
    }

    /// <summary>Writes the high watermark to the journal, if it has changed.</summary>
    public void StoreCommitted()
    {
        if (_storedCommitted != Committed)
        {
            _storedCommitted = Committed;
            _journal!.Note(this, JournalKind.Committed, new LogPlace(Committed, 0, 0));
        }
    }

    /// <summary>Writes batches after the end. They have their offsets, and each continues the one before.</summary>
    /// <exception cref="DiskException">The disk is full, and the batches that are not in the log were not written.</exception>
    public void Append(ReadOnlySpan<byte> batches)
    {
        while (RecordBatch.TryRead(batches, out RecordBatch first))
        {
            if (!IsNext(first))
            {
                throw new InvalidOperationException($"{Id} ends at offset {End.Offset}, and was given a batch at {first.BaseOffset}");
            }

            LogSegment segment = SegmentFor(first);
            int length = first.Bytes.Length;
            for (long end = first.LastOffset + 1; RecordBatch.TryRead(batches[length..], out RecordBatch next) && next.BaseOffset == end
                && Fits(segment, segment.Length + length, next); end = next.LastOffset + 1)
            {
                length += next.Bytes.Length;
            }

            IDiskFile file = FileOf(segment);
            TrimOnce(segment, file);
            LogPlace place = End with { Segment = segment.BaseOffset, Position = segment.Length };
            SegmentIndex index = IndexOf(segment);

            // A write that fails leaves some of its bytes.
            segment.IsTrimmed = false;
            file.Write(place.Position, batches[..length]);
            segment.IsTrimmed = true;
            _places[Places + (_nextAppended++ % Places)] = place;
            Take(segment, batches[..length], index);
            if (Settings.IsLazy)
            {
                NoteLazy(place);
            }
            else
            {
                _journal!.Write(this, file, place, batches[..length], syncsFile: _isLazy);
                _isLazy = false;
            }

            batches = batches[length..];
        }
    }

    /// <summary>More of the log is on disk. To be called without <see cref="Gate"/>.</summary>
    public void NoteSynced(LogPlace end, int truncations)
    {
        lock (Gate)
        {
            if (truncations == Truncations && end.Offset > Synced.Offset)
            {
                Synced = end;
                OnSynced?.Invoke();
            }
        }
    }

    /// <summary>Syncs the files, where records count as stored before they are on disk.</summary>
    public void Flush()
    {
        if (_isLazy && _segments is [.., var last])
        {
            FileOf(last).Sync();
        }
    }

    /// <summary>Closes the files and drops the indexes; the next use reopens them.</summary>
    public void CloseFiles()
    {
        foreach (LogSegment segment in _indexes.Keys)
        {
            SaveIndex(segment);
        }

        _indexes.Clear();
        foreach (IDiskFile file in _files.Values)
        {
            Close(file);
        }

        _files.Clear();
    }

    /// <summary>Whether <see cref="CloseFiles"/> would release anything.</summary>
    public bool IsAwake => _files.Count > 0;

    private IDiskFile FileOf(LogSegment segment)
    {
        if (_files.TryGetValue(segment, out IDiskFile? open))
        {
            return open;
        }

        if (_files.Count == MaxOpenFiles)
        {
            LogSegment oldest = _files.Keys.MinBy(static s => s.BaseOffset)!;
            Close(_files[oldest]);
            _files.Remove(oldest);
        }

        string name = segment.FileName(Id);
        if (Disk.OpenIfExists(name) is { } existing)
        {
            if (segment.Length > 0 || _journal is null)
            {
                return _files[segment] = existing;
            }

            // Truncated records are dropped with a sync first. Creating the file again has none, so a power loss could restore them.
            using (existing)
            {
                TrimOnce(segment, existing);
            }
        }

        // A file that has gone missing starts empty: its records then count as corrupt, and are repaired in place.
        IDiskFile created = _journal is null ? CreateInRecovery(name) : Disk.Create(name, 0);
        _journal?.NoteNewFile(name);
        return _files[segment] = created;
    }

    // A file may be longer than what counts, after a crash or a full disk. The excess must not look like records of this log.
    private static void TrimOnce(LogSegment segment, IDiskFile file)
    {
        if (!segment.IsTrimmed)
        {
            if (file.LengthBytes > segment.Length)
            {
                file.Truncate(segment.Length);
                file.Sync();
            }

            segment.IsTrimmed = true;
        }
    }

    private void Close(IDiskFile file)
    {
        if (_journal is { } journal)
        {
            journal.Close(file);
        }
        else
        {
            // Recovery has written the journal's data to it.
            file.Sync();
            file.Dispose();
        }
    }

    private LogSegment SegmentFor(in RecordBatch batch)
    {
        if (_segments is [.., var last] && (last.Length == 0 || (!last.IsClosed && Fits(last, last.Length, batch))))
        {
            return last;
        }

        if (_segments is [.., var full])
        {
            Roll(full);
        }

        TrimDeletedLast();
        var segment = new LogSegment(End.Offset);
        _segments.Add(segment);
        return segment;
    }

    private void Roll(LogSegment full)
    {
        TrimOnce(full, FileOf(full));
        SaveIndex(full);
        _indexes.Remove(full);
        if (_isLazy)
        {
            // The journal names only the segment in which unsynced writes began.
            FileOf(full).Sync();
            _isLazy = false;
        }
    }

    private bool Fits(LogSegment segment, long length, in RecordBatch batch) =>
        length + batch.Bytes.Length <= Settings.SegmentBytes
        && batch.LastOffset - segment.BaseOffset <= int.MaxValue
        && (segment.FirstTimestamp == long.MinValue
            || TimeOf(batch) - segment.FirstTimestamp < (long)Settings.SegmentTime.TotalMilliseconds);

    // A batch without a timestamp counts as of its arrival.
    private long TimeOf(in RecordBatch batch) => batch.MaxTimestamp >= 0 ? batch.MaxTimestamp : NowMs;

    // Notes batches that the segment's file has after its length.
    private void Take(LogSegment segment, ReadOnlySpan<byte> batches, SegmentIndex? index = null)
    {
        while (RecordBatch.TryRead(batches, out RecordBatch batch))
        {
            if (Placeholder.Is(batch) || batch.BaseOffset > End.Offset)
            {
                Transactions.MarkStale(End.Offset);
            }

            if (_journal is null && batch.BaseOffset > End.Offset)
            {
                // Until the skipped batches are repaired, this log would store their retries a second time.
                _toVerify.Add((End.Offset, batch.BaseOffset));
            }

            if (Placeholder.Is(batch))
            {
                NotePlaceholder(batch.BaseOffset, batch.LastOffset + 1);
            }
            else
            {
                index?.Add((int)(batch.BaseOffset - segment.BaseOffset), segment.Length, segment.MaxTimestamp);
            }

            if (_journal is null)
            {
                // Entries of the journal may be older than what was read from the file before them.
                Epochs.ForgetAbove(batch.LeaderEpoch);
            }

            if (batch.IsTransactional && !Transactions.IsUsed)
            {
                // The checkpoint writes the format that Skep 0.2.0 refuses.
                _journal?.WantCheckpoint();
            }

            long time = TimeOf(batch);
            Epochs.Add(batch.LeaderEpoch, batch.BaseOffset);
            Producers.Add(batch, time);
            Transactions.Add(batch, time);
            if (segment.Length == 0 || segment.FirstTimestamp == long.MinValue)
            {
                segment.FirstTimestamp = GapBatch.Is(batch) ? long.MinValue : time;
            }

            segment.MaxTimestamp = Math.Max(segment.MaxTimestamp, batch.MaxTimestamp);
            segment.RetentionTimestamp = Math.Max(segment.RetentionTimestamp, time);
            segment.Length += batch.Bytes.Length;
            End = new LogPlace(batch.LastOffset + 1, segment.BaseOffset, segment.Length);
            batches = batches[batch.Bytes.Length..];
        }
    }

    // Recovery reads past what the journal knows, because the kernel may have written more.
    private void NoteLazy(LogPlace place)
    {
        if (!_isLazy)
        {
            _isLazy = true;
            _journal!.Note(this, JournalKind.InFile, place);
        }

        Synced = End;
    }
}
