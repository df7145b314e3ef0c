using Skep.Streams.Metadata;
using Skep.Streams.Mirrors.Source;
using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>Compares a mirror's topics with those of its source. Pure.</summary>
internal static class TopicPlan
{
    /// <summary>The copy of a source topic, if the mirror still follows it.</summary>
    public static Topic? CopyOf(StreamsMetadata now, string mirror, SourceTopic source) =>
        now.Find(source.Name) is { } topic && now.Mirrors.Topics.GetValueOrDefault(topic.Id) is { Truncation: "" } mirrored
            && mirrored.Mirror == mirror && Wire.Id(mirrored.SourceTopic) == source.Id
            ? topic
            : null;

    /// <summary>The commands that create a topic's copy, or give it the source's settings and partitions.</summary>
    /// <param name="newId">The id for a new copy.</param>
    public static IEnumerable<StreamsCommand> Commands(StreamsMetadata now, string mirror, SourceTopic source, Guid newId)
    {
        if (Refusal(now, mirror, source) is not null)
        {
            yield break;
        }

        Dictionary<string, string> settings = SettingsOf(source);
        if (now.Find(source.Name) is null)
        {
            yield return new StreamsCommand
            {
                Create = new CreateTopic
                {
                    Topic = new TopicInfo { Id = Wire.Bytes(newId), Name = source.Name, Settings = { settings } },
                    Partitions = { Place(now, source.Ends.Length, now.Defaults.Replicas(now.Brokers.Count)) },
                    Mirrored = new MirroredTopic { Topic = Wire.Bytes(newId), Mirror = mirror, SourceTopic = Wire.Bytes(source.Id) },
                },
            };
        }
        else if (CopyOf(now, mirror, source) is { } copy)
        {
            if (settings.Except(copy.Settings.Given).Any())
            {
                yield return new StreamsCommand { Settings = new ChangeSettings { Topic = Wire.Bytes(copy.Id), Set = { settings } } };
            }

            if (source.Ends.Length - copy.Partitions.Length is > 0 and var more)
            {
                var add = new AddPartitions { Topic = Wire.Bytes(copy.Id), First = copy.Partitions.Length };
                add.Partitions.AddRange(Place(now, more, copy.Partitions[0].ReplicationFactor));
                yield return new StreamsCommand { Add = add };
            }
        }
    }

    /// <summary>The differences that no command can remove.</summary>
    public static IEnumerable<MirrorProblem> Problems(StreamsMetadata now, MirrorSpec spec, SourceSnapshot source)
    {
        var copies = now.TopicsOf(spec.Name).ToDictionary(static t => t.Topic.Name, static t => Wire.Id(t.Mirrored.SourceTopic));
        foreach (string name in copies.Keys.Union(spec.Topics.Where(static t => !t.EndsWith('*'))).Except(source.Topics.Keys))
        {
            string cause = $"the source has no topic {name}, or the mirror's user may not describe it";
            yield return copies.ContainsKey(name) ? MirrorProblem.Stopped(MirrorProblem.Missing, name, cause)
                : new MirrorProblem(MirrorProblem.Missing, name, cause);
        }

        foreach (SourceTopic topic in source.Topics.Values)
        {
            if (Refusal(now, spec.Name, topic) is { } refusal)
            {
                yield return NotCopied(topic, refusal);
            }
            else if (copies.GetValueOrDefault(topic.Name, topic.Id) != topic.Id)
            {
                yield return MirrorProblem.Stopped(
                    MirrorProblem.Recreated, topic.Name, $"{topic.Name} was deleted and recreated in the source");
            }
        }
    }

    public static MirrorProblem NotCopied(SourceTopic topic, string? cause) =>
        new(MirrorProblem.NotCopied, topic.Name, $"{topic.Name} cannot be mirrored: {cause}");

    private static string? Refusal(StreamsMetadata now, string mirror, SourceTopic source) =>
        source.Failure
        ?? (source.Id == default ? "it has no topic id in the source; set inter.broker.protocol.version to 2.8 or later there" : null)
        ?? (source.Ends.Length is 0 or > Topic.MaxPartitions ? $"expected 1 to {Topic.MaxPartitions} partitions" : null)
        ?? SettingsOf(source).Select(static s => KnownSetting.Refusal(s.Key, s.Value)).FirstOrDefault(static r => r is not null)
        ?? now.Find(source.Name) switch
        {
            null when now.Defaults.Replicas(now.Brokers.Count) is var replicas && replicas > now.Brokers.Count =>
                $"its replication factor would be {replicas}, and this cluster has {now.Brokers.Count} brokers (nodes with --streams)",
            null => TopicName.RefusalForClients(now, source.Name)?.Message,
            var topic when now.Mirrors.Topics.GetValueOrDefault(topic.Id)?.Mirror != mirror =>
                "this cluster already has a topic of that name; delete it, or list the mirror's topics without it",
            _ => null,
        };

    // Kafka 3 allows smaller segments than Skep does.
    private static Dictionary<string, string> SettingsOf(SourceTopic source) => source.Settings.ToDictionary(
        static s => s.Key,
        static s => s.Key == "segment.bytes" && KnownSetting.Refusal(s.Key, s.Value) is not null
            ? $"{KnownSetting.Find(s.Key)!.Min}"
            : KnownSetting.Normalize(s.Value));

    private static IEnumerable<Replicas> Place(StreamsMetadata now, int partitions, int replicas) =>
        Placement.Choose(now, partitions, replicas).Select(static p => new Replicas { Brokers = { p } });
}
