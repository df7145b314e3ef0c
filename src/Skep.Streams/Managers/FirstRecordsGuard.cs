using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Stops moves that would remove the replica with a log's first records, and keep one that reports them missing.</summary>
/// <param name="faultsOf">Returns the faults that a broker has reported; null if it has not reported yet.</param>
internal sealed class FirstRecordsGuard(Func<int, IReadOnlyList<BrokerFault>?> faultsOf)
{
    /// <summary>Null if the move keeps the records.</summary>
    public Outcome? Refusal(StreamsMetadata now, MovePartition move)
    {
        ImmutableArray<int> target = TargetOf(now, move);
        foreach (int broker in target.Where(now.IsAlive))
        {
            BrokerFault? fault = faultsOf(broker)?.FirstOrDefault(
                f => f is { Kind: BrokerFault.Types.Kind.MissingFirstRecords, IsResolved: false } && move.Partition.Equals(f.Partition));
            if (fault is not null && !target.Contains(fault.Peer)
                && now.Brokers.GetValueOrDefault(fault.Peer) is { Standing: not BrokerStanding.Removed })
            {
                return new Outcome(
                    KafkaError.InvalidReplicaAssignment,
                    $"broker {fault.Peer} has offsets {fault.FirstOffset} to {fault.LastOffset}, which broker {broker} lacks: "
                        + $"keep broker {fault.Peer}, and remove broker {broker} first");
            }
        }

        return null;
    }

    /// <summary>Whether a move would lose the records. One that awaits a new replica does not: the leader has it copy them.</summary>
    public bool WouldLoseRecords(StreamsMetadata now, MovePartition move)
    {
        if (StateOf(now, move) is not { } state)
        {
            return false;
        }

        ImmutableArray<int> original = state.IsMoving ? state.Before : state.Replicas;
        bool awaitsNewReplica = TargetOf(now, move).Any(broker => !original.Contains(broker) && !state.InSync.Contains(broker));
        return !awaitsNewReplica && Refusal(now, move) is not null;
    }

    // A move without a target cancels the one in progress.
    private static ImmutableArray<int> TargetOf(StreamsMetadata now, MovePartition move) =>
        move.Target.Count > 0 ? [.. move.Target] : StateOf(now, move)?.Before ?? [];

    private static PartitionState? StateOf(StreamsMetadata now, MovePartition move) =>
        now.Find(Wire.Id(move.Partition.Topic))?.Partitions.ElementAtOrDefault(move.Partition.Index);
}
