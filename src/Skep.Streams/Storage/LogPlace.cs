namespace Skep.Streams.Storage;

/// <summary>A partition of a topic. A topic that is recreated under the same name has another id.</summary>
/// <param name="Index">The partition's number in the topic.</param>
public readonly record struct PartitionId(Guid Topic, int Index)
{
    public override string ToString() => $"{Topic:n}-{Index}";
}

/// <summary>A place between two batches of a log.</summary>
/// <param name="Offset">The offset of the next record.</param>
/// <param name="Segment">The segment, by the offset that it begins with.</param>
/// <param name="Position">The byte in the segment's file.</param>
internal readonly record struct LogPlace(long Offset, long Segment, long Position);

/// <summary>How a partition's log is kept.</summary>
/// <param name="SegmentBytes">A segment is full at this size.</param>
/// <param name="SegmentTime">A segment is rolled when the next batch is this much newer than its first one.</param>
/// <param name="IsLazy">Whether records count as stored before they are on disk, as in Kafka.</param>
internal sealed record LogSettings(long SegmentBytes, TimeSpan SegmentTime, bool IsLazy)
{
    /// <summary>The settings until the topic's own are known.</summary>
    public static readonly LogSettings Default = new(1024 * 1024 * 1024, TimeSpan.FromDays(7), IsLazy: false);

    /// <summary>null if the log is not compacted.</summary>
    public CompactionSettings? Compaction { get; init; }
}

/// <summary>When a log is compacted.</summary>
/// <param name="MinDirtyRatio">The share of uncompacted bytes at which a round begins.</param>
/// <param name="MinLagMs">Younger records are not compacted.</param>
/// <param name="MaxLagMs">An uncompacted record of this age begins a round.</param>
/// <param name="DeleteRetentionMs">How long a tombstone stays after its first round.</param>
/// <param name="Expires">Whether retention also deletes segments.</param>
internal sealed record CompactionSettings(double MinDirtyRatio, long MinLagMs, long MaxLagMs, long DeleteRetentionMs, bool Expires);
