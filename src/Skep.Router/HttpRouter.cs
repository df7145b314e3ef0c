using System.Net;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Skep.Router.Balancing;
using Skep.Router.Forwarding;
using Skep.Router.Middlewares;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using Skep.Router.Serving;
using Skep.Router.Tls;
using Skep.V1;

namespace Skep.Router;

/// <summary>A reverse proxy from HTTP and HTTPS listeners to the tasks of services. All members are thread-safe.</summary>
public sealed class HttpRouter : IAsyncDisposable
{
    private const int MaxReportedProblems = 100;

    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly AcmeChallenges _challenges = new();
    private readonly TaskHealthBoard _health;
    private readonly RoutingTable _table;
    private readonly CertificateTable _certificates;
    private readonly Listeners _listeners;
    private readonly RequestHandler _handler;
    private readonly OutsideServers _outside;
    private readonly AccessLog? _accessLog;
    private long _reportedAt;

    public HttpRouter(RouterOptions options, ILoggerFactory logs)
    {
        _time = options.Time;
        _reportedAt = _time.GetTimestamp();
        var log = new RouterLog(logs.CreateLogger<HttpRouter>(), _time);
        var metrics = new RouterMetrics(options.Meter, log);
        _health = new TaskHealthBoard(metrics, log);
        _outside = new OutsideServers(options);
        _accessLog = options.AccessLog is { } path ? new AccessLog(path, options.OpenAccessLog, log) : null;
        _table = new RoutingTable(new TaskTable(options, _health), _outside, _time, metrics, log);
        _certificates = new CertificateTable(_time, log);
        _listeners = new Listeners(options, _certificates, metrics, log);
        var forwarder = new RequestForwarder(_listeners.Forwarder, options, metrics, log);
        _handler = new RequestHandler(options, _table, _challenges, _certificates, _listeners, forwarder, metrics, _accessLog);
    }

    /// <summary>Opens or creates the file of an access log.</summary>
    /// <exception cref="IOException">That failed.</exception>
    public static SafeFileHandle OpenAccessLog(string path) => AccessLog.Open(path);

    /// <summary>The bound address, after the start.</summary>
    public IPEndPoint? HttpAddress => _listeners.HttpAddress;

    /// <summary>The bound address, after the start.</summary>
    public IPEndPoint? HttpsAddress => _listeners.HttpsAddress;

    /// <exception cref="IOException">An address cannot be bound.</exception>
    public Task StartAsync(CancellationToken ct) => _listeners.StartAsync(_handler, ct);

    /// <summary>Applies changes of routes and their tasks. On return, no new request goes to a task that is not serving.</summary>
    public void Apply(IReadOnlyCollection<EndpointEntry> put, IReadOnlyCollection<string> removedKeys)
    {
        lock (_gate)
        {
            _table.Apply(put, removedKeys);
        }
    }

    /// <summary>Changes the certificates of new connections. One that cannot be loaded is reported, and its predecessor stays.</summary>
    public void SetCertificates(IReadOnlyCollection<SiteCertificate> put, IReadOnlyCollection<string> removedHosts) =>
        _certificates.Set(put, removedHosts);

    public void SetChallenges(IReadOnlyCollection<AcmeChallenge> all) => _challenges.Set(all);

    /// <summary>Waits until no request to a task is in flight. WebSockets and event streams do not count.</summary>
    public Task UntilDrainedAsync(string taskId, CancellationToken ct)
    {
        lock (_gate)
        {
            return _table.Tasks.UntilDrainedAsync(taskId).WaitAsync(ct);
        }
    }

    /// <summary>The latest requests to the routes of some services, the oldest first.</summary>
    public RequestLogResult Find(RequestLogQuery query)
    {
        bool IsForHost(LoggedRequest request) => query.Host.Length == 0
            || (RequestHost.TryParse(request.Host, out RequestHost host)
                && host.Name.Equals(query.Host, StringComparison.OrdinalIgnoreCase));
        lock (_gate)
        {
            IEnumerable<LoggedRequest> found = _table.RequestsOf(query.ServiceIds).Where(IsForHost).OrderBy(static request => request.Time);
            return new() { Id = query.Id, Requests = { found.TakeLast(RecentRequests.Capacity) } };
        }
    }

    /// <summary>The present problems, and the traffic since the last call.</summary>
    public RouterReport TakeReport()
    {
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            var report = new RouterReport
            {
                HttpAddress = HttpAddress?.ToString() ?? "",
                HttpsAddress = HttpsAddress?.ToString() ?? "",
                Period = Duration.FromTimeSpan(_time.GetElapsedTime(_reportedAt, now)),
                Traffic = { _table.TakeTraffic() },
                FailingTasks = { _health.Failing().Take(MaxReportedProblems) },
                FailingRoutes = { _table.FailingRoutes().Take(MaxReportedProblems) },
                Problems = { _certificates.Problems().Concat(_table.Problems()).Order(StringComparer.Ordinal).Take(MaxReportedProblems) },
            };
            report.Problems.Add(_accessLog?.Problem is { } problem ? [problem] : []);
            _reportedAt = now;
            return report;
        }
    }

    /// <summary>Leaves new connections to the other process that has the listeners, and waits until its own have ended.</summary>
    public Task DrainAsync(CancellationToken ct) => _listeners.DrainAsync(ct);

    /// <summary>Stops listening, and gives requests in flight a few seconds to finish.</summary>
    public async ValueTask DisposeAsync()
    {
        await _listeners.DisposeAsync();
        await (_accessLog?.DisposeAsync() ?? default);
        lock (_gate)
        {
            _table.Tasks.WithdrawAll();
            _outside.Dispose();
        }
    }
}
