using System.Collections.Immutable;
using System.Globalization;
using Skep.Streams.Storage;

namespace Skep.Streams.Metadata;

/// <summary>The settings of a topic.</summary>
/// <param name="given">Those that differ from their defaults.</param>
/// <param name="defaults">The cluster's defaults for the others; null for the built-in ones.</param>
internal sealed class TopicSettings(ImmutableSortedDictionary<string, string> given, ClusterDefaults? defaults = null)
{
    public const string MinInSyncName = "min.insync.replicas";

    public static readonly TopicSettings Default = new(ImmutableSortedDictionary<string, string>.Empty);

    public ImmutableSortedDictionary<string, string> Given => given;

    /// <summary>The maximum batch size.</summary>
    public int MaxBatchBytes { get; } = (int)Number(given, defaults, "max.message.bytes");

    /// <summary>The age after which records are deleted; null for never.</summary>
    public TimeSpan? Retention { get; } = Number(given, defaults, "retention.ms") is >= 0 and var ms ? Time(ms) : null;

    /// <summary>The size above which the oldest segments are deleted; null for none.</summary>
    public long? RetentionBytes { get; } = Number(given, defaults, "retention.bytes") is >= 0 and var bytes ? bytes : null;

    /// <summary>Whether records get the broker's time (LogAppendTime).</summary>
    public bool HasBrokerTimes { get; } = Text(given, defaults, "message.timestamp.type") == "LogAppendTime";

    /// <summary>How far ahead of the clock a record's time may be.</summary>
    public TimeSpan MaxAhead { get; } = Time(Number(given, defaults, "message.timestamp.after.max.ms"));

    /// <summary>How far behind the clock a record's time may be.</summary>
    public TimeSpan MaxBehind { get; } = Time(Number(given, defaults, "message.timestamp.before.max.ms"));

    /// <summary>How often files are synced where records need not be on disk to count.</summary>
    public TimeSpan FlushTime { get; } = Time(Number(given, defaults, "flush.ms"));

    public LogSettings Log { get; } = new(
        Number(given, defaults, "segment.bytes"),
        Time(Number(given, defaults, "segment.ms")),
        IsLazy: Number(given, defaults, "flush.messages") > 1)
    {
        Compaction = !HasPolicy(given, defaults, "compact") ? null : new CompactionSettings(
            double.Parse(Text(given, defaults, "min.cleanable.dirty.ratio"), CultureInfo.InvariantCulture),
            Number(given, defaults, "min.compaction.lag.ms"),
            Number(given, defaults, "max.compaction.lag.ms"),
            Number(given, defaults, "delete.retention.ms"),
            Expires: HasPolicy(given, defaults, "delete")),
    };

    /// <summary>Whether retention and DeleteRecords apply.</summary>
    public bool Deletes { get; } = HasPolicy(given, defaults, "delete");

    /// <summary>The in-sync replicas without which no record is committed, for a partition with so many replicas.</summary>
    public int MinInSync(int replicas)
    {
        if (given.ContainsKey(MinInSyncName))
        {
            return (int)Number(given, null, MinInSyncName);
        }

        // The cluster's default must not make a topic with fewer replicas refuse all writes.
        return defaults?.ForTopic(MinInSyncName) is null
            ? DefaultMinInSync(replicas)
            : Math.Min((int)Number(given, defaults, MinInSyncName), replicas);
    }

    /// <summary>The default min.insync.replicas.</summary>
    public static int DefaultMinInSync(int replicas) => replicas >= 3 ? 2 : 1;

    private static bool HasPolicy(ImmutableSortedDictionary<string, string> given, ClusterDefaults? defaults, string policy) =>
        KnownSetting.Items(Text(given, defaults, "cleanup.policy")).Contains(policy);

    private static long Number(ImmutableSortedDictionary<string, string> given, ClusterDefaults? defaults, string name) =>
        long.Parse(Text(given, defaults, name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);

    private static string Text(ImmutableSortedDictionary<string, string> given, ClusterDefaults? defaults, string name) =>
        given.GetValueOrDefault(name) ?? defaults?.ForTopic(name)?.Value ?? KnownSetting.Find(name)!.Default;

    private static TimeSpan Time(long ms) =>
        ms < TimeSpan.MaxValue.TotalMilliseconds ? TimeSpan.FromMilliseconds(ms, 0) : TimeSpan.MaxValue;
}
