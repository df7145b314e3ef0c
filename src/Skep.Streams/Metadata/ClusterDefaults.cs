using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>The settings that apply to the whole cluster, by the names of Kafka's broker settings.</summary>
/// <param name="given">Those that were set.</param>
internal sealed class ClusterDefaults(ImmutableSortedDictionary<string, string> given)
{
    public const string ReplicationFactorName = "default.replication.factor";

    private static readonly KnownSetting[] OfSecondLevel =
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

    private static readonly KnownSetting[] OfFourthLevel =
    [
        ForTopics("compression.type", "compression.type"),
        new("group.consumer.heartbeat.interval.ms", SettingType.Int, "2000", "The heartbeat interval with group.protocol=consumer.", 100),
        new("group.consumer.session.timeout.ms", SettingType.Int, "45000", "The session timeout with group.protocol=consumer.", 1_000),
        ForTopics("log.cleaner.delete.retention.ms", "delete.retention.ms"),
        ForTopics("log.cleaner.max.compaction.lag.ms", "max.compaction.lag.ms"),
        ForTopics("log.cleaner.min.cleanable.ratio", "min.cleanable.dirty.ratio"),
        ForTopics("log.cleaner.min.compaction.lag.ms", "min.compaction.lag.ms"),
        ForTopics("log.cleanup.policy", "cleanup.policy"),
        ForTopics("log.message.timestamp.after.max.ms", "message.timestamp.after.max.ms"),
        ForTopics("log.message.timestamp.before.max.ms", "message.timestamp.before.max.ms"),
        ForTopics("log.message.timestamp.type", "message.timestamp.type"),
        ForTopics(TopicSettings.MinInSyncName, TopicSettings.MinInSyncName),
        new("transaction.max.timeout.ms", SettingType.Int, "900000", "The longest transaction.timeout.ms that a producer may request.", 1),
        ForTopics("unclean.leader.election.enable", "unclean.leader.election.enable"),
    ];

    /// <summary>All settings.</summary>
    public static readonly IReadOnlyList<KnownSetting> All =
        [.. OfSecondLevel.Concat(OfFourthLevel).OrderBy(static s => s.Name, StringComparer.Ordinal)];

    private static readonly FrozenDictionary<string, KnownSetting> ByName = All.ToFrozenDictionary(static s => s.Name);

    private static readonly FrozenDictionary<string, KnownSetting> ByTopicSetting =
        All.Where(static s => s.DefaultOf is not null).ToFrozenDictionary(static s => s.DefaultOf!);

    public static readonly ClusterDefaults None = new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    public ImmutableSortedDictionary<string, string> Given => given;

    public bool AutoCreatesTopics => Text("auto.create.topics.enable") == "true";

    public bool DeletesTopics => Text("delete.topic.enable") == "true";

    public int Partitions => Number("num.partitions");

    public int MinSessionTimeoutMs => Number("group.min.session.timeout.ms");

    public int MaxSessionTimeoutMs => Number("group.max.session.timeout.ms");

    public TimeSpan OffsetsRetention => TimeSpan.FromMinutes(Number("offsets.retention.minutes"));

    public int MaxTransactionTimeoutMs => Number("transaction.max.timeout.ms");

    public int ConsumerHeartbeatMs => Number("group.consumer.heartbeat.interval.ms");

    public TimeSpan ConsumerSessionTimeout => TimeSpan.FromMilliseconds(Number("group.consumer.session.timeout.ms"));

    /// <summary>The value of a setting in a topic that does not override it.</summary>
    public string ValueForTopic(string setting) => ForTopic(setting)?.Value ?? KnownSetting.Find(setting)!.Default;

    public static bool NeedsFourthLevel(string name) => Array.Exists(OfFourthLevel, s => s.Name == name);

    public static ClusterDefaults From(StreamsDefaults record) => new(record.Values.ToImmutableSortedDictionary(StringComparer.Ordinal));

    /// <summary>The setting of a name; null if there is none.</summary>
    public static KnownSetting? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>The replication factor of a new topic, given the number of brokers.</summary>
    public int Replicas(int brokers) =>
        given.ContainsKey(ReplicationFactorName) ? Number(ReplicationFactorName) : Math.Clamp(brokers, 1, Placement.DefaultReplicas);

    /// <summary>The default that was set for a topic's setting, with its own name; null if none was.</summary>
    public (string Name, string Value)? ForTopic(string setting) =>
        ByTopicSetting.TryGetValue(setting, out KnownSetting? known) && given.TryGetValue(known.Name, out string? value)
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
