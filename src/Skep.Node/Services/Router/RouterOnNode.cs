using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Skep.Node.Metrics;
using Skep.Node.Traffic;

namespace Skep.Node.Services.Router;

/// <summary>The daemon's side of the HTTP router that <c>--router-http</c> and <c>--router-https</c> enable.</summary>
internal sealed class RouterOnNode : INodeService
{
    /// <summary>In the state directory.</summary>
    public const string CertificatesFileName = "router-certificates";

    private readonly Meter _meter = new(NodeMetrics.MeterName);
    private readonly CancellationTokenSource _stopping = new();
    private readonly ILogger _logger;
    private readonly string _flags;
    private readonly SavedCertificates _certificates;
    private readonly RouterFeed _feed;
    private readonly RouterSession _session;
    private Task[] _running = [];

    public RouterOnNode(NodeContext node)
    {
        TrafficProcess process = node.Traffic!;
        _logger = node.Logger<RouterOnNode>();
        _flags = RouterFlags.Describe(node.Options.ServiceFlags);
        var file = new CertificateFile(Path.Combine(node.State.Root, CertificatesFileName), node.Identity.Current.NodeId);
        _certificates = new SavedCertificates(file, () => node.Keys.KeyEncryptionKey.Key, node.Time, _logger);
        _feed = new RouterFeed(process, _certificates);
        _session = new RouterSession(
            new RouterCalls(process, node.Time), _feed, node.Agent!.Sessions, () =>
                _certificates.Problems, node.Time, new Random(), _logger);
        _meter.CreateObservableGauge(
            "skep.router.connected", () => _session.IsConnected ? 1 : 0, description: "1 if the router gets updates from the leader");
        _meter.CreateObservableGauge(
            "skep.router.certificate_file_failing",
            () => _certificates.Problems.Any() ? 1 : 0,
            description: "1 if the router cannot read or write its saved certificates");
    }

    public Task Failure { get; private set; } = Task.CompletedTask;

    public Task StartAsync(ConnectManager connect, CancellationToken ct)
    {
        _feed.Load();
        RouterLog.Listening(_logger, _flags);
        CancellationToken stopping = _stopping.Token;
        _running =
        [
            Task.Run(() => _session.RunAsync(stopping), CancellationToken.None),
            Task.Run(() => _certificates.RunAsync(stopping), CancellationToken.None),
        ];
        Failure = Failures.First(_running);
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();

        // Failure has reported their errors.
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _meter.Dispose();
        _stopping.Dispose();
    }
}
