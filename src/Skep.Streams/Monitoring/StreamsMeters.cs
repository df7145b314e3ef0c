using System.Diagnostics.Metrics;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Monitoring;

/// <summary>What the metrics of brokers and managers share.</summary>
public static class StreamsMeters
{
    /// <summary>The name of their meters.</summary>
    public const string Name = "Skep.Streams";

    /// <summary>The most time series of a metric with a topic or a group as its label.</summary>
    public const int MaxSeries = 10_000;

    /// <summary>Whether a metric needs capacity for <see cref="MaxSeries"/> time series.</summary>
    public static bool HasManySeries(Instrument instrument) => instrument is { Meter.Name: Name, Name: var name }
        && (name.StartsWith("skep.streams.topic.", StringComparison.Ordinal)
            || name.StartsWith("skep.streams.group.", StringComparison.Ordinal));

    /// <summary>Adds the counts of the whole cluster.</summary>
    /// <param name="current">The metadata; null while they may be out of date, and then there are no values.</param>
    internal static void AddClusterCounts(Meter meter, Func<StreamsMetadata?> current)
    {
        Add("brokers", "Brokers in the cluster", static c => c.Brokers);
        Add("unreachable_brokers", "Brokers that do not respond, or have stopped", static c => c.UnreachableBrokers);
        Add("partitions", "Partitions in the cluster", static c => c.Partitions);
        Add("offline_partitions", "Partitions without a leader", static c => c.OfflinePartitions);
        Add("under_min_isr_partitions", "Partitions with too few in-sync replicas for acks=all", static c => c.UnderMinIsrPartitions);
        Add("under_replicated_partitions", "Partitions with a replica that is not in sync", static c => c.UnderReplicatedPartitions);

        void Add(string name, string description, Func<StreamsStatus, long> read) => meter.CreateObservableGauge(
            $"skep.streams.{name}",
            IEnumerable<Measurement<long>> () => current() is { Brokers.Count: > 0 } now ? [new(read(ClusterCounts.Of(now)))] : [],
            description: description);
    }
}
