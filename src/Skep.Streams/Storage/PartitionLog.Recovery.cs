using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>Replays the journal at a start.</summary>
internal sealed partial class PartitionLog
{
    // Data of the journal. It is written when all entries are read: later ones may show that the file has something newer there.
    private readonly List<(long Segment, long Position, byte[] Data)> _replayed = [];

    // Whether the last entry for this log was read from the segment's file, with all that is after it.
    private bool _isReadOn;

    // Whether the last segment's file may still hold truncated records after the log's end.
    private bool _isTruncatedInReplay;

    // Data of the journal that follows records which were not found.
    private readonly List<(long Segment, long Position, byte[] Data)> _stranded = [];

    // Offsets that were missing before the start, and may have been repaired since.
    private readonly List<(long From, long To)> _toVerify = [];

    // The synced offset according to the journal, and the epoch of the last record there if that was only in the segment file.
    private (long Offset, int? Epoch) _expected;

    /// <summary>The files that belong to the log.</summary>
    public IEnumerable<string> FileNames => _segments.Concat(_patches).Select(s => s.FileName(Id))
        .SelectMany(static name => (string[])[name, LogSegment.IndexName(name)]).Concat(AbortedFileNames);

    public IEnumerable<string> AbortedFileNames => Transactions.Aborted.Files.Select(f => AbortedFiles.NameOf(Id, f));

    // The base offset of the first segment, or of the next one if there is none.
    private long FirstSegment => _segments is [var oldest, ..] ? oldest.BaseOffset : End.Segment;

    /// <summary>From here on changes are written to the journal.</summary>
    public void Begin(Journal journal) => _journal = journal;

    /// <summary>Replays a journal entry during recovery.</summary>
    public void Replay(in JournalEntry entry, ReadOnlySpan<byte> data)
    {
        LogPlace place = entry.Place;
        bool followsUnsyncedWrites = _isLazy && place.Offset > End.Offset
            && entry.Kind is JournalKind.InFile or JournalKind.Truncate or JournalKind.Start;
        if (followsUnsyncedWrites && _segments is [.., var unsynced])
        {
            ReadOn(unsynced, skipsCorruption: false);
        }

        switch (entry.Kind)
        {
            case JournalKind.Data when place.Offset > End.Offset:
                _stranded.Add((place.Segment, place.Position, data.ToArray()));
                _expected = (place.Offset + 1, null);
                break;
            case JournalKind.Data when !IsDeleted(place):
                GoBackTo(place);
                _replayed.Add((place.Segment, place.Position, data.ToArray()));
                Take(_segments[^1], data);
                (_isReadOn, _expected) = (false, default);
                _stranded.Clear();
                break;
            case JournalKind.InFile when place.Offset <= End.Offset && !IsDeleted(place) && !(_isReadOn && place.Offset < End.Offset):
                GoBackTo(place);
                ReadOn(_segments[^1], skipsCorruption: false);
                break;
            case JournalKind.Synced:
                _expected = (place.Offset, (int)place.Position);
                break;
            case JournalKind.Truncate or JournalKind.Restart:
                Compaction.Truncate(place.Offset);
                DoubtTransactions(place.Offset);
                if (entry.Kind == JournalKind.Restart)
                {
                    DropAll(place.Offset);
                }
                else if (place.Offset <= End.Offset)
                {
                    TruncateTo(IsMissingBeforeFirstSegment(place.Offset) ? place : NotBeforeFirstSegment(place));
                }

                _isTruncatedInReplay = true;
                (_isReadOn, _expected, Committed) = (false, (place.Offset, null), Math.Min(Committed, place.Offset));
                (long, long) end = entry.Kind == JournalKind.Restart ? default : (place.Segment, place.Position);
                _stranded.RemoveAll(s => (s.Segment, s.Position).CompareTo(end) >= 0);
                break;
            case JournalKind.Start when place.Offset >= Start:
                // An entry that is older than the partition list must drop nothing: the segments here may yet be truncated.
                DropBefore(place.Offset);
                break;
            case JournalKind.StartCheck:
                ReplayStartCheck(place);
                break;
            case JournalKind.Committed:
                Committed = Math.Max(Committed, place.Offset);
                break;
            default:
                break;
        }
    }

    /// <summary>Ends the replay: all that was read is on disk from here on.</summary>
    /// <param name="files">The names of the partition's files.</param>
    /// <param name="salvages">Whether the journal may have lost entries, so that the files may have more records than it says.</param>
    /// <param name="skipsCorruption">Whether such records were synced, so that they count also after corrupt ones.</param>
    /// <returns>Whether the log reached as far as the journal says.</returns>
    public bool EndReplay(string[] files, bool salvages, bool skipsCorruption)
    {
        foreach ((long segment, long position, byte[] data) in _replayed)
        {
            if (_segments.Find(s => s.BaseOffset == segment) is { } kept)
            {
                Space.WithReserve(() => FileOf(kept).Write(position, data));
            }
        }

        _replayed.Clear();
        _replayed.TrimExcess();
        if (_expected is (var offset, { } epoch) && Epochs.EndOf(epoch, End.Offset).End is var wrong
            && wrong < Math.Min(offset, End.Offset))
        {
            // The epoch of a batch is corrupt.
            TruncateTo(Locate(wrong, verifies: false).Place);
        }

        List<LogSegment> found = [.. files.Select(LogSegment.Parse).OfType<LogSegment>()];
        bool isComplete = End.Offset >= _expected.Offset;
        if (!isComplete || salvages)
        {
            Salvage([.. found.Where(static s => s.PatchEnd is null)], skipsCorruption || !isComplete);
        }
        else if (_isLazy && !_isTruncatedInReplay && _segments is [.., var unsynced])
        {
            ReadOn(unsynced, skipsCorruption: false);
        }

        if (Start > End.Offset)
        {
            // Records were deleted before they were synced.
            DropAll(Start);
        }

        if (_files.Count > 0 && _segments is [.., var last])
        {
            TrimOnce(last, FileOf(last));
        }

        (Synced, SyncedStart, _isLazy, _expected) = (End, Start, false, default);
        _storedCommitted = Committed = Math.Clamp(Committed, Start, End.Offset);
        _stranded.Clear();
        _generation = found.Concat(_segments).Select(static s => s.Generation).DefaultIfEmpty().Max();
        Compaction.IsUsed |= _generation > 0;
        Compaction.Truncate(End.Offset);
        LoadPatches(found.Where(s => s.PatchEnd > Start && s.BaseOffset < End.Offset));
        FindMissing([.. files]);
        CloseFiles();
        return isComplete;
    }

    private void LoadPatches(IEnumerable<LogSegment> patches)
    {
        foreach (LogSegment patch in patches.Where(patch => !IsMerged(patch)))
        {
            patch.Length = FileOf(patch).LengthBytes;
            NotePatch(patch);
            using BatchScanner scanner = Scan(patch, new SegmentIndex(), default, verifies: false);
            while (scanner.Next(out StoredBatch batch))
            {
                Transactions.IsUsed |= scanner.Read(batch).IsTransactional;
                patch.MaxTimestamp = Math.Max(patch.MaxTimestamp, batch.MaxTimestamp);
            }
        }
    }

    // A patch's file outlasts its compaction until a checkpoint. Loaded again, it would bring back aborted records, without their abort.
    private bool IsMerged(LogSegment patch)
    {
        long offset = Math.Max(patch.BaseOffset, Start);
        while (offset < patch.PatchEnd && SegmentAt(offset) is >= 0 and var at && _segments[at].IsCompacted)
        {
            Located found = default;
            Space.WithReserve(() => found = Locate(offset, verifies: true));
            if (!found.IsSound)
            {
                return false;
            }

            offset = found.EndOffset;
        }

        return offset >= patch.PatchEnd;
    }

    private void FindMissing(HashSet<string> files)
    {
        _toVerify.AddRange(Enumerable.Range(0, _segments.Count).Where(i => !files.Contains(_segments[i].FileName(Id)))
            .Select(i => (_segments[i].BaseOffset, EndOf(i))));
        foreach ((long from, long to) in _toVerify)
        {
            for (long offset = Math.Max(from, Start); offset < Math.Min(to, End.Offset);)
            {
                // A repair in place proceeds in order, so what it has left is at the end.
                LogView? view = null;
                Space.WithReserve(() => view = Find(offset, verifies: true));
                offset = view is not { } sound ? MissingAt(offset)!.To
                    : Math.Max(offset + 1, sound.Place.Segment < 0 ? sound.EndOffset : Math.Min(sound.EndOffset, to) - 1);
            }

            Space.WithReserve(() => NoteEarlierRepairs(from, to));
        }

        if (_toVerify.Count > 0)
        {
            // A repaired batch may be that of a producer which has expired, and would make its next one look out of order.
            Producers.Expire(NowMs - ProducerTable.ExpiryMs, Transactions);
        }

        _toVerify.Clear();
    }

    private bool IsDeleted(LogPlace place) => place != NotBeforeFirstSegment(place)
        || (place.Offset < Start && !_segments.Exists(s => s.BaseOffset == place.Segment));

    private bool IsMissingBeforeFirstSegment(long offset) => offset > Start && offset < FirstSegment;

    // The partition list may be newer than an entry, and lack its segment. Later entries then write the first listed segment again.
    private LogPlace NotBeforeFirstSegment(LogPlace place) =>
        place.Segment < FirstSegment ? new LogPlace(FirstSegment, FirstSegment, 0) : place;

    private void ForgetReplayed(LogPlace end)
    {
        // They are in the order of their places.
        while (_replayed is [.., var (segment, position, data)]
            && (segment, position + data.Length).CompareTo((end.Segment, end.Position)) > 0)
        {
            _replayed.RemoveAt(_replayed.Count - 1);
            if (segment == end.Segment && position < end.Position)
            {
                _replayed.Add((segment, position, data[..(int)(end.Position - position)]));
            }
        }
    }

    private void GoBackTo(LogPlace place)
    {
        if (place.Offset < End.Offset || place.Segment != End.Segment)
        {
            TruncateTo(place);
        }

        if (_segments is not [.., var last] || last.BaseOffset != place.Segment)
        {
            _segments.Add(new LogSegment(place.Segment));
        }
    }

    // Adopts the valid batches in the last segment's file beyond its known length.
    // epochAt gives the first epoch of the segment that begins at an offset, which confirms that of this file's last batch.
    private void ReadOn(LogSegment segment, bool skipsCorruption, long? endOffset = null, Func<long, int?>? epochAt = null)
    {
        _isReadOn = true;
        IDiskFile file = FileOf(segment);
        using var scanner = new BatchScanner(file, file.LengthBytes, segment.Length, Math.Max(End.Offset, segment.BaseOffset))
        {
            EndOffset = endOffset,
            MayStartLog = segment == _segments[0],

            HasValidEpoch = (batch, next) => FitsEpochs(batch.Epoch, next ?? epochAt?.Invoke(batch.EndOffset))
                && !(batch.BaseOffset < _expected.Offset && batch.Epoch > _expected.Epoch && skipsCorruption),
            Verifies = true,
            SkipsCorruption = skipsCorruption,
            YieldsPlaceholders = true,
        };
        while (scanner.Next(out StoredBatch batch))
        {
            segment.Length = batch.Position;
            Take(segment, scanner.Read(batch).Bytes);
        }
    }

    // Epochs never fall. One that is above the next batch's is corrupt, unless that one is.
    private bool FitsEpochs(int epoch, int? next) => epoch >= LastEpoch && !(next < epoch && next >= LastEpoch && next >= 0);
}
