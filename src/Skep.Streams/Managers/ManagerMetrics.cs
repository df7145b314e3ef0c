using System.Diagnostics.Metrics;
using Skep.Streams.Monitoring;

namespace Skep.Streams.Managers;

/// <summary>The streams metrics of a manager. They are computed only when collected.</summary>
public sealed class ManagerMetrics : IDisposable
{
    private readonly Meter _meter = new(StreamsMeters.Name);
    private readonly SeriesMeter _lag;

    /// <param name="streams">The managers' side of streams.</param>
    /// <param name="hasBroker">Whether the node has a broker, which exports the counts of the cluster itself.</param>
    /// <param name="knowsLeader">Whether this manager knows a leader, so that its metadata is current.</param>
    public ManagerMetrics(StreamsService streams, bool hasBroker, Func<bool> knowsLeader, TimeProvider time)
    {
        if (!hasBroker)
        {
            StreamsMeters.AddClusterCounts(_meter, () => knowsLeader() ? streams.Metadata : null);
        }

        _lag = new SeriesMeter(
            (meter, series) => meter.CreateObservableGauge<long>(
                "skep.streams.group.lag_records",
                () => series.Measure(streams.Lags().Select(static l => ((string?)l.Group, l.Topic, l.Records))),
                description: "Records of a topic after the offsets that a consumer group has committed"),
            time);
    }

    public void Dispose()
    {
        _lag.Dispose();
        _meter.Dispose();
    }
}
