using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Coordination.Watches;

namespace Skep.Coordination.Serving;

/// <summary>What four-letter words and metrics read of a member; only to be used while its lock is held.</summary>
/// <param name="Connections">Its clients, including the one that makes the request.</param>
/// <param name="GroupStatus">Its part in the group.</param>
/// <param name="IsPartitioned">Whether it is partitioned from the group, and read-only.</param>
/// <param name="ClockBeganMs">The time of day, in ms since 1970, at which the clock of its connections was 0.</param>
internal sealed record MemberView(
    ZnodeTree Tree,
    WatchTable Watches,
    IReadOnlyCollection<Connection> Connections,
    GroupStatus GroupStatus,
    MemberStats Stats,
    bool IsPartitioned,
    long ClockBeganMs)
{
    /// <summary>The other members, where this one leads.</summary>
    public required Learners Learners { get; init; }

    /// <summary>The time since its start.</summary>
    public required long UptimeMs { get; init; }

    /// <summary>The time since it became the leader; meaningless on a follower.</summary>
    public required long LeadingMs { get; init; }

    /// <summary>The files that its process has open.</summary>
    public required OpenFiles OpenFiles { get; init; }

    /// <summary>Whether it is the only voter: ZooKeeper calls that standalone, and shows nothing of an ensemble.</summary>
    public bool IsAlone => GroupStatus.Members <= 1;
}
