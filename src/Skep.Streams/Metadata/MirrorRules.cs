using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>How commands change mirrors. Pure.</summary>
internal static class MirrorRules
{
    public const int MaxMirrors = 16;

    /// <summary>
    /// The topic settings that follow the source. Those for durability do not: Kafka's default for flush.messages would turn off syncing.
    /// </summary>
    public static readonly ImmutableArray<string> Settings =
    [
        "cleanup.policy", "compression.type", "delete.retention.ms", "max.compaction.lag.ms", "max.message.bytes",
        "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.type", "min.cleanable.dirty.ratio",
        "min.compaction.lag.ms", "retention.bytes", "retention.ms", "segment.bytes", "segment.ms",
    ];

    public static readonly Outcome Unsupported = new(
        KafkaError.UnsupportedVersion, "a manager or broker does not support mirrors yet: try again when all are upgraded and running");

    public static Outcome NotFound(string name) =>
        new(KafkaError.ResourceNotFound, $"there is no mirror '{name}': see swarmctl streams mirror ls");

    public static Outcome Apply(StreamsMetadata now, MirrorCommand command, StreamsRecords changes)
    {
        if (now.Level < StreamsLevel.Third)
        {
            return Unsupported;
        }

        MirrorInfo? known = now.Mirrors.ByName.GetValueOrDefault(command.Name);
        return (command.CommandCase, known) switch
        {
            (MirrorCommand.CommandOneofCase.Create, _) => Create(now, command.Create, changes),
            (_, null) => NotFound(command.Name),
            (MirrorCommand.CommandOneofCase.Replace, _) => Replace(known, command.Replace, changes),
            (MirrorCommand.CommandOneofCase.Checkpoint, _) => Checkpoint(now, known, command.Checkpoint, changes),
            (MirrorCommand.CommandOneofCase.Stop, _) => Stop(now, command.Stop, changes),
            (MirrorCommand.CommandOneofCase.Progress, _) => SetProgress(now, command.Progress, changes),
            (MirrorCommand.CommandOneofCase.Promote, _) => Promote(now, command.Name, changes),
            (MirrorCommand.CommandOneofCase.Remove, _) => Remove(now, command.Name, changes),
            _ => new Outcome(KafkaError.UnsupportedVersion),
        };
    }

    /// <summary>Marks a topic as mirrored, in the change that creates it, so that no client ever writes it.</summary>
    public static Outcome AddTopic(StreamsMetadata now, MirroredTopic topic, StreamsRecords changes) =>
        now.Mirrors.ByName.ContainsKey(topic.Mirror) ? Put(changes, new MirrorRecord { Topic = topic }) : NotFound(topic.Mirror);

    private static Outcome Create(StreamsMetadata now, MirrorInfo mirror, StreamsRecords changes) =>
        now.Mirrors.ByName.ContainsKey(mirror.Spec.Name)
            ? new Outcome(
                KafkaError.DuplicateResource,
                $"mirror '{mirror.Spec.Name}' already exists: choose another --name, or change it with --replace")
        : now.Mirrors.ByName.Count >= MaxMirrors
            ? new Outcome(KafkaError.InvalidRequest, $"a cluster can have at most {MaxMirrors} mirrors: promote or remove one")
        : Put(changes, new MirrorRecord { Mirror = mirror });

    private static Outcome Replace(MirrorInfo known, MirrorInfo next, StreamsRecords changes) =>
        known.SourceClusterId == next.SourceClusterId
            ? Put(changes, new MirrorRecord { Mirror = new MirrorInfo(known) { Spec = next.Spec } })
            : new Outcome(
                KafkaError.InvalidRequest,
                $"these brokers belong to cluster {next.SourceClusterId}: expected the mirror's source, {known.SourceClusterId}");

    private static Outcome Checkpoint(StreamsMetadata now, MirrorInfo known, MirrorCheckpoint checkpoint, StreamsRecords changes)
    {
        foreach (MirroredTopic measured in checkpoint.Topics)
        {
            if (now.Mirrors.Topics.GetValueOrDefault(Wire.Id(measured.Topic))?.Clone() is { } topic)
            {
                topic.SourceEnds.Clear();
                topic.SourceEnds.AddRange(measured.SourceEnds);
                Put(changes, new MirrorRecord { Topic = topic });
            }
        }

        return Put(changes, new MirrorRecord { Mirror = new MirrorInfo(known) { CheckedMs = checkpoint.CheckedMs } });
    }

    private static Outcome Stop(StreamsMetadata now, MirroredTopic stopped, StreamsRecords changes) =>
        now.Mirrors.Topics.TryGetValue(Wire.Id(stopped.Topic), out MirroredTopic? topic)
            ? Put(changes, new MirrorRecord { Topic = new MirroredTopic(topic) { Truncation = stopped.Truncation } })
            : default;

    private static Outcome SetProgress(StreamsMetadata now, MirroredTopic measured, StreamsRecords changes) =>
        now.Mirrors.Topics.TryGetValue(Wire.Id(measured.Topic), out MirroredTopic? topic)
            ? Put(changes, new MirrorRecord { Topic = new MirroredTopic(topic) { Progress = measured.Progress } })
            : default;

    // The new leader epoch fences fetches from the source that are still in flight.
    private static Outcome Promote(StreamsMetadata now, string name, StreamsRecords changes)
    {
        foreach ((Topic topic, _) in now.TopicsOf(name))
        {
            foreach ((int index, PartitionState state) in topic.Partitions.Index())
            {
                changes.Records.Add(topic.ToRecord(index, state with { LeaderEpoch = state.LeaderEpoch + 1, Version = state.Version + 1 }));
            }
        }

        return Put(changes, new MirrorRecord { Removed = name });
    }

    private static Outcome Remove(StreamsMetadata now, string name, StreamsRecords changes)
    {
        changes.Records.AddRange(now.TopicsOf(name).Select(static t => new StreamsRecord { DeletedTopic = t.Mirrored.Topic }));
        return Put(changes, new MirrorRecord { Removed = name });
    }

    private static Outcome Put(StreamsRecords changes, MirrorRecord record)
    {
        changes.Records.Add(new StreamsRecord { Mirror = record });
        return default;
    }
}
