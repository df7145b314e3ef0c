using System.Collections.Immutable;
using System.Globalization;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>The settings that apply to the whole cluster, by the names of Kafka's broker settings.</summary>
/// <param name="given">Those that were set.</param>
internal sealed class ClusterDefaults(ImmutableSortedDictionary<string, string> given)
{
    public const string ReplicationFactorName = "default.replication.factor";

    /// <summary>All settings.</summary>
    public static readonly IReadOnlyList<KnownSetting> All =
    [
        new("auto.create.topics.enable", SettingType.Boolean, "true", "Whether a topic is created when a client first uses it."),
        new(ReplicationFactorName, SettingType.Int, "",
            "The number of replicas of a new topic. Without a value: 3, or the number of brokers if that is lower.", 1, short.MaxValue),
        new("delete.topic.enable", SettingType.Boolean, "true", "Whether topics can be deleted."),
        new("group.max.session.timeout.ms", SettingType.Int, "1800000", "The longest session timeout that a group member may request.", 1),
        new("group.min.session.timeout.ms", SettingType.Int, "6000", "The shortest session timeout that a group member may request.", 1),
        ForTopics("log.retention.bytes", "retention.bytes"),
        ForTopics("log.retention.ms", "retention.ms"),
        ForTopics("log.roll.ms", "segment.ms"),
        ForTopics("log.segment.bytes", "segment.bytes"),
        ForTopics("message.max.bytes", "max.message.bytes"),
        new("num.partitions", SettingType.Int, "1", "The number of partitions of a new topic.", 1, Topic.MaxPartitions),
        new("offsets.retention.minutes", SettingType.Int, "10080", "How long committed offsets are kept once no group member uses them.",
            1),
    ];

    public static readonly ClusterDefaults None = new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    public ImmutableSortedDictionary<string, string> Given => given;

    public bool AutoCreatesTopics => Text("auto.create.topics.enable") == "true";

    public bool DeletesTopics => Text("delete.topic.enable") == "true";

    public int Partitions => Number("num.partitions");

    public int MinSessionTimeoutMs => Number("group.min.session.timeout.ms");

    public int MaxSessionTimeoutMs => Number("group.max.session.timeout.ms");

    public TimeSpan OffsetsRetention => TimeSpan.FromMinutes(Number("offsets.retention.minutes"));

    public static ClusterDefaults From(StreamsDefaults record) => new(record.Values.ToImmutableSortedDictionary(StringComparer.Ordinal));

    /// <summary>The setting of a name; null if there is none.</summary>
    public static KnownSetting? Find(string name) => All.FirstOrDefault(s => s.Name == name);

    /// <summary>The replication factor of a new topic, given the number of brokers.</summary>
    public int Replicas(int brokers) =>
        given.ContainsKey(ReplicationFactorName) ? Number(ReplicationFactorName) : Math.Clamp(brokers, 1, Placement.DefaultReplicas);

    /// <summary>The default that was set for a topic's setting, with its own name; null if none was.</summary>
    public (string Name, string Value)? ForTopic(string setting) =>
        !given.IsEmpty && All.FirstOrDefault(s => s.DefaultOf == setting) is { } known && given.TryGetValue(known.Name, out string? value)
            ? (known.Name, value)
            : null;

    public ClusterDefaults With(ChangeSettings change) => new(given.RemoveRange(change.Reset).SetItems(change.Set));

    public StreamsRecord ToRecord() => new() { Defaults = new StreamsDefaults { Values = { given } } };

    private static KnownSetting ForTopics(string name, string ofTopic) => KnownSetting.Find(ofTopic)! with
    {
        Name = name,
        Documentation = $"The default {ofTopic} for topics.",
        DefaultOf = ofTopic,
    };

    private string Text(string name) => given.GetValueOrDefault(name) ?? Find(name)!.Default;

    private int Number(string name) => int.Parse(Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
}
