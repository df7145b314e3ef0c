using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>The drains and rebalances in the store. The orchestrator carries them out.</summary>
internal static class StoredMoves
{
    /// <summary>The deadline of a drain that specifies none.</summary>
    public static readonly TimeSpan DefaultDeadline = TimeSpan.FromMinutes(10);

    /// <summary>The drains by node. A node that is drained without a record, as by an earlier release, is past its deadline.</summary>
    public static StoredKind<StoredDrain> Drains { get; } = new("skep.drain.v1", StoredDrain.Parser);

    /// <summary>The rebalances by service.</summary>
    public static StoredKind<StoredRebalance> Rebalances { get; } = new("skep.rebalance.v1", StoredRebalance.Parser);

    /// <summary>Whether a node's availability is DRAIN.</summary>
    public static bool IsDrained(Node? node) => node?.Spec?.Availability == NodeSpec.Types.Availability.Drain;

    /// <summary>Starts or ends a drain if a node change requires it.</summary>
    public static void FollowAvailability(WriteTransaction tx, Node before, Node after, DateTimeOffset now)
    {
        if (!IsDrained(after))
        {
            Drains.Remove(tx, after.Id);
        }
        else if (!IsDrained(before))
        {
            Drains.Put(tx, after.Id, new() { StartedAt = now.ToTimestamp(), Deadline = (now + DefaultDeadline).ToTimestamp() });
        }
    }
}
