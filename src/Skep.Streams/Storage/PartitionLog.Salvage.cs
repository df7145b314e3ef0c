using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>Recovers records from the segment files when the journal or the partition list is corrupt.</summary>
internal sealed partial class PartitionLog
{
    /// <summary>Whether a salvage took the first file that it found for the start. Earlier ones may be lost, not deleted.</summary>
    public bool IsStartUncertain { get; set; }

    /// <summary>
    /// Whether Skep 0.3.0 set the start, here or in the log that this one was copied from. That release could take the loss of records
    /// for a deletion, so other replicas keep their earlier records. The doubt ends when none has any, or with a deletion.
    /// </summary>
    public bool IsStartUnchecked { get; set; }

    /// <summary>The broker whose log starts before this unchecked start, or may do so. It may be down when this one restarts.</summary>
    public EarlierStart? EarlierStart
    {
        get => IsStartUnchecked ? field : null;
        set;
    }

    /// <summary>From here on the records before a salvaged start count as deleted.</summary>
    public void AcceptStart()
    {
        if (IsStartUncertain)
        {
            IsStartUncertain = false;
            _journal!.WantCheckpoint();
        }
    }

    /// <summary>Sets <see cref="IsStartUnchecked"/>, and has it stored.</summary>
    public void MarkStart(bool isUnchecked)
    {
        if (IsStartUnchecked != isUnchecked)
        {
            (IsStartUnchecked, EarlierStart) = (isUnchecked, null);
            NoteStartCheck();
        }
    }

    /// <summary>Sets <see cref="EarlierStart"/> if the start is unchecked, and has it stored.</summary>
    public void NoteEarlierStart(EarlierStart? earlier)
    {
        if (IsStartUnchecked && EarlierStart != earlier)
        {
            EarlierStart = earlier;
            NoteStartCheck();
        }
    }

    /// <summary>Writes what <see cref="ReadStartCheck"/> reads.</summary>
    public void WriteStartCheck(KafkaWriter writer)
    {
        writer.Boolean(IsStartUnchecked);
        if (IsStartUnchecked)
        {
            Storage.EarlierStart.Write(writer, EarlierStart);
        }
    }

    /// <summary>Reads whether the start is unchecked, and which broker starts earlier.</summary>
    public void ReadStartCheck(ref KafkaReader reader)
    {
        IsStartUnchecked = reader.Boolean();
        EarlierStart = IsStartUnchecked ? Storage.EarlierStart.Read(ref reader) : null;
    }

    /// <summary>Drops the last batch if it alone has an epoch above the partition's. A salvage had nothing to check it against.</summary>
    public void TruncateCorruptEpoch(int leaderEpoch)
    {
        if (LastEpoch <= leaderEpoch || IsBusy)
        {
            return;
        }

        long from = Math.Max(Start, Epochs.EndOf(leaderEpoch, End.Offset).End);
        if (from == End.Offset || Locate(from, verifies: false).EndOffset == End.Offset)
        {
            Truncate(from);
        }
    }

    // Adopts the records that the files have after the log's end.
    private void Salvage(LogSegment[] files, bool skipsCorruption)
    {
        SortedSet<long> onDisk = [.. files.Select(static s => s.BaseOffset)];
        foreach ((long segment, long position, byte[] data) in _stranded)
        {
            string name = LogSegment.FileName(Id, segment);
            using IDiskFile file = Disk.OpenIfExists(name) ?? CreateInRecovery(name);
            Space.WithReserve(() => file.Write(position, data));
            file.Sync();
            onDisk.Add(segment);
        }

        // Skep 0.2.0 may have left truncated records at the end of a segment, which the next one replaces.
        long? NextAfter(long segment) => onDisk.GetViewBetween(segment + 1, long.MaxValue).Min is > 0 and var next ? next : null;

        // A compacted file is complete, and covers the segments that it replaced, some of which may be left.
        var latest = files.GroupBy(static s => s.BaseOffset)
            .ToDictionary(static g => g.Key, static g => g.MaxBy(static s => s.Generation)!);
        LogSegment SegmentOf(long baseOffset) => latest.GetValueOrDefault(baseOffset) ?? new(baseOffset);
        int? EpochAt(long offset) => onDisk.Contains(offset) ? FirstEpochOf(SegmentOf(offset)) : null;
        if (_segments is [.., var last])
        {
            ReadOn(last, skipsCorruption, NextAfter(last.BaseOffset), EpochAt);
        }
        else if (End.Offset == 0 && onDisk.Count > 0 && skipsCorruption)
        {
            DropAll(onDisk.Min);
            IsStartUncertain = true;
        }

        foreach (long baseOffset in onDisk.Where(b => b == End.Offset || (b > End.Offset && skipsCorruption)))
        {
            if (_segments is not [.., var known] || known.BaseOffset < baseOffset)
            {
                LogSegment segment = SegmentOf(baseOffset);
                _segments.Add(segment);
                ReadOn(segment, skipsCorruption, segment.IsCompacted ? null : NextAfter(baseOffset), EpochAt);
                if (segment.Length == 0)
                {
                    Forget(segment);
                }
            }
        }
    }

    private int? FirstEpochOf(LogSegment segment)
    {
        using IDiskFile? file = Disk.OpenIfExists(segment.FileName(Id));
        if (file is null)
        {
            return null;
        }

        using var scanner = new BatchScanner(file, file.LengthBytes, 0, segment.BaseOffset) { HasValidEpoch = static (_, _) => true };
        return scanner.Next(out StoredBatch first) ? first.Epoch : null;
    }

    // A broker must start on a full disk, where even an empty file may not fit.
    private IDiskFile CreateInRecovery(string name)
    {
        IDiskFile created = null!;
        Space.WithReserve(() => created = Disk.Create(name, 0));
        return created;
    }

    // A checkpoint would come too late: the records that follow are synced before it, and the replica may then be elected.
    private void NoteStartCheck() => _journal!.Note(
        this, JournalKind.StartCheck, new LogPlace(EarlierStart?.Start ?? -1, EarlierStart?.Broker ?? -1, IsStartUnchecked ? 1 : 0));

    private void ReplayStartCheck(LogPlace place)
    {
        IsStartUnchecked = place.Position == 1;
        EarlierStart = place.Offset >= 0 ? new EarlierStart(place.Offset, (int)place.Segment) : null;
    }
}
