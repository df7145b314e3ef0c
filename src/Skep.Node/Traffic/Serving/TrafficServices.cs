using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;
using Skep.Networking.Dns;
using Skep.Node.Metrics;
using Skep.V1;
using Case = Skep.V1.TrafficMessage.KindOneofCase;
using Kind = Skep.V1.TrafficItem.Types.Kind;

namespace Skep.Node.Traffic.Serving;

/// <summary>The DNS server, the relay and the router of a traffic process. One caller at a time updates them.</summary>
internal sealed class TrafficServices : IAsyncDisposable
{
    private readonly TrafficSettings _settings;
    private readonly ILogger _logger;
    private readonly Meter _meter = new(NodeMetrics.MeterName);
    private readonly MetricsCollector _metrics;
    private readonly AppliedItems _items = new();
    private readonly DnsService _dns;
    private readonly ServedRelay _relay;
    private readonly ServedRouter? _router;
    private volatile string? _routerProblem;

    // Copies for the next daemon.
    private readonly Envelope _listeners = new(new TrafficMessage());

    /// <param name="daemon">Returns the latest connection to the daemon.</param>
    public TrafficServices(
        TrafficSettings settings, Func<TrafficChannel?> daemon, Func<Action, Task> withCapability, TimeProvider time, ILoggerFactory logs)
    {
        (_settings, _logger) = (settings, logs.CreateLogger<TrafficServices>());
        _metrics = new MetricsCollector(settings.ExportsMetrics ? _meter : null);
        _dns = new DnsService(time, logs.CreateLogger<DnsService>());
        _relay = new ServedRelay(daemon, _meter, time, logs.CreateLogger<ServedRelay>());
        _router = settings.Router is null ? null : new ServedRouter(settings.Router, withCapability, _meter, time, logs);
    }

    /// <summary>Describes the process to a daemon that has connected.</summary>
    public Envelope Hello()
    {
        _items.AbandonUpdate();
        return new(new TrafficMessage { Hello = _settings })
        {
            Files = _listeners.Files.ToDictionary(static pair => pair.Key, static pair => Descriptors.Duplicate(pair.Value)),
        };
    }

    public async Task ApplyAsync(Envelope request)
    {
        TrafficUpdate update = request.Message.Update;
        List<TrafficItem> changes = _items.Apply(update);
        changes.ForEach(ApplyToDns);
        await _relay.ApplyAsync(update);
        try
        {
            _router?.Apply(update, changes, request.Take(TrafficFiles.AccessLog));
            _routerProblem = update.CompleteKinds.Count > 0 ? null : _routerProblem;
        }
        catch (Exception e)
        {
            // A restart would fail in the same way, and end DNS and the relay too.
            TrafficLog.RoutesNotApplied(_logger, e);
            _items.ApplyAgain(changes);
            _routerProblem = $"it has failed to apply an update, so its routes are outdated: {e.Message}; restart swarmd";
        }

        Socket? Listener(string name) => request.Take(name) is { } file ? Keep(name, file) : null;
        if (Listener(TrafficFiles.DnsTcp) is { } tcp)
        {
            _dns.Start(new(tcp, Listener(TrafficFiles.DnsUdp)!, Listener(TrafficFiles.DnsIsolatedUdp)!));
        }
        if (Listener(TrafficFiles.Relay) is { } relay)
        {
            _relay.Start(relay);
        }
        (Socket? http, Socket? https) = (Listener(TrafficFiles.Http), Listener(TrafficFiles.Https));
        if (http is not null || https is not null)
        {
            await _router!.StartAsync(http, https);
        }
    }

    /// <summary>Responds to a request other than an update.</summary>
    public async Task<TrafficMessage> ServeAsync(TrafficMessage request, CancellationToken ct)
    {
        switch (request.KindCase)
        {
            case Case.Metrics:
                return new() { Metrics = CollectMetrics() };
            case Case.Report when _router is not null:
                return new() { Report = new(_router.Router.TakeReport()) { Problems = { new[] { _routerProblem }.OfType<string>() } } };
            case Case.LogQuery when _router is not null:
                return new() { LogResult = _router.Router.Find(request.LogQuery) };
            case Case.DrainTaskId when _router is not null:
                await _router.Router.UntilDrainedAsync(request.DrainTaskId, ct);
                return new();
            default:
                throw new IOException($"it does not serve {request.KindCase}");
        }
    }

    /// <summary>Closes the listeners, and waits until the open connections have ended.</summary>
    public Task DrainAsync(CancellationToken ct)
    {
        _listeners.Dispose();
        return Task.WhenAll(_dns.DrainAsync(ct), _relay.DrainAsync(ct), _router?.Router.DrainAsync(ct) ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        _listeners.Dispose();
        await _relay.DisposeAsync();
        await (_router?.DisposeAsync() ?? default);
        await _dns.DisposeAsync();
        _metrics.Dispose();
        _meter.Dispose();
    }

    private Socket Keep(string name, SafeFileHandle listener)
    {
        _listeners.Files[name] = Descriptors.Duplicate(listener);
        return Descriptors.ToSocket(listener);
    }

    private void ApplyToDns(TrafficItem item)
    {
        switch (item)
        {
            case { Kind: Kind.Name, Entry: { } entry }:
                _dns.Put(entry);
                break;
            case { Kind: Kind.Name }:
                _dns.Remove(new() { Key = item.Key });
                break;
            case { Kind: Kind.DnsClient, HasTask: true }:
                _dns.PutClient(SwarmTask.Parser.ParseFrom(item.Task));
                break;
            case { Kind: Kind.DnsClient }:
                _dns.RemoveClient(item.Key);
                break;
        }
    }

    private TrafficMetrics CollectMetrics()
    {
        DnsStatistics dns = _dns.Statistics;
        return new()
        {
            Metrics = { _metrics.Collect() },
            DnsQueries =
            {
                ["local"] = dns.Local, ["forwarded"] = dns.Forwarded, ["refused"] = dns.Refused,
                ["malformed"] = dns.Malformed, ["dropped"] = dns.Dropped, ["failed"] = dns.Failed,
            },
        };
    }
}
