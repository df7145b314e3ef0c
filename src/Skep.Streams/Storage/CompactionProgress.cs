using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>How far a log is compacted, and since when. It is stored together with the list of segments that it describes.</summary>
internal sealed class CompactionProgress
{
    private const int MaxRounds = 16;

    // Where the rounds after ExpiredBefore ended, and when they were on disk.
    private readonly List<(long Offset, long TimeMs)> _rounds = [];

    /// <summary>Whether the topic has ever been compacted, so that its replicas may have different bytes.</summary>
    public bool IsUsed { get; set; }

    /// <summary>Below this offset, no key occurs twice and no record is aborted.</summary>
    public long CleanBefore { get; set; }

    /// <summary>Below this offset, the log has been clean on disk for delete.retention.ms.</summary>
    public long ExpiredBefore { get; private set; }

    /// <summary>Below this offset, tombstones and markers may have been removed, here or in the replica that this one copied.</summary>
    public long PurgedBefore { get; set; }

    /// <summary>The first tombstone or marker that the last round kept because it had not expired.</summary>
    public long FirstTombstone { get; set; } = long.MaxValue;

    /// <summary>A round that ended at an offset is on disk.</summary>
    public void NoteStored(long offset, long nowMs)
    {
        offset = Math.Min(offset, CleanBefore);
        if (offset <= (_rounds is [.., var last] ? last.Offset : ExpiredBefore))
        {
            return;
        }

        _rounds.Add((offset, nowMs));
        if (_rounds.Count > MaxRounds)
        {
            // Its tombstones stay as long as those of the next round.
            _rounds.RemoveAt(Enumerable.Range(1, MaxRounds - 1).MinBy(i => _rounds[i + 1].TimeMs - _rounds[i - 1].TimeMs));
        }
    }

    /// <returns>Whether <see cref="ExpiredBefore"/> has changed.</returns>
    public bool Expire(long nowMs, long retentionMs)
    {
        long before = ExpiredBefore;
        while (_rounds is [var first, ..] && nowMs - first.TimeMs >= retentionMs)
        {
            ExpiredBefore = first.Offset;
            _rounds.RemoveAt(0);
        }

        return ExpiredBefore != before;
    }

    /// <summary>The records from an offset on are replaced by another replica's, which may be less compacted.</summary>
    public void MarkDirty(long from)
    {
        (CleanBefore, ExpiredBefore) = (Math.Min(CleanBefore, from), Math.Min(ExpiredBefore, from));
        _rounds.RemoveAll(r => r.Offset > from);
    }

    public void Truncate(long offset)
    {
        MarkDirty(offset);
        PurgedBefore = Math.Min(PurgedBefore, offset);
    }

    public void Write(KafkaWriter writer)
    {
        writer.Boolean(IsUsed);
        writer.Int64(CleanBefore);
        writer.Int64(ExpiredBefore);
        writer.Int64(PurgedBefore);
        writer.Int64(FirstTombstone);
        writer.Int32(_rounds.Count);
        foreach ((long offset, long timeMs) in _rounds)
        {
            writer.Int64(offset);
            writer.Int64(timeMs);
        }
    }

    public void Read(ref KafkaReader reader, long nowMs)
    {
        IsUsed = reader.Boolean();
        (CleanBefore, ExpiredBefore, PurgedBefore, FirstTombstone) = (reader.Int64(), reader.Int64(), reader.Int64(), reader.Int64());
        for (int left = reader.Int32(); left > 0; left--)
        {
            _rounds.Add((reader.Int64(), reader.Int64()));
        }

        NoteStored(CleanBefore, nowMs);
    }
}
