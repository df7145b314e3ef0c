using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>
/// Feature levels. Every manager must apply a command by the same rules, so new commands and rules take effect only at a level that all
/// managers and brokers support. The level is part of the replicated state.
/// </summary>
public static class StreamsLevel
{
    /// <summary>Skep 0.2.0, which reports no level.</summary>
    public const int First = 1;

    /// <summary>Eligible leader replicas, elections by the longest log, leaders that resign, range repair and cluster defaults.</summary>
    public const int Second = 2;

    /// <summary>Compaction, transactions and mirrors.</summary>
    public const int Third = 3;

    /// <summary>The highest level that this build supports.</summary>
    public const int Supported = Third;

    /// <summary>The level that the cluster should have.</summary>
    /// <param name="metadata">The brokers. Lost and removed ones do not count.</param>
    /// <param name="ofManagers">The lowest level of any manager; null while a manager has not reported its own.</param>
    internal static int Wanted(StreamsMetadata metadata, int? ofManagers) => metadata.Brokers.Values
        .Where(static b => b.Record.IsAlive || b.Standing is not (BrokerStanding.Lost or BrokerStanding.Removed))
        .Select(static b => Math.Max(First, b.Start.Level))
        .Append(Math.Min(Supported, ofManagers ?? metadata.Level))
        .Min();
}
