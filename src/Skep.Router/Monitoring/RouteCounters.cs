using Skep.Api;
using Skep.V1;

namespace Skep.Router.Monitoring;

/// <summary>Counts the traffic of one route, for the metrics and for the next report.</summary>
internal sealed class RouteCounters(string serviceId, string serviceName, string name, RouterMetrics metrics)
{
    private readonly ulong[] _latencies = new ulong[RouteLatency.BucketCount];
    private ulong _errors;
    private RouteSeries? _series;

    public RecentRequests Recent { get; } = new();

    public string ServiceName => serviceName;

    public string Name => name;

    // Taken on first use, so that routes without traffic do not use up the limited series.
    private RouteSeries Series => _series ??= metrics.SeriesOf(serviceName, name);

    public void AddResponse(int status, TimeSpan latency)
    {
        double seconds = latency.TotalSeconds;
        ReadOnlySpan<double> bounds = RouteLatency.Bounds;
        int bucket = 0;
        while (bucket < bounds.Length && seconds > bounds[bucket])
        {
            bucket++;
        }
        Interlocked.Increment(ref _latencies[bucket]);
        RouteSeries series = Series;
        series.AddRequest(status);
        if (status >= 500)
        {
            AddError();
        }
        if (metrics.Durations.Enabled)
        {
            metrics.Durations.Record(seconds, series.ServiceTag, series.RouteTag);
        }
    }

    public void AddError()
    {
        Interlocked.Increment(ref _errors);
        Series.AddError();
    }

    /// <summary>The traffic since the last call; null if there was none.</summary>
    public RouterReport.Types.Traffic? Take()
    {
        if (_errors == 0 && !_latencies.AsSpan().ContainsAnyExcept(0UL))
        {
            return null;
        }
        var traffic = new RouterReport.Types.Traffic { ServiceId = serviceId, Route = name, Errors = Interlocked.Exchange(ref _errors, 0) };
        for (int i = 0; i < _latencies.Length; i++)
        {
            traffic.Latencies.Add(Interlocked.Exchange(ref _latencies[i], 0));
            traffic.Requests += traffic.Latencies[i];
        }
        return traffic;
    }
}
