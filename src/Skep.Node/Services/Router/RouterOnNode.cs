using System.CommandLine;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Agent;
using Skep.Node.Addresses;
using Skep.Node.Metrics;
using Skep.Router;

namespace Skep.Node.Services.Router;

/// <summary>The HTTP router that <c>--router-http</c> and <c>--router-https</c> enable, on a manager or a worker.</summary>
internal sealed class RouterOnNode : INodeService
{
    /// <summary>In the state directory.</summary>
    public const string CertificatesFileName = "router-certificates";

    private readonly Meter _meter = new(NodeMetrics.MeterName);
    private readonly CancellationTokenSource _stopping = new();
    private readonly ILogger _logger;
    private readonly string _flags;
    private readonly HttpRouter _router;
    private readonly SavedCertificates _certificates;
    private readonly RouterFeed _feed;
    private readonly RouterSession _session;
    private Task[] _running = [];

    public RouterOnNode(NodeContext node)
    {
        ParseResult flags = node.Options.ServiceFlags;
        NodeAgent agent = node.Agent!;
        (IPEndPoint? http, IPEndPoint? https) = RouterFlags.Listen(flags);
        _logger = node.Logger<RouterOnNode>();
        _flags = string.Join(" and ", RouterFlags.Service.Ports(flags).Select(static port => $"{port.Flag} {port.Address}"));

        // Before the router derives its limits from it.
        if (OpenFileLimit.Raise() is < OpenFileLimit.Recommended and var limit)
        {
            RouterLog.FewFiles(_logger, limit, OpenFileLimit.Recommended);
        }
        _router = new HttpRouter(
            new RouterOptions
            {
                Http = http,
                Https = https,
                TrustedProxies = RouterFlags.TrustedProxies(flags),
                AcceptsProxyProtocol = flags.GetValue(RouterFlags.ProxyProtocol),
                HealthPath = flags.GetValue(RouterFlags.HealthPath),
                AccessLog = flags.GetValue(RouterFlags.AccessLog),
                IsInternal = IsOnContainerNetwork,
                Connect = agent.Network.ConnectAsync,
                Time = node.Time,
                Meter = _meter,
            },
            node.Logs);
        var file = new CertificateFile(Path.Combine(node.State.Root, CertificatesFileName), node.Identity.Current.NodeId);
        _certificates = new SavedCertificates(file, () => node.Keys.KeyEncryptionKey.Key, node.Time, _logger);
        _feed = new RouterFeed(_router, _certificates, agent.Network.WatchRoutes);
        _session = new RouterSession(_router, _feed, agent.Sessions, () => _certificates.Problems, node.Time, new Random(), _logger);
        _meter.CreateObservableGauge(
            "skep.router.connected", () => _session.IsConnected ? 1 : 0, description: "1 if the router gets updates from the leader");
        _meter.CreateObservableGauge(
            "skep.router.certificate_file_failing",
            () => _certificates.Problems.Any() ? 1 : 0,
            description: "1 if the router cannot read or write its saved certificates");
    }

    public Task Failure { get; private set; } = Task.CompletedTask;

    public async Task StartAsync(ConnectManager connect, CancellationToken ct)
    {
        // Before the ports open, so that no client gets a 404 or a failed handshake for a site that exists.
        _feed.Load();
        try
        {
            await _router.StartAsync(ct);
        }
        catch (IOException e)
        {
            string advice = e.GetBaseException() is SocketException { SocketErrorCode: SocketError.AccessDenied }
                ? "run swarmd as root, or choose ports above 1023"
                : "choose another address, or stop the process that uses it";
            throw new NodeStartException($"{_flags}: {e.Message.TrimEnd('.')}; {advice}", e);
        }
        RouterLog.Listening(_logger, _flags);
        CancellationToken stopping = _stopping.Token;
        _running =
        [
            Task.Run(() => _session.RunAsync(stopping), CancellationToken.None),
            Task.Run(() => _certificates.RunAsync(stopping), CancellationToken.None),
        ];
        Failure = Failures.First(_running);
    }

    public async ValueTask DisposeAsync()
    {
        // The router lets its requests finish. Its stream stays open meanwhile, so that their tasks are not stopped.
        await _router.DisposeAsync();
        await _stopping.CancelAsync();

        // Failure has reported their errors.
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _feed.Dispose();
        _meter.Dispose();
        _stopping.Dispose();
    }

    // The machine reaches the containers on all its bridges, and a container only those on its own.
    private static bool IsOnContainerNetwork(IPAddress address) => MachineInterfaces.List()
        .Where(static link => LinkNames.IsForContainers(link.Name) || LinkNames.IsSkeps(link.Name))
        .SelectMany(static link => link.GetIPProperties().UnicastAddresses)
        .Any(own => new IPNetwork(own.Address, own.PrefixLength).Contains(address));
}
