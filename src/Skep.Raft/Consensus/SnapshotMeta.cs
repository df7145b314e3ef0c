namespace Skep.Raft.Consensus;

/// <summary>A snapshot's metadata: its last index and term, and the configuration at that index.</summary>
internal sealed record SnapshotMeta(ulong Index, ulong Term, ulong ConfigurationIndex, RaftConfiguration Configuration);
