using System.Collections.Immutable;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Backups;

/// <summary>How a topic of a backup is created in this cluster, and what has been read of it. Pure.</summary>
internal sealed class RestoredTopic
{
    // Nothing is deleted or acknowledged from memory until the restore is complete.
    private static readonly Dictionary<string, string> WhileStaged =
        new() { ["cleanup.policy"] = "delete", ["retention.ms"] = "-1", ["retention.bytes"] = "-1", ["flush.messages"] = "1" };

    private readonly ImmutableSortedDictionary<string, string> _settings;

    /// <exception cref="IOException">The cluster cannot have such a topic.</exception>
    public RestoredTopic(BackedUpTopic stored, StreamsSelection selection, StreamsMetadata now, Guid id)
    {
        (Stored, Id, Name) = (stored, id, selection.Prefix + stored.Name);
        HighestOffset = stored.MinNextOffset;
        ReplicationFactor = Math.Min(stored.ReplicationFactor, now.Brokers.Values.Count(static b => b.Standing == BrokerStanding.Active));
        if (stored.Partitions is < 1 or > Topic.MaxPartitions || stored.ReplicationFactor < 1)
        {
            throw RecordsFormat.Invalid("a topic has an invalid number of partitions or replicas");
        }

        if (ReplicationFactor == 0)
        {
            throw new IOException("the cluster has no broker; start a node with --streams");
        }

        // This cluster's defaults may differ, and would delete or compact what the backup's kept.
        bool Differs(KeyValuePair<string, string> setting) => setting.Key == TopicSettings.MinInSyncName
            || (KnownSetting.Find(setting.Key) is not null && now.Defaults.ValueForTopic(setting.Key) != setting.Value);
        _settings = stored.Inherited.Where(Differs)
            .ToImmutableSortedDictionary(StringComparer.Ordinal)
            .SetItems(stored.Settings)
            .SetItems(selection.Settings.Select(static s => KeyValuePair.Create(s.Key, KnownSetting.Normalize(s.Value))));
        if (_settings.Select(static s => KnownSetting.Refusal(s.Key, s.Value)).FirstOrDefault(static r => r is not null) is { } refusal)
        {
            throw new IOException($"topic {Name}: {refusal}");
        }

        if (new TopicSettings(_settings).MinInSync(ReplicationFactor) > ReplicationFactor)
        {
            _settings = _settings.SetItem(TopicSettings.MinInSyncName, $"{ReplicationFactor}");
        }
    }

    public BackedUpTopic Stored { get; }

    public Guid Id { get; }

    public string Name { get; }

    public int ReplicationFactor { get; }

    public List<BackedUpGroup> Groups { get; } = [];

    /// <summary>The highest end among its partitions.</summary>
    public long HighestOffset { get; set; }

    /// <summary>The latest timestamp of its records; null if it has none.</summary>
    public long? LatestMs { get; set; }

    public StreamsCommand Stage(StreamsMetadata now) => new()
    {
        Create = new CreateTopic
        {
            Topic = new() { Id = Wire.Bytes(Id), Name = RestoreRules.StagedName(Name), Settings = { _settings.SetItems(WhileStaged) } },
            Partitions =
                { Placement.Choose(now, Stored.Partitions, ReplicationFactor).Select(static p => new Replicas { Brokers = { p } }) },
            IsStaged = true,
        },
    };

    public TopicInfo Activated() => new() { Id = Wire.Bytes(Id), Name = Name, Settings = { _settings } };

    public bool HasExpired(ClusterDefaults defaults, long nowMs) =>
        new TopicSettings(_settings, defaults) is { Deletes: true, Retention: { } retention }
            && nowMs - LatestMs > retention.TotalMilliseconds;
}
