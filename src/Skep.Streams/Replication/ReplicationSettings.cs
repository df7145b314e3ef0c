namespace Skep.Streams.Replication;

/// <summary>How a partition is replicated.</summary>
/// <param name="MinInSync">The in-sync replicas without which no record is committed.</param>
/// <param name="MaxLag">How long a follower may lag before it leaves the in-sync replicas.</param>
public sealed record ReplicationSettings(int MinInSync, TimeSpan MaxLag);
