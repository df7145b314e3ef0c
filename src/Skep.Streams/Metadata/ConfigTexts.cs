using Skep.Kafka;

namespace Skep.Streams.Metadata;

/// <summary>The settings of a topic or of the cluster, as responses list them.</summary>
internal static class ConfigTexts
{
    /// <summary>Where a value comes from, by the protocol's number.</summary>
    private const sbyte OfTopic = 1, OfCluster = 3, OfNode = 4, BuiltIn = 5;

    /// <summary>All settings, for the response to a creation.</summary>
    public static CreatedConfig[] OfNewTopic(IReadOnlyDictionary<string, string> given, int replicas, ClusterDefaults defaults) =>
    [
        .. KnownSetting.Listed(given).Select(s => (s.Name, Sources: Sources(s, given, replicas, defaults)))
            .Select(static s => new CreatedConfig { Name = s.Name, Value = s.Sources[0].Value, ConfigSource = s.Sources[0].Source }),
    ];

    /// <summary>The settings of a topic.</summary>
    /// <param name="names">The settings that the client requests; null for all.</param>
    /// <param name="request">Specifies whether synonyms and documentation are wanted.</param>
    public static DescribedConfig[] Of(Topic topic, ClusterDefaults defaults, string[]? names, DescribeConfigsRequest request) =>
    [
        .. Named(KnownSetting.Listed(topic.Settings.Given), names).Select(
            s => Describe(s, Sources(s, topic.Settings.Given, topic.Partitions[0].ReplicationFactor, defaults), request)),
    ];

    /// <summary>The settings of a broker, which are those of the cluster.</summary>
    public static DescribedConfig[] OfBroker(StreamsMetadata now, string[]? names, DescribeConfigsRequest request) =>
    [.. Named(ClusterDefaults.All, names).Select(s =>
    {
        string builtIn = s.Name switch
        {
            ClusterDefaults.ReplicationFactorName => $"{ClusterDefaults.None.Replicas(now.Brokers.Count)}",
            TopicSettings.MinInSyncName => $"{TopicSettings.DefaultMinInSync(now.Defaults.Replicas(now.Brokers.Count))}",
            _ => s.Default,
        };
        return Describe(
            s, [.. Source(s.Name, now.Defaults.Given.GetValueOrDefault(s.Name), OfCluster), .. Source(s.Name, builtIn, BuiltIn)], request);
    })];

    /// <summary>What the flags of a broker's node have set.</summary>
    public static IEnumerable<DescribedConfig> OfFlags(IEnumerable<(string Name, string? Value)> settings, string[]? names) =>
        from setting in settings
        where names is not { Length: > 0 } || names.Contains(setting.Name)
        select new DescribedConfig
        {
            Name = setting.Name,
            Value = setting.Value,
            ConfigSource = OfNode,
            ConfigType = (sbyte)SettingType.Text,
            ReadOnly = true,
        };

    /// <summary>The settings of the "default broker", which has no name: as in Kafka, only those that were set.</summary>
    public static DescribedConfig[] OfDefaultBroker(StreamsMetadata now, string[]? names, DescribeConfigsRequest request) =>
        [.. OfBroker(now, names, request).Where(static c => c.ConfigSource == OfCluster)];

    private static IEnumerable<KnownSetting> Named(IEnumerable<KnownSetting> all, string[]? names) =>
        all.Where(s => names is not { Length: > 0 } || names.Contains(s.Name));

    // The effective value comes first.
    private static ConfigSynonym[] Sources(
        KnownSetting setting, IReadOnlyDictionary<string, string> given, int replicas, ClusterDefaults defaults) =>
    [
        .. Source(setting.Name, given.GetValueOrDefault(setting.Name), OfTopic),
        .. defaults.ForTopic(setting.Name) is var (name, value) ? Source(name, value, OfCluster) : [],
        .. Source(
            setting.Name, setting.Name == "min.insync.replicas" ? $"{TopicSettings.DefaultMinInSync(replicas)}" : setting.Default, BuiltIn),
    ];

    private static ConfigSynonym[] Source(string name, string? value, sbyte source) =>
        value is null ? [] : [new ConfigSynonym { Name = name, Value = value, Source = source }];

    private static DescribedConfig Describe(KnownSetting setting, ConfigSynonym[] sources, DescribeConfigsRequest request) => new()
    {
        Name = setting.Name,
        Value = sources[0].Value,
        ConfigSource = sources[0].Source,
        ConfigType = (sbyte)setting.Type,
        Documentation = request.IncludeDocumentation ? setting.Documentation : null,
        Synonyms = request.IncludeSynonyms ? sources : [],
    };
}
