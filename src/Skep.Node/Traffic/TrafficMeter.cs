using System.Diagnostics.Metrics;
using Skep.V1;
using Metric = Skep.V1.TrafficMetrics.Types.Metric;
using Series = Skep.V1.TrafficMetrics.Types.Series;

namespace Skep.Node.Traffic;

/// <summary>Offers the traffic process's metrics as the daemon's own. It asks the process whenever they are collected.</summary>
internal sealed class TrafficMeter
{
    private const int MaxMetrics = 100, MaxBuckets = 100;

    // After a long time without a daemon, the rest is lost: recording it would take too long.
    private const long MaxMeasurementsPerResponse = 10_000_000;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1), Timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxAge = TimeSpan.FromMilliseconds(10);
    private static readonly string[] DnsResults = ["local", "forwarded", "refused", "malformed", "dropped", "failed"];

    private readonly Meter _meter;
    private readonly TrafficProcess _process;
    private readonly TimeProvider _time;
    private readonly Dictionary<string, Instrument> _instruments = [];
    private volatile TrafficMetrics _latest = new();
    private long _collectedAt;

    public TrafficMeter(Meter meter, TrafficProcess process, TimeProvider time)
    {
        (_meter, _process, _time) = (meter, process, time);
        meter.CreateObservableCounter(
            "skep.dns.queries",
            () => DnsResults.Select(result => new Measurement<long>(
                Collect().DnsQueries.GetValueOrDefault(result), new KeyValuePair<string, object?>("result", result))).ToList(),
            description: "DNS queries of containers, by result");
        meter.CreateObservableCounter(
            "skep.network.traffic_process_failures", () =>
                process.Restarts, description: "Times that the traffic process had to be restarted");
    }

    /// <summary>Creates the process's instruments as they appear, and keeps its histograms from piling up between collections.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Period, _time);
        while (await timer.WaitForNextTickAsync(ct))
        {
            await RefreshAsync();
        }
    }

    // The process must not speak for the rest of the node.
    private static bool IsOwn(string name) =>
        name.StartsWith("skep.router.", StringComparison.Ordinal) || name == "skep.agent.uses_connections";

    private static KeyValuePair<string, object?>[] TagsOf(Series series) =>
        [.. series.Tags.Select(static tag => new KeyValuePair<string, object?>(tag.Key, tag.Value))];

    // A histogram cannot be observed. The mean of a bucket, recorded once for each measurement, gives the same buckets and the same sum.
    private static void Replay(Histogram<double> histogram, Metric metric, ref long left)
    {
        foreach (Series bucket in metric.Series)
        {
            KeyValuePair<string, object?>[] tags = TagsOf(bucket);
            for (long i = 0; i < bucket.Value && left > 0; i++, left--)
            {
                histogram.Record(bucket.Sum / bucket.Value, tags);
            }
        }
    }

    // The callbacks of instruments are synchronous. Those of one collection share a response.
    private TrafficMetrics Collect()
    {
        if (_time.GetElapsedTime(_collectedAt) > MaxAge)
        {
            Task.Run(RefreshAsync).Wait(Timeout);
        }
        _collectedAt = _time.GetTimestamp();
        return _latest;
    }

    private async Task RefreshAsync()
    {
        if (_process.Channel is not { } channel)
        {
            return;
        }
        using var timeout = new CancellationTokenSource(Timeout, _time);
        try
        {
            Apply((await channel.CallAsync(new TrafficMessage { Metrics = new() }, timeout.Token)).Metrics ?? new());
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The last values stay. The node's problems show that the process does not respond.
        }
    }

    private void Apply(TrafficMetrics metrics)
    {
        lock (_instruments)
        {
            _latest = metrics;
            long budget = MaxMeasurementsPerResponse;
            foreach (Metric metric in metrics.Metrics)
            {
                if (!_instruments.ContainsKey(metric.Name) && _instruments.Count < MaxMetrics && IsOwn(metric.Name))
                {
                    _instruments[metric.Name] = Create(metric);
                }
                if (_instruments.GetValueOrDefault(metric.Name) is Histogram<double> histogram)
                {
                    Replay(histogram, metric, ref budget);
                }
            }
        }
    }

    private Instrument Create(Metric metric)
    {
        (string name, string? unit) = (metric.Name, metric.Unit.Length > 0 ? metric.Unit : null);
        double[] bounds = [.. metric.Bounds.Take(MaxBuckets).Where(double.IsFinite).Distinct().Order()];
        IEnumerable<Measurement<long>> Observe() => Collect().Metrics.Where(latest => latest.Name == name)
            .SelectMany(static latest => latest.Series).Select(static series => new Measurement<long>(series.Value, TagsOf(series)));
        return metric.Kind switch
        {
            Metric.Types.Kind.Counter => _meter.CreateObservableCounter(name, Observe, unit, metric.Description),
            Metric.Types.Kind.Histogram => _meter.CreateHistogram<double>(
                name, unit, metric.Description, tags: null, advice: new() { HistogramBucketBoundaries = bounds }),
            _ => _meter.CreateObservableGauge(name, Observe, unit, metric.Description),
        };
    }
}
