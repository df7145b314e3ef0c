using System.Collections.Immutable;

namespace Skep.Streams.Replication;

/// <summary>The replicated state of a partition.</summary>
/// <param name="Replicas">The brokers with a replica, the preferred leader first.</param>
/// <param name="InSync">The brokers that have every committed record.</param>
/// <param name="Leader">The broker that accepts writes; <see cref="NoLeader"/> while no in-sync replica is alive.</param>
/// <param name="LeaderEpoch">Rises with each change of the leader.</param>
/// <param name="Version">Rises with each change of anything here.</param>
public sealed record PartitionState(
    ImmutableArray<int> Replicas, ImmutableArray<int> InSync, int Leader, int LeaderEpoch, int Version)
{
    /// <summary>The value of a missing leader.</summary>
    public const int NoLeader = -1;

    /// <summary>How many offsets a partition skips after it may have lost its tail.</summary>
    public const long OffsetsOfLostTail = 1_000_000_000;

    /// <summary>No new record gets a lower offset. Lower ones may have been lost records', and consumers may have stored them.</summary>
    public long MinNextOffset { get; init; }

    /// <summary>The records before it were deleted, even if a salvaged log has them. Each new leader deletes them again.</summary>
    public long MinStartOffset { get; init; }

    /// <summary>The target replicas of a move, the preferred leader first. Empty if there is no move.</summary>
    public ImmutableArray<int> Target { get; init; } = [];

    /// <summary>The replicas before the move. They stay until the wanted ones are in sync.</summary>
    public ImmutableArray<int> Before { get; init; } = [];

    /// <summary>Why the managers move the partition; empty if an operator wants it.</summary>
    public string Reason { get; init; } = "";

    /// <summary>
    /// The brokers that have left the partition since the cluster was created or restored. Only their remaining records are certain to be
    /// unneeded.
    /// </summary>
    public ImmutableArray<int> Left { get; init; } = [];

    /// <summary>
    /// The eligible leader replicas (KIP-966). They left the in-sync replicas when too few were left to commit anything, so they have every
    /// committed record.
    /// </summary>
    public ImmutableArray<int> Eligible { get; init; } = [];

    /// <summary>Replicas that would be eligible, had they not restarted with a log that may have lost its last records.</summary>
    public ImmutableArray<int> Suspect { get; init; } = [];

    /// <summary>The replicas at a restore or forced recovery of the cluster. They are stored until the partition has a leader.</summary>
    public ImmutableArray<int> Recovered { get; init; } = [];

    /// <summary>Whether it has had no leader since that recovery, so that this state may be older than the replicas' logs.</summary>
    public bool IsRecovering => Leader == NoLeader && !Recovered.IsEmpty;

    /// <summary>Whether a move is in progress.</summary>
    public bool IsMoving => !Target.IsEmpty;

    /// <summary>
    /// The replication factor. Replicas that a move adds count only when it ends, so that a move does not affect clients.
    /// </summary>
    public int ReplicationFactor => IsMoving ? Before.Length : Replicas.Length;

    /// <summary>Whether enough replicas are in sync for a write to be acknowledged.</summary>
    public bool HasEnoughInSync(int minInSync) => InSync.Length >= Math.Min(minInSync, ReplicationFactor);
}
