using System.Diagnostics.Metrics;

namespace Skep.Router.Monitoring;

/// <summary>The totals behind the time series of one route.</summary>
internal sealed class RouteSeries(string service, string route)
{
    private readonly long[] _byStatusClass = new long[5];
    private long _errors;

    public KeyValuePair<string, object?> ServiceTag { get; } = new("service", service);

    public KeyValuePair<string, object?> RouteTag { get; } = new("route", route);

    public void AddRequest(int status) => Interlocked.Increment(ref _byStatusClass[Math.Clamp(status / 100, 1, 5) - 1]);

    public void AddError() => Interlocked.Increment(ref _errors);

    public IEnumerable<Measurement<long>> Requests() =>
        from item in _byStatusClass.Index()
        where item.Item > 0
        select new Measurement<long>(item.Item, ServiceTag, RouteTag, new("status", $"{item.Index + 1}xx"));

    public Measurement<long> Errors() => new(_errors, ServiceTag, RouteTag);
}
