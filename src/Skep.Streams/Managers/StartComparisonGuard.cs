using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>What the managers know about records that a follower has, and its leader lacks.</summary>
internal enum KeptRecords
{
    None,
    Unknown,
    Present,
}

/// <summary>
/// Keeps a replica until its start has been compared with that of a leader that Skep 0.3.0 may have left without its first records. An
/// upgraded leader reports the comparison. Under one of 0.3.0, an upgraded follower does, for the current leader epoch.
/// </summary>
internal sealed class StartComparisonGuard(BrokerReports reports)
{
    /// <summary>Whether a replica has records that its leader would not copy to a new one.</summary>
    public KeptRecords RecordsThatLeaderLacks(StreamsMetadata now, PartitionId partition, int broker)
    {
        if (now.StateOf(partition) is not { } state || broker == state.Leader
            || now.Brokers.GetValueOrDefault(broker) is null or { Standing: BrokerStanding.Removed })
        {
            return KeptRecords.None;
        }

        // A replica that a move has added has only what it copied from a leader.
        bool isNew = state.IsMoving && !state.Before.Contains(broker);
        if (!StreamsLevel.IsBelowFourth(now, state.Leader))
        {
            return !isNew && reports.IsUncompared(state.Leader, partition, broker) ? KeptRecords.Unknown : KeptRecords.None;
        }

        // Followers adopt the start of a leader of 0.2.0, and cannot compare it while the partition is idle.
        if (!StreamsLevel.IsSecondOrThird(now, state.Leader) || StreamsLevel.IsBelowFourth(now, broker))
        {
            return KeptRecords.None;
        }

        if (reports.OpenFault(broker, BrokerFault.Types.Kind.LeaderLacksFirstRecords, partition) is not null)
        {
            return KeptRecords.Present;
        }

        return isNew || reports.IsCoveredByLeader(broker, partition, state.LeaderEpoch) ? KeptRecords.None : KeptRecords.Unknown;
    }

    /// <summary>The response to an operator who asks for a move that drops a replica which must stay; null for any other.</summary>
    public Outcome? Refusal(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (FindNeeded(now, partition, target) is not var (broker, records))
        {
            return null;
        }

        string reason = records == KeptRecords.Present
            ? $"broker {broker} has first records that the leader lacks"
            : $"broker {broker} has not reported whether it has records that the leader lacks";
        return new Outcome(KafkaError.InvalidReplicaAssignment, $"{reason}. {Advice(now, partition, broker)}");
    }

    /// <summary>The text of a finding, if a replica stays that would otherwise be replaced.</summary>
    public string? WhyKept(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (FindNeeded(now, partition, target) is not var (kept, _))
        {
            return null;
        }

        string reason = StreamsLevel.IsBelowFourth(now, now.StateOf(partition)!.Leader)
            ? "the leader runs a release before Skep 0.4 and may lack the first records"
            : "Skep 0.3 may have left the leader without the first records, and their logs have not been compared";
        return $"the replica on broker {kept} is not replaced, because {reason}. {Advice(now, partition, kept)}";
    }

    /// <summary>Whether the decision about the move needs the next report about a replica that is in sync.</summary>
    public bool AwaitsReport(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target) =>
        FindNeeded(now, partition, target) is (var broker, KeptRecords.Unknown) && now.StateOf(partition)!.InSync.Contains(broker);

    /// <summary>A leader's request, without a replica whose joining would end a move that drops a replica which must stay.</summary>
    /// <returns>null if the rest of the request changes nothing.</returns>
    public InSyncChange? Restrict(StreamsMetadata now, PartitionId partition, InSyncChange change)
    {
        PartitionState state = now.StateOf(partition)!;
        bool endsMove = state.IsMoving && state.Target.All(target => change.InSync.Any(member => member.Broker == target));
        if (!endsMove || FindNeeded(now, partition, state.Target) is null)
        {
            return change;
        }

        // Writes may need the others to join, and a follower that lags to leave. So only one is held back, if possible a new one.
        BrokerEpoch? held = change.InSync
            .Where(member => state.Target.Contains(member.Broker) && !state.InSync.Contains(member.Broker))
            .MinBy(member => state.Before.Contains(member.Broker));
        InSyncChange restricted = change.Clone();
        restricted.InSync.Clear();
        restricted.InSync.AddRange(change.InSync.Where(member => member.Broker != held?.Broker));
        bool changesNothing = state.InSync.ToHashSet().SetEquals(restricted.InSync.Select(static member => member.Broker));
        return changesNothing ? null : restricted;
    }

    private static string Advice(StreamsMetadata now, PartitionId partition, int kept)
    {
        const string GiveUp = "remove its node, which gives up any records that only it has.";
        int leader = now.StateOf(partition)!.Leader;
        if (!now.IsAlive(kept))
        {
            return $"Start broker {kept}. If it cannot be started, {GiveUp}";
        }

        return StreamsLevel.IsBelowFourth(now, leader)
            ? $"Upgrade broker {leader} first."
            : $"Let broker {kept} reach broker {leader}, or {GiveUp}";
    }

    // The first replica that a move drops, and that must stay.
    private (int Broker, KeptRecords Records)? FindNeeded(StreamsMetadata now, PartitionId partition, ImmutableArray<int> target)
    {
        if (target.IsEmpty || now.StateOf(partition) is not { } state)
        {
            return null;
        }

        foreach (int dropped in state.Replicas.Except(target))
        {
            KeptRecords records = RecordsThatLeaderLacks(now, partition, dropped);
            if (records != KeptRecords.None)
            {
                return (dropped, records);
            }
        }

        return null;
    }
}
