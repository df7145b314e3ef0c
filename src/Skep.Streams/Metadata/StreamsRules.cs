using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>The result of a command.</summary>
/// <param name="Error">Kafka's error code; 0 if it was done.</param>
/// <param name="Number">The broker's number, or the first producer id.</param>
internal readonly record struct Outcome(short Error, string? Message = null, long Number = 0, long Epoch = 0)
{
    /// <exception cref="IOException">The command was refused.</exception>
    public void ThrowIfRefused()
    {
        if (Error != 0)
        {
            throw new IOException(Message ?? $"the managers refused a change with error {Error}");
        }
    }
}

/// <summary>How commands change the metadata. It is pure, so that every manager arrives at the same state.</summary>
internal static class StreamsRules
{
    /// <summary>Applies a command.</summary>
    /// <param name="index">Its place in the log.</param>
    /// <returns>The records that change, and the outcome.</returns>
    public static (StreamsRecords Changes, Outcome Outcome) Apply(StreamsMetadata now, StreamsCommand command, long index)
    {
        var changes = new StreamsRecords();
        Outcome outcome = command.CommandCase switch
        {
            StreamsCommand.CommandOneofCase.StartBroker => Start(now, command.StartBroker, index, changes),
            StreamsCommand.CommandOneofCase.Serve => Serve(now, command.Serve, changes),
            StreamsCommand.CommandOneofCase.Miss => Miss(now, command.Miss, changes),
            StreamsCommand.CommandOneofCase.InSync => ChangeInSync(now, command.InSync, changes),
            StreamsCommand.CommandOneofCase.Create => Create(now, command.Create, changes),
            StreamsCommand.CommandOneofCase.Delete => Delete(now, command.Delete, changes),
            StreamsCommand.CommandOneofCase.Add => Add(now, command.Add, changes),
            StreamsCommand.CommandOneofCase.Settings => Change(now, command.Settings, changes),
            StreamsCommand.CommandOneofCase.TakeProducerIds => TakeProducerIds(now, command.TakeProducerIds, changes),
            StreamsCommand.CommandOneofCase.PutUser => AccessRecords.Put(now.Access, command.PutUser, changes),
            StreamsCommand.CommandOneofCase.RemoveUser => AccessRecords.Remove(now.Access, command.RemoveUser, changes),
            StreamsCommand.CommandOneofCase.Rights => AccessRecords.Change(now.Access, command.Rights, changes),
            StreamsCommand.CommandOneofCase.Move => MoveRules.Move(now, command.Move, changes),
            StreamsCommand.CommandOneofCase.Elect => MoveRules.Elect(now, command.Elect, changes),
            StreamsCommand.CommandOneofCase.Standing => MoveRules.Change(now, command.Standing, changes),
            StreamsCommand.CommandOneofCase.RemoveBroker => MoveRules.Remove(now, command.RemoveBroker, changes),
            StreamsCommand.CommandOneofCase.SetLevel => SetLevel(now, command.SetLevel, changes),
            StreamsCommand.CommandOneofCase.Defaults when now.Level >= StreamsLevel.Second => SetDefaults(now, command.Defaults, changes),
            StreamsCommand.CommandOneofCase.Acls when now.Level >= StreamsLevel.Second =>
                AccessRecords.Change(now.Access, command.Acls, changes, allowsUnknownUsers: true),
            StreamsCommand.CommandOneofCase.Mirror => MirrorRules.Apply(now, command.Mirror, changes),
            StreamsCommand.CommandOneofCase.Quota => now.Quotas.Change(command.Quota, changes),
            StreamsCommand.CommandOneofCase.Activate => RestoreRules.Activate(now, command.Activate, changes),
            _ => new Outcome(KafkaError.UnsupportedVersion),
        };
        return (changes, outcome);
    }

    /// <summary>The refusal of a registration whose broker has registered again since it confirmed it.</summary>
    public static Outcome Overtaken => new(KafkaError.StaleBrokerEpoch, "a later registration of this broker has overtaken this one");

    // What a broker reports of its own data decides whether it stays in sync, so that no broker leads with an empty directory. Where a
    // topic does not sync each batch, a restart may lose records that others rely on.
    private static Outcome Start(StreamsMetadata now, StartBroker command, long index, StreamsRecords changes)
    {
        long servedEpoch = now.Brokers.Values.FirstOrDefault(b => b.NodeId == command.NodeId)?.Record.ServedEpoch ?? 0;
        if (now.Level >= StreamsLevel.Fourth && command.HasServedEpoch && command.ServedEpoch != servedEpoch)
        {
            return Overtaken;
        }

        // A data directory that has moved to another node brings its broker with it.
        Guid directory = Wire.Id(command.Start.Folder);
        Broker? known = now.Brokers.Values.FirstOrDefault(b => b.NodeId == command.NodeId)
            ?? now.Brokers.Values.FirstOrDefault(b => b.Record.Directory == directory && !b.Record.IsAlive);
        (BrokerRecord record, bool hasItsData) =
            BrokerRecord.Start(known?.Record, directory, command.Start.FolderEpoch, index);
        int id = known?.Id ?? Math.Max(now.HighestRemoved, now.Brokers.IsEmpty ? 0 : now.Brokers.Keys.Last()) + 1;
        var given = command.Start.GivenAway.Select(static g => (Wire.Id(g.Topic), g.Index)).ToHashSet();
        var suspects = command.Start.Suspect.Select(static g => (Wire.Id(g.Topic), g.Index)).ToHashSet();
        BrokerStart start = command.Start.Clone();
        start.GivenAway.Clear();
        start.Suspect.Clear();
        start.AllSuspect = false;
        changes.Records.Add(new Broker(id, command.NodeId, start, record) { Standing = known?.Standing ?? default }.ToRecord());

        bool IsAlive(int broker) => broker != id && now.IsAlive(broker);
        ChangeAll(now, changes, (topic, index, state) =>
        {
            bool isLost = !hasItsData || given.Contains((topic.Id, index));
            bool isLazy = topic.Settings.Log.IsLazy;
            bool isSuspect = hasItsData && now.Level >= StreamsLevel.Second
                && (suspects.Contains((topic.Id, index)) || (!isLost && command.Start.AllSuspect));
            PartitionState next = isLost || isSuspect ? PartitionDecisions.LoseData(state, id, IsAlive)
                : isLazy ? PartitionDecisions.Leave(state, id, IsAlive)
                : PartitionDecisions.Elect(state, IsAlive);
            return WithEligible(now, topic, state, next, IsAlive, isLost || isSuspect || isLazy ? id : null, isSuspect || !isLost);
        });
        return new Outcome(0, Number: id, Epoch: index);
    }

    private static Outcome SetLevel(StreamsMetadata now, int level, StreamsRecords changes)
    {
        changes.Records.Add(new StreamsRecord { Level = level });
        if (level < StreamsLevel.Second)
        {
            ChangeAll(now, changes, static (_, _, state) => EligibleReplicas.Clear(state));
        }

        return default;
    }

    private static Outcome Serve(StreamsMetadata now, BrokerEpoch command, StreamsRecords changes)
    {
        if (now.Brokers.GetValueOrDefault(command.Broker) is not { } broker || broker.Record.Epoch != command.Epoch)
        {
            return new Outcome(KafkaError.StaleBrokerEpoch);
        }

        changes.Records.Add((broker with { Record = broker.Record.Serve() }).ToRecord());
        bool IsAlive(int broker) => broker == command.Broker || now.IsAlive(broker);
        ChangeAll(now, changes, (topic, _, state) => WithEligible(now, topic, state, PartitionDecisions.Elect(state, IsAlive), IsAlive));
        return default;
    }

    private static Outcome Miss(StreamsMetadata now, BrokerEpoch command, StreamsRecords changes)
    {
        if (now.Brokers.GetValueOrDefault(command.Broker) is not { Record.IsAlive: true } broker || broker.Record.Epoch != command.Epoch)
        {
            return new Outcome(KafkaError.StaleBrokerEpoch);
        }

        changes.Records.Add((broker with { Record = broker.Record with { IsAlive = false } }).ToRecord());
        bool IsAlive(int other) => other != command.Broker && now.IsAlive(other);
        ChangeAll(now, changes, (topic, _, state) => WithEligible(
            now, topic, state, PartitionDecisions.Elect(PartitionDecisions.Leave(state, command.Broker, IsAlive), IsAlive), IsAlive));
        return default;
    }

    private static Outcome ChangeInSync(StreamsMetadata now, InSyncChange command, StreamsRecords changes)
    {
        if (now.Find(Wire.Id(command.Topic)) is not { } topic || (uint)command.Index >= (uint)topic.Partitions.Length)
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition);
        }

        var change = new SetChange(
            command.Leader, command.LeaderEpoch, command.Version, [.. command.InSync.Select(static m => (m.Broker, m.Epoch))]);
        (SetChangeResult result, PartitionState state) = PartitionDecisions.Change(
            topic.Partitions[command.Index], change, b => now.IsAlive(b) ? now.Brokers[b].Record.Epoch : null,
            mayResign: now.Level >= StreamsLevel.Second);
        if (result == SetChangeResult.Done)
        {
            changes.Records.Add(RecordOf(now, topic, command.Index, state));
        }

        return default;
    }

    private static Outcome Create(StreamsMetadata now, V1.CreateTopic command, StreamsRecords changes)
    {
        string name = command.Topic.Name;
        Outcome? ofName = command.IsStaged && now.Find(name) is null ? null : TopicName.Refusal(now, name);
        if ((ofName ?? PlaceRefusal(now, command.Partitions)) is { } refusal)
        {
            return refusal;
        }

        if (command.Mirrored is { } mirrored && MirrorRules.AddTopic(now, mirrored, changes) is { Error: not 0 } failure)
        {
            return failure;
        }

        changes.Records.Add(new StreamsRecord { Topic = command.Topic });
        AddPartitions(now, Wire.Id(command.Topic.Id), 0, command.Partitions, changes);
        return default;
    }

    private static Outcome Delete(StreamsMetadata now, V1.DeleteTopic command, StreamsRecords changes)
    {
        if (now.Find(Wire.Id(command.Topic)) is null)
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition);
        }

        changes.Records.Add(new StreamsRecord { DeletedTopic = command.Topic });
        return default;
    }

    private static Outcome Add(StreamsMetadata now, AddPartitions command, StreamsRecords changes)
    {
        if (now.Find(Wire.Id(command.Topic)) is not { } topic)
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition);
        }

        if (topic.Partitions.Length != command.First)
        {
            return new Outcome(KafkaError.InvalidPartitions, $"{topic.Name} now has {topic.Partitions.Length} partitions; try again");
        }

        if (PlaceRefusal(now, command.Partitions) is { } refusal)
        {
            return refusal;
        }

        AddPartitions(now, topic.Id, command.First, command.Partitions, changes);
        return default;
    }

    private static Outcome Change(StreamsMetadata now, ChangeSettings command, StreamsRecords changes)
    {
        if (now.Find(Wire.Id(command.Topic)) is not { } topic)
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition);
        }

        ImmutableSortedDictionary<string, string> given = topic.Settings.Given.RemoveRange(command.Reset).SetItems(command.Set);
        Topic changed = topic with { Settings = new TopicSettings(given, now.Defaults) };
        changes.Records.Add(changed.ToRecord());
        ClearEligible(changed, changes);
        return default;
    }

    // A leader that commits with fewer replicas leaves the eligible ones behind. Without a leader, nothing is committed.
    private static void ClearEligible(Topic changed, StreamsRecords changes)
    {
        for (int i = 0; i < changed.Partitions.Length; i++)
        {
            PartitionState state = changed.Partitions[i];
            if (state.HasEnoughInSync(changed.MinInSync(i)) && EligibleReplicas.Clear(state) is var cleared
                && !ReferenceEquals(cleared, state))
            {
                changes.Records.Add(changed.ToRecord(i, cleared));
            }
        }
    }

    private static Outcome SetDefaults(StreamsMetadata now, ChangeSettings command, StreamsRecords changes)
    {
        ClusterDefaults defaults = now.Defaults.With(command);
        changes.Records.Add(defaults.ToRecord());
        if (defaults.ForTopic(TopicSettings.MinInSyncName) != now.Defaults.ForTopic(TopicSettings.MinInSyncName))
        {
            foreach (Topic topic in now.Topics.Values)
            {
                ClearEligible(topic with { Settings = new TopicSettings(topic.Settings.Given, defaults) }, changes);
            }
        }

        return default;
    }

    private static Outcome TakeProducerIds(StreamsMetadata now, int count, StreamsRecords changes)
    {
        changes.Records.Add(new StreamsRecord { NextProducerId = now.NextProducerId + count });
        return new Outcome(0, Number: now.NextProducerId);
    }

    // Without an in-sync replica a partition would never have a leader.
    private static Outcome? PlaceRefusal(StreamsMetadata now, IReadOnlyCollection<Replicas> partitions) =>
        partitions.SelectMany(static p => p.Brokers).FirstOrDefault(b => !now.Brokers.ContainsKey(b)) is var unknown and not 0
            ? new Outcome(KafkaError.InvalidReplicaAssignment, $"there is no broker {unknown}")
        : partitions.FirstOrDefault(p => !p.Brokers.Any(now.IsAlive)) is { } dead
            ? new Outcome(
                KafkaError.InvalidReplicaAssignment,
                $"none of the brokers {string.Join(", ", dead.Brokers)} is alive: expected at least one for each partition")
            : null;

    private static void AddPartitions(
        StreamsMetadata now, Guid topic, int first, IEnumerable<Replicas> partitions, StreamsRecords changes)
    {
        var added = new Topic(topic, "", TopicSettings.Default, [.. partitions.Select(
            p => PartitionDecisions.Create([.. p.Brokers], now.IsAlive))]);
        for (int i = 0; i < added.Partitions.Length; i++)
        {
            StreamsRecord record = added.ToRecord(i);
            record.Partition.Index = first + i;
            changes.Records.Add(record);
        }
    }

    private static void ChangeAll(StreamsMetadata now, StreamsRecords changes, Func<Topic, int, PartitionState, PartitionState> change)
    {
        foreach (Topic topic in now.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Length; i++)
            {
                PartitionState state = change(topic, i, topic.Partitions[i]);
                if (!ReferenceEquals(state, topic.Partitions[i]))
                {
                    changes.Records.Add(topic.ToRecord(i, state));
                }
            }
        }
    }

    internal static StreamsRecord RecordOf(StreamsMetadata now, Topic topic, int index, PartitionState next) =>
        topic.ToRecord(index, WithEligible(now, topic, topic.Partitions[index], next, now.IsAlive));

    private static PartitionState WithEligible(
        StreamsMetadata now, Topic topic, PartitionState before, PartitionState after, Func<int, bool> isAlive, int? unsound = null,
        bool isSuspect = false) => now.Level < StreamsLevel.Second
        ? after
        : EligibleReplicas.Update(before, after, topic.Settings.MinInSync(after.ReplicationFactor), isAlive, unsound, isSuspect);
}
