using System.Diagnostics.Metrics;
using System.Text.Json;
using Skep.Api;

namespace Skep.Router.Monitoring;

/// <summary>The router's instruments. Requests only increment fields, which are read when somebody collects.</summary>
internal sealed class RouterMetrics
{
    // With five status classes each, these stay below OpenTelemetry's 2,000 series per instrument, whose slots are never freed.
    public const int MaxRoutes = 390;

    private static readonly string[] Reasons = [.. Enum.GetNames<Refusal>().Select(JsonNamingPolicy.SnakeCaseLower.ConvertName)];

    private readonly Dictionary<(string Service, string Route), RouteSeries> _series = [];
    private readonly long[] _refusals = new long[Reasons.Length];
    private readonly RouterLog _log;
    private int _connections;
    private int _requests;
    private int _failingTasks;
    private long _retries;

    public RouterMetrics(Meter meter, RouterLog log)
    {
        _log = log;
        meter.CreateObservableCounter(
            "skep.router.requests", () => AllSeries().SelectMany(static s => s.Requests()), description: "Requests by status class");
        meter.CreateObservableCounter(
            "skep.router.errors",
            () => AllSeries().Select(static s => s.Errors()),
            description: "Responses with a status of 500 or more, and responses that the task broke off");
        Durations = meter.CreateHistogram(
            "skep.router.request.duration",
            "s",
            "Time from a request's headers to those of its response",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [.. RouteLatency.Bounds] });
        meter.CreateObservableCounter("skep.router.refusals", Refusals, description: "Refused connections and requests by reason");
        meter.CreateObservableCounter("skep.router.retries", () => _retries, description: "Attempts that failed and could be repeated");
        meter.CreateObservableGauge("skep.router.connections", () => _connections, description: "Open connections of clients");
        meter.CreateObservableGauge("skep.router.active_requests", () => _requests, description: "Requests and streams in flight");
        meter.CreateObservableGauge("skep.router.failing_tasks", () => _failingTasks, description: "Tasks that the router avoids");
    }

    public Histogram<double> Durations { get; }

    public void AddConnections(int change) => Interlocked.Add(ref _connections, change);

    /// <summary>Returns the new number.</summary>
    public int AddActiveRequests(int change) => Interlocked.Add(ref _requests, change);

    public void SetFailingTasks(int count) => _failingTasks = count;

    public void Retried() => Interlocked.Increment(ref _retries);

    public void Refused(Refusal refusal) =>
        _log.Refused(refusal, Reasons[(int)refusal], Interlocked.Increment(ref _refusals[(int)refusal]));

    public RouteSeries SeriesOf(string service, string route)
    {
        lock (_series)
        {
            if (_series.Count >= MaxRoutes && !_series.ContainsKey((service, route)))
            {
                (service, route) = ("(other)", "(other)");
            }
            return _series.TryGetValue((service, route), out RouteSeries? series)
                ? series
                : _series[(service, route)] = new RouteSeries(service, route);
        }
    }

    private RouteSeries[] AllSeries()
    {
        lock (_series)
        {
            return [.. _series.Values];
        }
    }

    private IEnumerable<Measurement<long>> Refusals() =>
        Reasons.Select((reason, i) => new Measurement<long>(_refusals[i], new KeyValuePair<string, object?>("reason", reason)));
}
