using System.Diagnostics.Metrics;
using Skep.Streams.Monitoring;
using Skep.Streams.Transactions;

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

        TransactionCoordinator transactions = streams.Transactions;
        _meter.CreateObservableGauge(
            "skep.streams.transactions.open",
            () => (long)transactions.InProgress().Count(),
            description: "Transactions that are open or await their markers; 0 at a manager that does not lead");
        _meter.CreateObservableGauge(
            "skep.streams.transactions.oldest_age_seconds",
            () => (transactions.NowMs - transactions.InProgress().Min(static t => t.StartMs)) / 1000.0 ?? 0,
            description: "How long the oldest of these transactions has held read_committed consumers back");
        _meter.CreateObservableCounter(
            "skep.streams.transactions.timeouts", () => transactions.Timeouts, description: "Transactions aborted at their timeout");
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
