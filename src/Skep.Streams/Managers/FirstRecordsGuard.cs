using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Managers;

/// <summary>Finds moves whose target includes a replica without the log's first records, but not the replica that has them.</summary>
/// <remarks>
/// The partition's leader holds back a move that copies its log. One that only removes replicas may end without the leader, so it needs
/// the current reports of the remaining brokers.
/// </remarks>
internal sealed class FirstRecordsGuard(BrokerReports reports, StartComparisonGuard startComparison)
{
    /// <summary>The response to an operator who asks for such a move, or for one that may be; null for any other.</summary>
    public Outcome? Refusal(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (FindFault(now, partition, target) is var (broker, fault))
        {
            return new Outcome(
                KafkaError.InvalidReplicaAssignment,
                $"broker {fault.Peer} has offsets {fault.FirstOffset} to {fault.LastOffset}, which broker {broker} lacks: "
                    + $"keep broker {fault.Peer}, and remove broker {broker} first");
        }

        if (startComparison.Refusal(now, partition, target) is { } refusal)
        {
            return refusal;
        }

        bool cancels = now.StateOf(partition)?.Before.SequenceEqual(target) == true;
        if (!cancels && OnlyRemoves(now, partition, target) && WhyNoneCanReport(now, partition, target) is { } reason)
        {
            return new Outcome(KafkaError.InvalidReplicaAssignment, reason);
        }

        if (LastUpgradedReplica(now, partition, target) is { } last)
        {
            return new Outcome(
                KafkaError.InvalidReplicaAssignment,
                $"only brokers of a release before Skep 0.4 would remain, which can lose the first records: keep broker {last}, or "
                    + "upgrade one of the listed brokers first");
        }

        if (BrokerWithUnlistedFaults(now, partition, target) is { } overloaded)
        {
            return new Outcome(
                KafkaError.InvalidReplicaAssignment,
                $"broker {overloaded} lacks the first records of too many partitions to report them all: repair the reported ones first");
        }

        return AwaitedBroker(now, partition, target) is { } awaited
            ? new Outcome(KafkaError.RequestTimedOut, $"broker {awaited} has not reported whether its log is complete; try again")
            : null;
    }

    /// <summary>Whether the report of a live broker is needed to decide about the move.</summary>
    public bool AwaitsReport(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target) =>
        AwaitedBroker(now, partition, target) is not null || startComparison.AwaitsReport(now, partition, target);

    /// <summary>Whether the records may be lost if the move in progress got this target.</summary>
    public bool WouldLoseRecords(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (startComparison.Refusal(now, partition, target) is not null)
        {
            return true;
        }

        if (FindFault(now, partition, target) is not var (_, fault))
        {
            return AwaitedBroker(now, partition, target) is not null || BrokerWithUnlistedFaults(now, partition, target) is not null;
        }

        // An original replica stays until the move ends, and the leader lets no new one end it without the records.
        PartitionState state = now.Topics[partition.Topic].Partitions[partition.Index];
        bool awaitsNewReplica = target.Any(broker => !state.Before.Contains(broker) && !state.InSync.Contains(broker));
        return !awaitsNewReplica || !state.Before.Contains(fault.Peer);
    }

    /// <summary>Why a replica that should leave a partition does not; null if there is no such replica.</summary>
    public string? WhyKept(StreamsMetadata now, PartitionId partition)
    {
        PartitionState state = now.StateOf(partition)!;
        BrokerStanding? StandingOf(int broker) => now.Brokers.GetValueOrDefault(broker)?.Standing;
        ImmutableArray<int> staying = state.IsMoving
            ? [.. state.Target.Where(broker => StandingOf(broker) != BrokerStanding.Lost)]
            : [.. state.Replicas.Where(broker => StandingOf(broker) == BrokerStanding.Active)];
        return startComparison.WhyKept(now, partition, staying) ?? LastUpgradedReplicas.WhyKept(now, state, staying);
    }

    private int? AwaitedBroker(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (!OnlyRemoves(now, partition, target))
        {
            return null;
        }

        // Only the leader's report says which of the original followers it has yet to compare.
        PartitionState state = now.StateOf(partition)!;
        bool dropsFollower = (state.IsMoving ? state.Before : state.Replicas).Except(target).Any(broker => broker != state.Leader);
        IEnumerable<int> reporters = dropsFollower ? target.Append(state.Leader) : target;
        return reporters.Where(broker => now.IsAlive(broker) && !reports.HasCurrentReport(now, broker)).Cast<int?>().FirstOrDefault();
    }

    // A new replica that is still catching up does not count: nothing depends on it yet.
    private static bool OnlyRemoves(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (target.IsEmpty || now.StateOf(partition) is not { } state)
        {
            return false;
        }

        ImmutableArray<int> present =
            state.IsMoving ? [.. state.Before.Union(state.InSync).Union(state.Eligible).Union(state.Suspect)] : state.Replicas;
        int remaining = present.Count(target.Contains);
        return remaining == target.Length && remaining < present.Length;
    }

    private static string? WhyNoneCanReport(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        int[] alive = [.. target.Where(now.IsAlive)];
        if (alive.Length == 0)
        {
            return "none of the remaining brokers responds: start one of them, or add one that does";
        }

        // If a leader of 0.3.0 lacks records, the report comes from the follower that has them.
        bool keepsLeader = alive.Contains(now.StateOf(partition)!.Leader);
        return keepsLeader || alive.Any(broker => !StreamsLevel.IsBelowFourth(now, broker))
            ? null
            : $"broker {alive[0]} runs a release before Skep 0.4, and cannot report whether its log is complete: "
                + "upgrade it first, or list the partition's leader first";
    }

    private BrokerFault? FaultOf(int broker, PartitionId partition) => reports.OpenFault(broker, Kind.MissingFirstRecords, partition);

    // One that lacks records itself may leave, which is how it is repaired.
    private int? LastUpgradedReplica(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target) =>
        now.StateOf(partition) is { } state
            ? LastUpgradedReplicas.DroppedBy(now, state, target).Where(b => FaultOf(b, partition) is null).Cast<int?>().FirstOrDefault()
            : null;

    // A full list says nothing about the partitions that are not in it.
    private int? BrokerWithUnlistedFaults(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        bool MayOmitIt(int broker) =>
            reports.OpenFaults(broker, Kind.MissingFirstRecords).Count() >= BrokerFaults.MaxMissingFirstRecords
            && FaultOf(broker, partition) is null;
        return OnlyRemoves(now, partition, target) ? target.Where(MayOmitIt).Cast<int?>().FirstOrDefault() : null;
    }

    // The last report of a broker that is down counts too: the move would end as soon as it returns.
    private (int Broker, BrokerFault Fault)? FindFault(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        ImmutableArray<int> replicas = now.StateOf(partition)?.Replicas ?? [];
        foreach (int broker in target)
        {
            BrokerFault? fault = FaultOf(broker, partition);
            if (fault is not null && replicas.Contains(fault.Peer) && !target.Contains(fault.Peer)
                && now.Brokers.GetValueOrDefault(fault.Peer) is { Standing: not BrokerStanding.Removed })
            {
                return (broker, fault);
            }
        }

        return null;
    }
}
