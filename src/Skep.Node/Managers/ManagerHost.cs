using System.Diagnostics.Metrics;
using System.Net;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Authorization;
using Skep.Identity.Files;
using Skep.Identity.Tls;
using Skep.Manager;
using Skep.Manager.Certificates;
using Skep.Node.Addresses;
using Skep.Node.Forwarding;
using Skep.Node.Gossip;
using Skep.Node.Http2Authority;
using Skep.Node.Listeners;
using Skep.Node.Metrics;
using Skep.Node.Packages;
using Skep.Node.Proxy;
using Skep.Node.Recovery;
using Skep.Node.Relay;
using Skep.Node.Services;
using Skep.Node.StateFiles;
using Skep.Specs.Labels;
using Skep.Store.Durability;
using Skep.Store.Members;

namespace Skep.Node.Managers;

/// <summary>This node's manager: its Raft member, its listeners, and the loops that run while it is the leader.</summary>
internal sealed partial class ManagerHost : IAsyncDisposable
{
    private readonly NodeContext _node;
    private readonly ManagerLog _log;
    private readonly ManagerServices _services;
    private readonly MemberAddressFile _addresses;
    private readonly OwnAddress _own;
    private readonly IPEndPoint _remote;
    private readonly ManagerParts _parts;
    private readonly LeaderWatch _watch;
    private readonly Leadership _leadership;
    private readonly GossipRelay _gossip;
    private readonly SessionProxy _proxy;
    private readonly LeaderMethods _leaderMethods;
    private readonly UplinkLoop _uplinkLoop;
    private readonly CancellationTokenSource _closing = new();
    private readonly ActiveStreams _streams = new();
    private readonly CancellationTokenSource _stopping = new();
    private ManagerServer? _server;
    private IDisposable[] _meters = [];
    private Task _background = Task.CompletedTask;

    private ManagerHost(
        NodeContext node, ManagerLog log, ManagerServices services, MemberAddressFile addresses, OwnAddress own, IPEndPoint remote)
    {
        (_node, _log, _services, _addresses, _own, _remote) = (node, log, services, addresses, own, remote);
        var uplink = new CurrentUplink();
        _proxy = new SessionProxy(uplink, Store.Members.TryCatchUpAsync, node.Time);
        var transport = new ManagerTransport(
            _streams,
            ReachAsync,
            context => node.Options.AdvertisedRemoteApi ?? (context.Caller().ForwardedBy is null ? LocalAddressOf(context) : own.Current),
            static context => new DuplexPipe(context.GetHttpContext().Request.BodyReader, context.GetHttpContext().Response.BodyWriter))
        {
            Sessions = _proxy.HoldAsync,
        };
        var hostParts = new ManagerHostParts
        {
            Transport = transport,
            Keys = node.Keys,
            ImageDirectory = FormerManagerBlobs.DirectoryIn(node.State),
            IncidentFile = Path.Combine(node.State.Root, "incidents"),
            UsageFile = Path.Combine(node.State.Root, "usage-history"),
            Diagnose = node.Diagnose,
            Groups = log.Groups,
            Fleet = services.Fleet,
            LeaderLoops = services.LeaderLoops,
            Streams = services.Streams,
            Records = services.Records,
            ConsoleUrl = services.ConsoleUrl,
        };
        _parts = new ManagerParts(Store, node.Identity, hostParts, node.Time, node.Logs);
        _parts.Quorum.Managers.ServicesBackup = services.BackUpAsync;
        _leaderMethods = new LeaderMethods(_parts.Nodes, node.Logger<LeaderMethods>());
        ILogger<UplinkLoop> uplinkLog = node.Logger<UplinkLoop>();
        _uplinkLoop = new UplinkLoop(
            uplink, Store.Members, node.Identity, _parts.Nodes.Dispatcher, _leaderMethods.InvokeAsync, node.Time, uplinkLog);
        _watch = new LeaderWatch(() => Store.Members.View, Store.Members.IsConnected, NameOf, node.Time);
        _parts.Quorum.Managers.Removal = () => _watch.Removal;
        _leadership = new Leadership(Store.Members, _parts, _watch, CompleteBootstrapAsync, node.Time, node.Logger<Leadership>());
        _gossip = new GossipRelay(Store.Store, new IPEndPoint(remote.Address, GossipRelay.Port), node.Time, node.Logger<GossipRelay>());
    }

    /// <summary>The address at which local clients reach the manager's remote API.</summary>
    public string AddressFromHere => ListenAddress.FromHere(_remote);

    /// <summary>Faults if the Raft log or a service fails; the process must then stop.</summary>
    public Task Failure { get; private set; } = Task.CompletedTask;

    public DurableStore Store => _log.Store;

    /// <exception cref="NodeStartException">The Raft log cannot be opened, or an address cannot be bound.</exception>
    public static async Task<ManagerHost> StartAsync(NodeContext node, CancellationToken ct)
    {
        IPEndPoint remote = ListenAddress.Parse(node.Options.RemoteApi, "--listen-remote-api");
        var addresses = new MemberAddressFile(node.State, node.Logger<MemberAddressFile>());
        var own = new OwnAddress(
            node.Options.AdvertisedRemoteApi is { } named ? () => named : LocalAddress.Follow(remote), node.Logger<OwnAddress>());
        (ManagerLog log, ManagerServices services) = await ManagerLog.OpenAsync(node, own.Current, addresses, ct);
        try
        {
            var host = new ManagerHost(node, log, services, addresses, own, remote);
            _ = host.RenewExpiredCertificate();
            await services.StartAsync(ct);
            host._server = await host.ListenAsync();
            host.StartLoops();
            return host;
        }
        catch
        {
            await services.DisposeAsync();
            await log.DisposeAsync();
            throw;
        }
    }

    /// <summary>Signs a new certificate for this manager if its own has expired, and returns whether it did.</summary>
    public bool RenewExpiredCertificate()
    {
        DateTime expiry = _node.Identity.Current.Certificate.NotAfter.ToUniversalTime();
        bool isRenewed = OwnCertificate.RenewIfExpired(_log.FindStoredCluster, _node.Keys, _node.Identity, _node.Time);
        if (isRenewed)
        {
            ILogger logger = _node.Logger<ManagerHost>();
            LogRenewed(logger, expiry);
        }
        return isRenewed;
    }

    public async ValueTask DisposeAsync()
    {
        // Transfer leadership first, so that the others need no election. Then stop the callers, the loops, and the log.
        await _stopping.CancelAsync();
        _own.Dispose();
        await _background.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await new LeadershipTransferAtStop(Store.Members, _log.Groups, _node.Logger<LeadershipTransferAtStop>()).RunAsync();
        Array.ForEach(_meters, static meter => meter.Dispose());
        await _services.DisposeAsync();
        await _closing.CancelAsync();
        await _uplinkLoop.DisposeAsync();
        _log.Host.Leave();
        await _server!.DisposeAsync();
        await _gossip.DisposeAsync();
        await _leadership.DisposeAsync();
        await _parts.DisposeAsync();
        await _log.DisposeAsync();
        await _addresses.Saved;
        _stopping.Dispose();
        _closing.Dispose();
    }

    // The relay then tries the next manager. A connection that is accepted now would be closed in a moment.
    private Task ServeRelayAsync(BuiltInService service, Stream relay, IPEndPoint client, CancellationToken ct) =>
        _stopping.IsCancellationRequested
            ? RelayProtocol.RefuseAsync(relay, "it is stopping", ct)
            : _services.ServeRelayAsync(service, relay, client, ct);

    private Task<ManagerServer> ListenAsync()
    {
        var admission = new CallAdmission(_node.Identity, Membership, _streams, _parts.Nodes.Dispatcher.Hear);
        var packages = new PackageStore(Path.Combine(_node.State.Root, "packages"), AppContext.BaseDirectory);
        return ManagerServer.StartAsync(
            _node.Options,
            _remote,
            new ServerTls(_node.Identity),
            new ConsensusConnection(_log.Host.ServeAsync, Membership, _streams),
            new RelayConnection(
                ServeRelayAsync,
                _node.TaskSockets is { } sockets ? sockets.ServeRelayAsync : null,
                new ServerTls(_node.Identity),
                Store.Store,
                Membership,
                _streams),
            new PackageDownloads(packages, _node.Time),
            forwarder => new LeaderForwarder(Store, _node.Identity, _watch, forwarder, admission, () => _own.Current, _node.Time)
            {
                Proxy = new(_proxy, _closing.Token),
            },
            grpc =>
            {
                grpc.Add(_parts.GrpcServices);
                grpc.Add(new PackagesService(packages));
                grpc.Add(new AgentProxyService(
                    _leaderMethods.InvokeAsync,
                    _parts.Nodes.Dispatcher.UntilRunningAsync,
                    Membership,
                    () => Store.Members.View.AppliedIndex,
                    _node.Time));
                _services.AddGrpcServices(grpc);
            },
            _node.Logs,
            _node.Time);
    }

    private void StartLoops()
    {
        Meter meter = NodeMetrics.OfManager(Store);
        DispatcherMetrics.AddTo(meter, _parts.Nodes.Dispatcher, _proxy);
        ImageMetrics.AddTo(meter, _parts.Storage.Images, () => Store.Members.View.IsLeading);
        EndpointMetrics.AddTo(meter, _parts.Traffic.EndpointTable);
        RouterHubMetrics.AddTo(meter, _parts.Traffic.Routers);
        meter.CreateObservableGauge(
            "skep.routes.unserved",
            () => Store.Members.View.IsLeading ? _parts.Traffic.Routes.UnservedCount : 0,
            description: "HTTP routes that are not served because of their labels, a conflict or the lack of a router");
        SiteCertificateMetrics.AddTo(meter, _parts.Traffic.Certificates.Counts);
        _meters =
        [
            meter,
            UsageMetrics.Start(_parts.Nodes.Usage.Rows, TimeProvider.System),
            ServiceMetrics.Start(() => Store.Members.View.IsLeading ? _parts.Status.Lists.ServiceCounts() : [], TimeProvider.System),
            SiteCertificateMetrics.Start(
                () => Store.Members.View.IsLeading ? [.. _parts.Traffic.Certificates.Statuses().Values] : [], TimeProvider.System),
            IncidentMetrics.Start(_parts, () => Store.Members.View.IsLeading),
            StackMetrics.Start(() => Store.Members.View.IsLeading ? _parts.Deployments.Stacks.DeploymentStates() : [], TimeProvider.System),
        ];
        _parts.Start();
        _gossip.Start();
        _uplinkLoop.Start();
        _leadership.Start();
        _own.Follow(Store.Members.Move);
        int attempt = 0;
        string PickManager() => GroupJoining.Pick(OtherManagers(), AddressFromHere, Store.Members.View.LeaderId != 0, attempt++);
        var joining = new GroupJoining(Store.Members, _node.Identity, _own, PickManager, _watch, _node.Time, _node.Logger<GroupJoining>());
        var keyChange = new DataKeyChange(_node.Keys, _log.Host.RotateDataKeyAsync, _node.Time, _node.Logger<DataKeyChange>());
        _background = Task.WhenAll(Task.Run(() => joining.RunAsync(_stopping.Token)), Task.Run(() => keyChange.RunAsync(_stopping.Token)));
        Failure = Failures.First([Store.Completion, _leadership.Completion, .. _services.Failures]);
    }

    private async Task CompleteBootstrapAsync(CancellationToken ct)
    {
        var settings = new BootstrapSettings
        {
            UnlockKey = _node.Options.Autolock ? Skep.Identity.Tokens.UnlockKey.Generate() : null,
            AddressPools = AddressPoolFlags.Read(_node.Options),
        };
        NodeIdentity own = _node.Identity.Current;
        await ClusterBootstrap.CompleteAsync(Store.Store, _node.State, own, settings, ct);
        await new ForcedCluster(_node.State, _node.Time, _node.Logger<ForcedCluster>()).CompleteAsync(Store, own.NodeId, ct);
    }

    private ClusterMembership Membership() => (Store.Store.Membership.Cluster is { } cluster
        ? ClusterMembership.Of(cluster)
        : new ClusterMembership(_node.Identity.Current.ClusterId, static _ => false)) with
    {
        IsFormerManager = id => Store.Store.Membership.IsFormerManager(id, Store.Members.View.IsLeading),
    };

    private string LocalAddressOf(ServerCallContext context) =>
        (context is ProxiedCallContext proxied ? proxied.Call.LocalAddress : LocalAddress.Of(context.GetHttpContext().Connection))
        ?? AddressFromHere;

    private async Task ReachAsync(ulong member, string address, CancellationToken ct) =>
        await (await ManagerLog.DialAsync(_node.Identity, Store.MemberId, member, address, ct)).DisposeAsync();

    // The agent learns of a new manager later than the Raft log does.
    private List<string> OtherManagers()
    {
        MembersView view = Store.Members.View;
        string[] addresses =
        [
            .. KnownManagers.Load(_node.State).Where(m => m.NodeId != _node.Identity.Current.NodeId).Select(static m => m.Address),
            .. _node.Options.JoinAddress is { } join ? (ReadOnlySpan<string>)[join] : [],
            .. view.Members.Where(m => m.Id != view.SelfId).Select(static m => m.Address),
        ];
        return [.. addresses.Distinct()];
    }

    private string NameOf(ulong member) => Store.Store.Read(view =>
        view.List<Docker.Swarmkit.V1.Node>().FirstOrDefault(n => MemberIds.IsOf(member, n.Id)) is { } node
            ? node.Description?.Hostname is { Length: > 0 } name ? name : node.Id
            : member.ToString("x", System.Globalization.CultureInfo.InvariantCulture));

    [LoggerMessage(
        EventId = 2271, Level = LogLevel.Warning, Message = "This manager's certificate expired at {Expiry:u} and has been renewed")]
    private static partial void LogRenewed(ILogger logger, DateTimeOffset expiry);
}
