using System.Collections.Immutable;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>
/// A partition that has an upgraded replica keeps one. A replica of 0.3.0 may lack its first records without knowing it, and when it leads,
/// only upgraded followers keep them.
/// </summary>
internal static class LastUpgradedReplicas
{
    /// <summary>The upgraded replicas that a target drops, if it has none of its own and keeps a replica of 0.3.0.</summary>
    public static IEnumerable<int> DroppedBy(StreamsMetadata now, PartitionState state, ImmutableArray<int> target)
    {
        ImmutableArray<int> originals = state.IsMoving ? state.Before : state.Replicas;
        bool needsUpgradedReplica = !target.Any(broker => IsUpgraded(now, broker))
            && target.Any(broker => originals.Contains(broker) && StreamsLevel.IsSecondOrThird(now, broker));
        return needsUpgradedReplica ? originals.Where(broker => IsUpgraded(now, broker)) : [];
    }

    /// <summary>The text of a finding, if this rule may delay the replacement of a replica.</summary>
    public static string? WhyKept(StreamsMetadata now, PartitionState state, ImmutableArray<int> target)
    {
        bool isReplaceable = !state.IsMoving && state.Leader != PartitionState.NoLeader;
        return isReplaceable && DroppedBy(now, state, target).ToArray() is [var last, ..]
            ? $"the replica on broker {last} is replaced only if an upgraded broker remains or can take it: upgrade another broker."
            : null;
    }

    private static bool IsUpgraded(StreamsMetadata now, int broker) =>
        now.Brokers.GetValueOrDefault(broker) is { Start.Level: >= StreamsLevel.Fourth, Standing: not BrokerStanding.Removed };
}
