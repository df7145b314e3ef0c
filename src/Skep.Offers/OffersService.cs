using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Manager.Scheduling;
using Skep.Mesos;
using Skep.Offers.Core;
using Skep.Offers.Http;
using Skep.Store;

namespace Skep.Offers;

/// <summary>Offers on one manager: the loops that run while it leads, and its port for frameworks.</summary>
public sealed class OffersService : IAsyncDisposable
{
    /// <summary>This many characters of the cluster's id prefix the id of each of its masters, and so of its frameworks.</summary>
    internal const int ClusterPrefixLength = 8;

    private readonly OffersLoop _loop;
    private readonly OffersServer? _server;
    private readonly Meter _meter = new("Skep");

    /// <summary>Starts nothing yet.</summary>
    public OffersService(ClusterStore store, SharedFleet fleet, OffersOptions options, TimeProvider time, ILoggerFactory logs)
    {
        ILogger logger = logs.CreateLogger<OffersService>();
        var logins = new Logins(options, time, logger);
        _loop = new(
            store,
            fleet,
            () => new(NewMaster(options), options.Listen is not null, options.AllowsRoot, options.RequiresLogin),
            time,
            logger);
        Frameworks = new FrameworksService(_loop);
        Loops = options is { Listen: not null, Coordination: { } coordination }
            ? [_loop, new MasterZnode(coordination, () => _loop.Books?.Options.Info, time, logger)]
            : [_loop];
        _server = options.Listen is null ? null : new OffersServer(options, new MasterSite(_loop, options, logins, time), logs);
        _meter.CreateObservableGauge("skep.offers.open", () => _loop.Books?.Allocator.OfferCount ?? 0, description: "Outstanding offers");
        _meter.CreateObservableCounter(
            "skep.offers.launched_tasks", () => _loop.Books?.LaunchedTasks ?? 0, description: "Tasks launched at this leader");
        _meter.CreateObservableCounter(
            "skep.offers.loopback_refusals", () => logins.RefusedOnLoopback, description: "Requests on the loopback that lacked a login");
    }

    /// <summary>The loops to run while this manager leads.</summary>
    public IReadOnlyList<ManagerLoop> Loops { get; }

    /// <summary>The calls of <c>swarmctl framework</c>.</summary>
    public FrameworksService Frameworks { get; }

    /// <summary>Opens the port, if there is one.</summary>
    /// <exception cref="IOException">The address cannot be listened on.</exception>
    public Task StartAsync() => _server?.StartAsync() ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        // In this order, the master never mistakes the closing of the port for frameworks that have left.
        await Task.WhenAll(Loops.Select(static loop => loop.DisposeAsync().AsTask()));
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }
        _meter.Dispose();
    }

    private static MasterInfo NewMaster(OffersOptions options)
    {
        int port = options.Listen?.Port ?? 0;
        return new()
        {
            Id = $"{options.ClusterId[..ClusterPrefixLength]}-{Ids.New()[..ClusterPrefixLength]}",
            Ip = IPAddress.TryParse(options.Host, out IPAddress? ip) && ip.AddressFamily == AddressFamily.InterNetwork
                ? BitConverter.ToUInt32(ip.GetAddressBytes())
                : 0,
            Port = (uint)port,
            Pid = $"master@{options.Host}:{port}",
            Hostname = options.Host,
            Version = Messages.MesosVersion,
            Address = new() { Hostname = options.Host, Ip = options.Host, Port = port },
        };
    }
}
