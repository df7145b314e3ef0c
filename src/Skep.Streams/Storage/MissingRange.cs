namespace Skep.Streams.Storage;

/// <summary>What is known about records that a replica lacks.</summary>
internal enum MissingState
{
    /// <summary>A live replica may have them.</summary>
    Repairing,

    /// <summary>No live replica has them, and another one is unreachable.</summary>
    Unavailable,

    /// <summary>No replica has them.</summary>
    Lost,
}

/// <summary>Offsets within a log whose records are corrupt or missing.</summary>
/// <param name="From">The first one.</param>
/// <param name="To">The offset after the last one.</param>
internal sealed record MissingRange(long From, long To)
{
    public MissingState State { get; init; }

    /// <summary>When to retry the other replicas.</summary>
    public TimeSpan RetryAt { get; init; }

    /// <summary>The corrupt bytes, and the offset that they began with; null if the records were never in the segment's file.</summary>
    public (LogPlace Place, long Length)? Bytes { get; init; }
}
