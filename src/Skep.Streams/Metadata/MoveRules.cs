using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>How commands move partitions, elect leaders and change the state of brokers. A part of <see cref="StreamsRules"/>.</summary>
internal static class MoveRules
{
    /// <summary>More replicas than any rack or disk calls for.</summary>
    private const int MaxReplicas = 100;

    public static Outcome Move(StreamsMetadata now, MovePartition command, StreamsRecords changes)
    {
        if (Find(now, command.Partition) is not var (topic, index))
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition, "there is no such partition");
        }

        PartitionState state = topic.Partitions[index];
        if (command.Version != 0 && command.Version != state.Version)
        {
            return new Outcome(KafkaError.InvalidRequest, "the partition was changed concurrently; try again");
        }

        StreamsRecord MoveTo(ImmutableArray<int> target) => StreamsRules.RecordOf(now, topic, index, PartitionMoves.Begin(
            state, target, command.Reason, now.IsAlive, keepsEligible: now.Level >= StreamsLevel.Fourth));
        if (command.Target.Count == 0)
        {
            if (!state.IsMoving)
            {
                return new Outcome(KafkaError.NoReassignmentInProgress, "no reassignment is in progress for the partition");
            }

            changes.Records.Add(MoveTo(state.Before));
            return default;
        }

        if (Refusal(now, state, command.Target) is { } refusal)
        {
            return refusal;
        }

        if (!(state.IsMoving ? state.Target : state.Replicas).SequenceEqual(command.Target))
        {
            changes.Records.Add(MoveTo([.. command.Target]));
        }

        return default;
    }

    /// <summary>Why a partition cannot move to these brokers; null if it can.</summary>
    public static Outcome? Refusal(StreamsMetadata now, PartitionState state, IReadOnlyCollection<int> target)
    {
        int dead = target.FirstOrDefault(t => !state.Replicas.Contains(t) && !now.IsAlive(t), PartitionState.NoLeader);
        return target.Count is 0 or > MaxReplicas || target.Distinct().Count() != target.Count
            ? new Outcome(KafkaError.InvalidReplicaAssignment, $"expected 1 to {MaxReplicas} distinct brokers")
            : dead != PartitionState.NoLeader
            ? new Outcome(
                KafkaError.InvalidReplicaAssignment,
                now.Brokers.ContainsKey(dead) ? $"broker {dead} does not respond: start its node, or choose another broker"
                    : $"there is no broker {dead}: the brokers are {string.Join(", ", now.Brokers.Keys)}")
            : null;
    }

    public static Outcome Elect(StreamsMetadata now, ElectLeader command, StreamsRecords changes)
    {
        if (Find(now, command.Partition) is not var (topic, index))
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition, "there is no such partition");
        }

        PartitionState state = topic.Partitions[index];
        if (command.IsUnclean ? state.InSync.Any(now.IsAlive) : state.Leader == state.Replicas[0])
        {
            return new Outcome(
                KafkaError.ElectionNotNeeded,
                command.IsUnclean ? $"broker {state.Leader} leads it, and has all acknowledged records" : "the preferred replica leads it");
        }

        if (command is { IsUnclean: true, Longest: { } longest } && now.Level >= StreamsLevel.Second)
        {
            if (command.LeaderEpoch != state.LeaderEpoch || !state.Replicas.Contains(longest.Broker) || !now.IsAlive(longest.Broker)
                || now.Brokers[longest.Broker].Record.Epoch != longest.Epoch)
            {
                return new Outcome(KafkaError.EligibleLeadersNotAvailable, "its replicas changed during the election; try again");
            }

            // Until enough replicas are in sync again nothing is committed, so the other suspect ones still lead if this one is lost too.
            bool keepsSuspects =
                now.Level >= StreamsLevel.Fourth && !state.IsRecovering && EligibleReplicas.NeedsLongestLog(state, now.IsAlive);
            state = state with
            {
                InSync = [longest.Broker],
                MinNextOffset = Math.Max(state.MinNextOffset, command.MinNextOffset),
                MinStartOffset = Math.Max(state.MinStartOffset, command.MinStartOffset),
            };
            state = PartitionMoves.Lead(state, longest.Broker);

            // The elected replica may be all that a move waits for. Managers of earlier levels do not check that.
            state = now.Level >= StreamsLevel.Fourth ? PartitionDecisions.Elect(state, now.IsAlive) : state;
            changes.Records.Add(keepsSuspects ? StreamsRules.RecordOf(now, topic, index, state) : Unclean(topic, index, state));
            return default;
        }

        PartitionState elected = command.IsUnclean ? PartitionMoves.ElectUnclean(state, now.IsAlive)
            : PartitionMoves.ElectPreferred(state, now.IsAlive);
        if (ReferenceEquals(elected, state))
        {
            return command.IsUnclean
                ? new Outcome(
                    KafkaError.EligibleLeadersNotAvailable, $"none of its brokers {string.Join(", ", state.Replicas)} responds: start one")
                : new Outcome(
                    KafkaError.PreferredLeaderNotAvailable,
                    $"broker {state.Replicas[0]} is the preferred leader, but does not respond or is not in sync");
        }

        changes.Records.Add(command.IsUnclean ? Unclean(topic, index, elected) : StreamsRules.RecordOf(now, topic, index, elected));
        return default;
    }

    public static Outcome Change(StreamsMetadata now, ChangeStanding command, StreamsRecords changes)
    {
        if (now.Brokers.GetValueOrDefault(command.Broker) is not { } broker)
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition);
        }

        changes.Records.Add((broker with { Standing = command.Standing }).ToRecord());
        return default;
    }

    /// <summary>Forgets a broker that has left the cluster and has no replicas.</summary>
    public static Outcome Remove(StreamsMetadata now, int id, StreamsRecords changes)
    {
        if (now.Brokers.GetValueOrDefault(id) is not { } broker || !CanGo(now, broker))
        {
            return new Outcome(KafkaError.InvalidRequest);
        }

        changes.Records.Add(new StreamsRecord { RemovedBroker = id });
        return default;
    }

    /// <summary>Whether no partition refers to a broker any more.</summary>
    public static bool CanGo(StreamsMetadata now, Broker broker) =>
        broker is { Standing: BrokerStanding.Removed, Record.IsAlive: false }
        && !now.Topics.Values.Any(t => t.Partitions.Any(p => p.Replicas.Contains(broker.Id)));

    private static (Topic Topic, int Index)? Find(StreamsMetadata now, PartitionKey? key) =>
        key is not null && now.Find(Wire.Id(key.Topic)) is { } topic && (uint)key.Index < (uint)topic.Partitions.Length
            ? (topic, key.Index)
            : null;

    // The new leader's log is the truth from now on, so no other replica is eligible.
    private static StreamsRecord Unclean(Topic topic, int index, PartitionState state) =>
        topic.ToRecord(index, EligibleReplicas.Clear(state));
}
