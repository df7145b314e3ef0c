using System.Diagnostics.Metrics;
using Skep.Streams.Monitoring;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Brokers;

/// <summary>The metrics of a broker. All but request durations are computed only when collected.</summary>
internal sealed class BrokerMetrics : IDisposable
{
    private static readonly InstrumentAdvice<double> Buckets = new()
    {
        HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
    };

    private readonly Meter _meter = new(StreamsMeters.Name);
    private readonly SeriesMeter _topics;
    private readonly LocalBroker _broker;

    public BrokerMetrics(LocalBroker broker)
    {
        _broker = broker;
        _topics = new SeriesMeter(AddTopics, broker.Time);
        StreamsMeters.AddClusterCounts(_meter, () => broker.Managers.IsConnected && !broker.HasFailed ? broker.Metadata : null);
        _meter.CreateObservableGauge(
            "skep.streams.managers_connected",
            () => broker.Managers.IsConnected ? 1 : 0,
            description: "Whether this broker is connected to the managers' leader");
        _meter.CreateObservableGauge("skep.streams.disk.free", () => broker.Disk.FreeBytes, "By", "Free space on this broker's disk");
        _meter.CreateObservableGauge("skep.streams.disk.size", () => broker.Disk.TotalBytes, "By", "Size of this broker's disk");
        _meter.CreateObservableGauge("skep.streams.active_faults", ActiveFaults, description: "Unresolved faults of this broker");
        _meter.CreateObservableCounter(
            "skep.streams.faults", () => ByKind(broker.Faults.Total), description: "Faults that this broker has found since its start");
        _meter.CreateObservableCounter(
            "skep.streams.compactions", () => broker.Cleaner.Rounds, description: "Compaction rounds that this broker has completed");
        _meter.CreateObservableCounter(
            "skep.streams.throttled",
            () => (broker.ProduceThrottle.Paused + broker.FetchThrottle.Paused).TotalSeconds,
            "s",
            "Pauses that quotas have imposed on this broker's clients");
        broker.Traffic.Durations = _meter.CreateHistogram(
            "skep.streams.request.duration", "s", "Time from reading a client's request to writing its response", tags: null, Buckets);
    }

    public void Dispose()
    {
        _broker.Traffic.Durations = null;
        _topics.Dispose();
        _meter.Dispose();
    }

    // Every kind has a series from the start, so that the first fault is an increase.
    private static IEnumerable<Measurement<long>> ByKind(Func<Kind, long> count) => Enum.GetValues<Kind>().Select(
        kind => new Measurement<long>(count(kind), new KeyValuePair<string, object?>("kind", FaultTexts.NameOf(kind))));

    private IEnumerable<Measurement<long>> ActiveFaults()
    {
        List<BrokerFault> faults = _broker.Faults.List();
        return ByKind(kind => faults.Count(f => f.Kind == kind && !f.IsResolved));
    }

    private void AddTopics(Meter meter, SeriesMeter series)
    {
        Add("in", "By", "Batches that producers have written", static t => t.BytesIn);
        Add("in_records", null, "Records that producers have written", static t => t.RecordsIn);
        Add("out", "By", "Batches that consumers have fetched", static t => t.BytesOut);
        Add("out_records", null, "Records that consumers have fetched", static t => t.RecordsOut);

        void Add(string name, string? unit, string description, Func<TopicTraffic, long> read) => meter.CreateObservableCounter<long>(
            $"skep.streams.topic.{name}",
            () => series.Measure(_broker.Traffic.Topics().Select(t => ((string?)null, t.Name, read(t.Traffic)))),
            unit,
            description);
    }
}
