namespace Skep.Streams.Tests.Storage;

/// <summary>What <see cref="LogsOnADisk"/> does. A number below 100 selects the first step whose limit is above it.</summary>
internal sealed record LogWorkload(int SegmentBytes, int AppendBelow, int SyncBelow, int TruncateBelow, int DeleteBelow)
{
    public static readonly LogWorkload Ordinary = new(3000, AppendBelow: 60, SyncBelow: 80, TruncateBelow: 85, DeleteBelow: 90);

    /// <summary>Many segments, truncations and deletions between two checkpoints.</summary>
    public static readonly LogWorkload Dense = new(700, AppendBelow: 45, SyncBelow: 65, TruncateBelow: 75, DeleteBelow: 87)
    {
        DeletesUnsynced = true,
    };

    /// <summary>Whether records are deleted before they are synced, as by a follower that is catching up.</summary>
    public bool DeletesUnsynced { get; init; }

    /// <summary>Whether the topic acknowledges records before they are synced.</summary>
    public bool IsLazy { get; init; }
}
