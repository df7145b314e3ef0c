using System.Globalization;
using Skep.Api;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Monitoring;

/// <summary>Describes a broker's fault, and what to do about it, in the words of the broker's log.</summary>
internal static class FaultTexts
{
    private const int MaxDetailLength = 500;

    /// <summary>The name of a kind in JSON and in the labels of metrics, such as "disk_full".</summary>
    public static string NameOf(Kind kind) => WireNames.Of(kind).ToLowerInvariant();

    /// <param name="broker">The broker that reports it, with its node.</param>
    /// <param name="topic">The name of its topic; null for a fault of the whole broker.</param>
    /// <param name="isAlive">Whether the broker is alive, so that its report is current.</param>
    public static string Of(BrokerFault fault, string broker, string? topic, bool isAlive)
    {
        (string what, string advice) = Describe(fault, $"{topic}-{fault.Partition?.Index}");
        string detail = fault.Detail.Length > MaxDetailLength ? fault.Detail[..MaxDetailLength] : fault.Detail;
        string cause = detail.Length > 0 ? $": {detail.ReplaceLineEndings(" ").TrimEnd('.')}" : "";
        long sinceMs = Math.Clamp(fault.SinceMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        string since = DateTimeOffset.FromUnixTimeMilliseconds(sinceMs).ToString("u", CultureInfo.InvariantCulture);
        return fault.IsResolved
            ? $"Resolved: broker {broker} reported at {since} that {what}{cause}."
            : $"Broker {broker} {(isAlive || fault.Kind == Kind.DiskFailed ? "reports" : "last reported")} that {what}"
                + $"{(sinceMs > 0 ? $" (since {since})" : "")}{cause}. {advice}";
    }

    private static (string What, string Advice) Describe(BrokerFault fault, string partition)
    {
        string offsets = $"offsets {fault.FirstOffset} to {fault.LastOffset} of {partition}";
        return fault.Kind switch
        {
            Kind.InternalError => ("an unexpected error occurred", "Its log has the stack trace."),
            Kind.DiskFull => (
                "its disk is full",
                "It stores no records until there is free space: lower retention.ms or retention.bytes, or a compacted topic's "
                + "max.compaction.lag.ms (swarmctl streams config), delete a topic, or enlarge the disk."),
            Kind.DiskFailed => (
                "its disk has failed",
                "The broker has stopped. Repair or replace the disk, then restart swarmd on that node."),
            Kind.CorruptJournal => (
                $"its data directory was corrupt{(fault.Partition is null ? "" : $" at {partition}")}",
                "It may have lost its last records, and copies them from the leaders before it is in sync again. Check its disk."),
            Kind.CorruptRecords => (
                $"{offsets} are corrupt or missing in its replica",
                "It copies them from another replica. Check its disk."),
            Kind.UnavailableRecords => (
                $"{offsets} are unavailable",
                "No reachable replica has them, so consumers wait there. Start the partition's other brokers."),
            Kind.LostRecords => (
                $"{offsets} are lost",
                "No replica has them, so consumers skip them. Produce them again if you still have them."),
            Kind.UnreachableLeader => (
                $"it cannot replicate from broker {fault.Peer}",
                $"Check that it can reach the --streams-peers address of broker {fault.Peer}."),
            Kind.MissingFirstRecords => (
                $"{offsets} are missing at the start of its replica",
                "Consumers cannot read them while it leads, and they may get lost. To keep them, run swarmctl streams reassign twice, with "
                + "the broker that has them first in --to: without this broker, then with it. If you deleted them, repeat the deletion."),
            Kind.LeaderLacksFirstRecords => (
                $"{offsets} are missing at the leader, broker {fault.Peer}",
                $"Consumers cannot read them. Upgrade broker {fault.Peer}, and keep this broker's node until then. "
                + "If you deleted them, repeat the deletion afterwards."),
            Kind.CompactionFailed => (
                $"it cannot compact {partition}", "The replica keeps its records and grows until compaction works; the broker retries."),
            Kind.MirrorStalled => (
                $"it cannot copy {partition} from the mirror's source",
                "It keeps trying. Check this node's disk space, its connection to the source, and the ACLs of the mirror's user."),
            Kind.MirrorSourceTruncated => (
                $"the mirror's source has truncated {offsets}",
                "The copy keeps them, and has stopped. See swarmctl streams mirror ls."),
            Kind.MirrorMissedRecords => (
                $"the mirror's source deleted {offsets} before they were copied",
                "Raise the retention in the source."),
            _ => ($"it has a fault of kind {(int)fault.Kind}, which this manager's version does not know", "See its log."),
        };
    }
}
