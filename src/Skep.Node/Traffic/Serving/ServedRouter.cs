using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;
using Skep.Networking;
using Skep.Node.Addresses;
using Skep.Router;
using Skep.V1;
using Kind = Skep.V1.TrafficItem.Types.Kind;

namespace Skep.Node.Traffic.Serving;

/// <summary>The router in the traffic process, with the listeners and the access log that the daemon has opened.</summary>
internal sealed class ServedRouter : IAsyncDisposable
{
    private static readonly TimeSpan FirstAccessLogTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly RouteConnector _connector;
    private readonly TaskCompletionSource _hasAccessLog = new();
    private SafeFileHandle? _accessLog;
    private string _accessLogError = "swarmd has not opened it yet";
    private Socket? _http, _https;

    public ServedRouter(
        TrafficSettings.Types.Router settings, Func<Action, Task> withCapability, Meter meter, TimeProvider time, ILoggerFactory logs)
    {
        // Before the router derives its limits from it.
        if (OpenFileLimit.Raise() is < OpenFileLimit.Recommended and var limit)
        {
            TrafficLog.FewFiles(logs.CreateLogger<ServedRouter>(), limit, OpenFileLimit.Recommended);
        }
        static string? OrNull(string text) => text.Length > 0 ? text : null;
        IPEndPoint? http = OrNull(settings.Http) is null ? null : IPEndPoint.Parse(settings.Http);
        _connector = new RouteConnector(withCapability, time);
        Router = new HttpRouter(
            new RouterOptions
            {
                Http = http,
                Https = OrNull(settings.Https) is null ? null : IPEndPoint.Parse(settings.Https),
                Listen = address => address.Equals(http) ? _http! : _https!,
                TrustedProxies = [.. settings.TrustedProxies.Select(IPNetwork.Parse)],
                AcceptsProxyProtocol = settings.AcceptsProxyProtocol,
                HealthPath = OrNull(settings.HealthPath),
                AccessLog = OrNull(settings.AccessLog),
                OpenAccessLog = _ => OpenAccessLog(),
                IsInternal = IsOnContainerNetwork,
                Connect = _connector.ConnectAsync,
                Time = time,
                Meter = meter,
            },
            logs);
    }

    public HttpRouter Router { get; }

    public Task StartAsync(Socket? http, Socket? https)
    {
        (_http, _https) = (http, https);
        return Router.StartAsync(CancellationToken.None);
    }

    public void Apply(TrafficUpdate update, List<TrafficItem> changes, SafeFileHandle? accessLog)
    {
        if (accessLog is not null || update.AccessLogError.Length > 0)
        {
            SetAccessLog(accessLog, update.AccessLogError);
        }
        _connector.Paths = update.Paths ?? _connector.Paths;
        List<TrafficItem> sites = changes.FindAll(static item => item.Kind == Kind.Certificate);
        if (sites.Count > 0)
        {
            Router.SetCertificates([.. sites.Select(static item => item.Certificate).OfType<SiteCertificate>()], RemovedKeys(sites));
        }
        List<TrafficItem> routes = changes.FindAll(static item => item.Kind == Kind.Route);
        if (routes.Count > 0)
        {
            Router.Apply([.. routes.Select(static item => item.Entry).OfType<EndpointEntry>()], RemovedKeys(routes));
        }
        if (update.Challenges is { } challenges)
        {
            Router.SetChallenges(challenges.Challenges);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Router.DisposeAsync();
        SetAccessLog(null, "the router has stopped");
    }

    private static string[] RemovedKeys(List<TrafficItem> changes) =>
        [.. changes.Where(static item => item.ValueCase == TrafficItem.ValueOneofCase.None).Select(static item => item.Key)];

    // The machine reaches the containers on all its bridges, and a container only those on its own.
    private static bool IsOnContainerNetwork(IPAddress address) => MachineInterfaces.List()
        .Where(static link => LinkNames.IsForContainers(link.Name) || LinkNames.IsSkeps(link.Name))
        .SelectMany(static link => link.GetIPProperties().UnicastAddresses)
        .Any(own => new IPNetwork(own.Address, own.PrefixLength).Contains(address));

    private void SetAccessLog(SafeFileHandle? file, string error)
    {
        lock (_gate)
        {
            _accessLog?.Dispose();
            (_accessLog, _accessLogError) = (file, error);
        }
        _hasAccessLog.TrySetResult();
    }

    private SafeFileHandle OpenAccessLog()
    {
        // The log's writer tries the file as soon as it starts.
        _hasAccessLog.Task.Wait(FirstAccessLogTimeout);
        lock (_gate)
        {
            return Descriptors.Duplicate(_accessLog ?? throw new IOException(_accessLogError));
        }
    }
}
