using System.Collections.Frozen;
using System.Globalization;

namespace Skep.Streams.Metadata;

/// <summary>The type of a setting's value, by Kafka's number for it.</summary>
internal enum SettingType : sbyte
{
    Boolean = 1,
    Text = 2,
    Int = 3,
    Long = 5,
    Double = 6,
    List = 7,
}

/// <summary>
/// A setting of a topic or of the cluster, by Kafka's name for it. Tools read all of a topic's, and write them back; those without an
/// effect here are kept.
/// </summary>
/// <param name="Type">The type of its value.</param>
/// <param name="Default">The default value.</param>
/// <param name="Documentation">What it does.</param>
/// <param name="Min">The minimum value.</param>
/// <param name="Max">The maximum value.</param>
internal sealed record KnownSetting(
    string Name, SettingType Type, string Default, string Documentation, long Min = long.MinValue, long Max = long.MaxValue)
{
    private const string NoEffect = "Accepted for compatibility; no effect in Skep.";
    private const string NoThrottle = "No effect: --streams-move-rate of swarmd limits the rate of all partition moves.";
    private const string Endless = "9223372036854775807";

    /// <summary>All settings of a topic.</summary>
    public static readonly IReadOnlyList<KnownSetting> All =
    [
        new("cleanup.policy", SettingType.List, "delete",
            "delete: old segments are deleted. compact: the latest record of each key is kept. compact,delete: both. Empty: neither."),
        new("compression.gzip.level", SettingType.Int, "-1", NoEffect),
        new("compression.lz4.level", SettingType.Int, "9", NoEffect),
        new("compression.type", SettingType.Text, "producer",
            "No effect: batches are stored as the producer sends them. Set compression.type in the producer."),
        new("compression.zstd.level", SettingType.Int, "3", NoEffect),
        new("delete.retention.ms", SettingType.Long, "86400000", "How long a tombstone stays after it was first compacted.", 0),
        new("file.delete.delay.ms", SettingType.Long, "60000", NoEffect, 0),
        new("flush.messages", SettingType.Long, "1",
            "1: records are on disk before they are acknowledged. Any larger value: they are acknowledged from memory. Records are not "
            + "counted; flush.ms limits how long they stay unsynced.", 1),
        new("flush.ms", SettingType.Long, Endless, "How often files are synced where flush.messages is more than 1.", 0),
        new("follower.replication.throttled.replicas", SettingType.List, "", NoThrottle),
        new("index.interval.bytes", SettingType.Int, "4096", NoEffect, 0),
        new("leader.replication.throttled.replicas", SettingType.List, "", NoThrottle),
        new("local.retention.bytes", SettingType.Long, "-2", NoEffect, -2),
        new("local.retention.ms", SettingType.Long, "-2", NoEffect, -2),
        new("max.compaction.lag.ms", SettingType.Long, Endless, "The age at which an uncompacted record triggers compaction.", 1),
        new("max.message.bytes", SettingType.Int, "1048588", "The largest record batch allowed.", 0),
        new("message.timestamp.after.max.ms", SettingType.Long, "3600000", "How far ahead of the broker's clock a record's time may be.",
            0),
        new("message.timestamp.before.max.ms", SettingType.Long, Endless, "How far behind the broker's clock a record's time may be.", 0),
        new("message.timestamp.type", SettingType.Text, "CreateTime", "CreateTime: the producer's times. LogAppendTime: the broker's."),
        new("min.cleanable.dirty.ratio", SettingType.Double, "0.5", "The share of uncompacted bytes that triggers compaction.", 0, 1),
        new("min.compaction.lag.ms", SettingType.Long, "0", "The age below which records are not compacted.", 0),
        new("min.insync.replicas", SettingType.Int, "", "The minimum number of in-sync replicas for writes with acks=all. Without a "
            + "value: 2 where there are three replicas or more, otherwise 1.", 1),
        new("preallocate", SettingType.Boolean, "false", NoEffect),
        new("remote.log.copy.disable", SettingType.Boolean, "false", NoEffect),
        new("remote.log.delete.on.disable", SettingType.Boolean, "false", NoEffect),
        new("remote.storage.enable", SettingType.Boolean, "false", "Skep has no remote storage."),
        new("retention.bytes", SettingType.Long, "-1",
            "The size of a partition above which its oldest segments are deleted; -1 for no limit."),
        new("retention.ms", SettingType.Long, "604800000", "The age of records after which they are deleted; -1 for never.", -1),
        new("segment.bytes", SettingType.Int, "1073741824", "The size of a segment's file.", 1024 * 1024),
        new("segment.index.bytes", SettingType.Int, "10485760", NoEffect, 4),
        new("segment.jitter.ms", SettingType.Long, "0", NoEffect, 0),
        new("segment.ms", SettingType.Long, "604800000", "The time after which a new segment is rolled.", 1),
        new("unclean.leader.election.enable", SettingType.Boolean, "false", "Skep elects in-sync replicas only."),
    ];

    // Kafka 4 has removed these, but applications and mirrored topics still set them.
    private static readonly KnownSetting[] OfKafka3 =
    [
        new("message.downconversion.enable", SettingType.Boolean, "true", NoEffect),
        new("message.format.version", SettingType.Text, "3.0-IV1", NoEffect),
        new("message.timestamp.difference.max.ms", SettingType.Long, Endless, NoEffect, 0),
    ];

    private static readonly FrozenDictionary<string, KnownSetting> ByName = All.Concat(OfKafka3).ToFrozenDictionary(static s => s.Name);

    // Settings that cannot be ignored without losing data or a guarantee.
    private static readonly (string Name, string[] Taken, string Why)[] Limited =
    [
        ("cleanup.policy", ["delete", "compact"], "no other policies exist"),
        ("remote.storage.enable", ["false"], "Skep has no remote storage"),
        ("unclean.leader.election.enable", ["false"], "a replica that is not in sync would lose acknowledged records"),
        ("message.timestamp.type", ["CreateTime", "LogAppendTime"], "no other values exist"),
        ("compression.type", ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"], "no other values exist"),
    ];

    /// <summary>For a cluster default: the topic setting that it is the default of.</summary>
    public string? DefaultOf { get; init; }

    /// <summary>The topic setting of a name; null if there is none.</summary>
    public static KnownSetting? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>The settings to list for a topic: obsolete ones only if it has them.</summary>
    public static IEnumerable<KnownSetting> Listed(IReadOnlyDictionary<string, string> given) =>
        All.Concat(OfKafka3.Where(s => given.ContainsKey(s.Name)));

    /// <summary>The items of a list value.</summary>
    public static string[] Items(string value) => value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>A value as it is stored. Kafka ignores spaces around it, and the case of a boolean.</summary>
    public static string Normalize(string value) => bool.TryParse(value, out _) ? value.Trim().ToLowerInvariant() : value.Trim();

    /// <summary>Why a value of a topic setting is refused; null if it is accepted.</summary>
    public static string? Refusal(string name, string value) =>
        Find(name) is { } known ? known.Refusal(value) : $"{name} is not a topic setting";

    /// <summary>Why a value is refused; null if it is accepted.</summary>
    public string? Refusal(string value)
    {
        bool isRight = Type switch
        {
            SettingType.Boolean => value is "true" or "false",
            SettingType.Int or SettingType.Long =>
                long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
                && number >= Min && number <= Max && (Type == SettingType.Long || number == (int)number),
            SettingType.Double => double.TryParse(value, CultureInfo.InvariantCulture, out double real) && real >= Min && real <= Max,
            _ => true,
        };
        if (!isRight)
        {
            string range = Max < long.MaxValue ? $" from {Min} to {Max}" : Min > long.MinValue ? $" of at least {Min}" : "";
            return $"{Name} = {value}: expected a value of type {Type.ToString().ToLowerInvariant()}{range}";
        }

        (_, string[]? taken, string? why) = Array.Find(Limited, l => l.Name == (DefaultOf ?? Name));
        return taken is null || (Type == SettingType.List ? Items(value) : [value]).All(taken.Contains)
            ? null
            : $"{Name} = {value}: expected {string.Join(" or ", taken)}, because {why}";
    }
}
