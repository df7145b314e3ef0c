using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Finds moves whose target includes a replica without the log's first records, but not the replica that has them.</summary>
/// <param name="faultsOf">Returns the faults that a broker has reported; null if it has not reported yet.</param>
internal sealed class FirstRecordsGuard(Func<int, IReadOnlyList<BrokerFault>?> faultsOf)
{
    /// <summary>The response to an operator who asks for such a move; null for any other.</summary>
    public Outcome? Refusal(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target) =>
        FindFault(now, partition, target) is var (broker, fault)
            ? new Outcome(
                KafkaError.InvalidReplicaAssignment,
                $"broker {fault.Peer} has offsets {fault.FirstOffset} to {fault.LastOffset}, which broker {broker} lacks: "
                    + $"keep broker {fault.Peer}, and remove broker {broker} first")
            : null;

    /// <summary>Whether the records would be lost if the move in progress got this target.</summary>
    public bool WouldLoseRecords(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (FindFault(now, partition, target) is not var (_, fault))
        {
            return false;
        }

        // An original replica stays until the move ends, and the leader lets no new one end it without the records.
        PartitionState state = now.Topics[partition.Topic].Partitions[partition.Index];
        bool awaitsNewReplica = target.Any(broker => !state.Before.Contains(broker) && !state.InSync.Contains(broker));
        return !awaitsNewReplica || !state.Before.Contains(fault.Peer);
    }

    private (int Broker, BrokerFault Fault)? FindFault(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        var key = new PartitionKey { Topic = Wire.Bytes(partition.Topic), Index = partition.Index };
        foreach (int broker in target.Where(now.IsAlive))
        {
            BrokerFault? fault = faultsOf(broker)?.FirstOrDefault(
                f => f is { Kind: BrokerFault.Types.Kind.MissingFirstRecords, IsResolved: false } && key.Equals(f.Partition));
            if (fault is not null && !target.Contains(fault.Peer)
                && now.Brokers.GetValueOrDefault(fault.Peer) is { Standing: not BrokerStanding.Removed })
            {
                return (broker, fault);
            }
        }

        return null;
    }
}
