using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Managers;

/// <summary>What the managers know about records that a follower has, and its leader lacks.</summary>
internal enum KeptRecords
{
    None,
    Unknown,
    Reported,
}

/// <summary>Finds moves whose target includes a replica without the log's first records, but not the replica that has them.</summary>
/// <remarks>
/// The partition's leader holds back a move that copies its log. One that only removes replicas may end without the leader, so it needs
/// the current reports of the remaining brokers.
/// </remarks>
/// <param name="isSteady">Whether a broker has served under this manager for long enough to have reached its leaders.</param>
internal sealed class FirstRecordsGuard(BrokerReports reports, Func<int, bool> isSteady)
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

        if (RefusalUnderOldLeader(now, partition, target) is { } refusal)
        {
            return refusal;
        }

        bool cancels = StateOf(now, partition)?.Before.SequenceEqual(target) == true;
        if (!cancels && OnlyRemoves(now, partition, target) && WhyNoneCanReport(now, partition, target) is { } reason)
        {
            return new Outcome(KafkaError.InvalidReplicaAssignment, reason);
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

    /// <summary>A live broker whose report is needed to decide about the move; null if there is none.</summary>
    public int? AwaitedBroker(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target) =>
        OnlyRemoves(now, partition, target)
            ? target.Where(broker => now.IsAlive(broker) && !reports.HasCurrentReport(now, broker)).Cast<int?>().FirstOrDefault()
            : null;

    /// <summary>Whether the records may be lost if the move in progress got this target.</summary>
    public bool WouldLoseRecords(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (RefusalUnderOldLeader(now, partition, target) is not null)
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

    /// <summary>Whether a replica has records that its leader of 0.3.0 would not copy to a new one.</summary>
    public KeptRecords RecordsThatLeaderLacks(StreamsMetadata now, PartitionId partition, int broker)
    {
        if (StateOf(now, partition) is not { } state || !StreamsLevel.IsBelowFourth(now, state.Leader)
            || StreamsLevel.IsBelowFourth(now, broker)
            || now.Brokers.GetValueOrDefault(broker) is null or { Standing: BrokerStanding.Removed })
        {
            return KeptRecords.None;
        }

        BrokerFault[] faults = [.. FaultsOf(broker, Kind.LeaderLacksFirstRecords)];
        if (faults.Any(f => IsOf(f, partition)))
        {
            return KeptRecords.Reported;
        }

        // A replica that a move has added has only what it copied from a leader.
        bool isNew = state.IsMoving && !state.Before.Contains(broker);
        bool hasReported = reports.FaultsOf(broker) is not null && (isSteady(broker) || !now.IsAlive(broker));
        bool hasReportedAll = hasReported && faults.Length < BrokerFaults.MaxLeaderLacksFirstRecords;
        return isNew || hasReportedAll ? KeptRecords.None : KeptRecords.Unknown;
    }

    private Outcome? RefusalUnderOldLeader(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (target.IsEmpty || StateOf(now, partition) is not { } state)
        {
            return null;
        }

        foreach (int dropped in state.Replicas.Except(target))
        {
            string? reason = RecordsThatLeaderLacks(now, partition, dropped) switch
            {
                KeptRecords.Reported => $"broker {dropped} has first records that the leader lacks: keep it",
                KeptRecords.Unknown => $"broker {dropped} has not reported whether it has records that the leader lacks: "
                    + "try again when it has run for 10 s",
                _ => null,
            };
            if (reason is not null)
            {
                return new Outcome(KafkaError.InvalidReplicaAssignment, $"{reason}, or upgrade broker {state.Leader} first");
            }
        }

        return null;
    }

    private static PartitionState? StateOf(StreamsMetadata now, PartitionId partition) =>
        now.Find(partition.Topic)?.Partitions.ElementAtOrDefault(partition.Index);

    // A new replica that is still catching up does not count: nothing depends on it yet.
    private static bool OnlyRemoves(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (target.IsEmpty || StateOf(now, partition) is not { } state)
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
        bool keepsLeader = alive.Contains(StateOf(now, partition)!.Leader);
        return keepsLeader || alive.Any(broker => !StreamsLevel.IsBelowFourth(now, broker))
            ? null
            : $"broker {alive[0]} runs a release before Skep 0.4, and cannot report whether its log is complete: "
                + "upgrade it first, or list the partition's leader first";
    }

    private static bool IsOf(BrokerFault fault, PartitionId partition) =>
        fault.Partition.Index == partition.Index && Wire.Id(fault.Partition.Topic) == partition.Topic;

    private IEnumerable<BrokerFault> FaultsOf(int broker, Kind kind = Kind.MissingFirstRecords) =>
        reports.FaultsOf(broker)?.Where(f => f.Kind == kind && !f.IsResolved) ?? [];

    // A full list says nothing about the partitions that are not in it.
    private int? BrokerWithUnlistedFaults(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        bool MayOmitIt(int broker) =>
            FaultsOf(broker).Count() >= BrokerFaults.MaxMissingFirstRecords && !FaultsOf(broker).Any(f => IsOf(f, partition));
        return OnlyRemoves(now, partition, target) ? target.Where(MayOmitIt).Cast<int?>().FirstOrDefault() : null;
    }

    // The last report of a broker that is down counts too: the move would end as soon as it returns.
    private (int Broker, BrokerFault Fault)? FindFault(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        ImmutableArray<int> replicas = StateOf(now, partition)?.Replicas ?? [];
        foreach (int broker in target)
        {
            BrokerFault? fault = FaultsOf(broker).FirstOrDefault(f => IsOf(f, partition));
            if (fault is not null && replicas.Contains(fault.Peer) && !target.Contains(fault.Peer)
                && now.Brokers.GetValueOrDefault(fault.Peer) is { Standing: not BrokerStanding.Removed })
            {
                return (broker, fault);
            }
        }

        return null;
    }
}
