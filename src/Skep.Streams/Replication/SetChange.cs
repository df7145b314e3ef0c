using System.Collections.Immutable;

namespace Skep.Streams.Replication;

/// <summary>A leader's request to change a partition's in-sync replicas.</summary>
/// <param name="Leader">The requesting broker.</param>
/// <param name="LeaderEpoch">The epoch in which it leads.</param>
/// <param name="Version">The version of the state that it knows.</param>
/// <param name="InSync">The proposed in-sync replicas, each with the broker epoch that the leader saw.</param>
public sealed record SetChange(int Leader, int LeaderEpoch, int Version, ImmutableArray<(int Broker, long BrokerEpoch)> InSync);

/// <summary>The result of a <see cref="SetChange"/>.</summary>
public enum SetChangeResult
{
    /// <summary>The state has changed.</summary>
    Done,

    /// <summary>Another broker leads, or the same one in another epoch.</summary>
    NotLeader,

    /// <summary>The state has changed since the version that the leader knows.</summary>
    OldVersion,

    /// <summary>A member is not alive, or has restarted since its last fetch.</summary>
    MemberNotReady,

    /// <summary>The leader is missing among the members, or a member is not a replica.</summary>
    Invalid,
}
