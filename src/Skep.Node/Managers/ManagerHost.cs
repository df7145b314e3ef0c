using System.Diagnostics.Metrics;
using System.Net;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Authorization;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Identity.Tls;
using Skep.Manager;
using Skep.Manager.Certificates;
using Skep.Manager.Control;
using Skep.Manager.Membership;
using Skep.Node.Addresses;
using Skep.Node.Forwarding;
using Skep.Node.Gossip;
using Skep.Node.Http2Authority;
using Skep.Node.Listeners;
using Skep.Node.Metrics;
using Skep.Node.Packages;
using Skep.Node.Recovery;
using Skep.Node.Services;
using Skep.Node.StateFiles;
using Skep.Store.Durability;
using Skep.Store.Members;

namespace Skep.Node.Managers;

/// <summary>The manager of this node: its part in the group taken up, its listeners open, its loops running while it leads.</summary>
internal sealed partial class ManagerHost : IAsyncDisposable
{
    private readonly ManagerLog _log;
    private readonly ManagerServices _services;
    private readonly ManagerParts _parts;
    private readonly Leadership _leadership;
    private readonly ManagerServer _server;
    private readonly LeadershipTransferAtStop _transfer;
    private readonly GossipRelay _gossip;
    private readonly MemberAddressFile _addresses;
    private readonly OwnAddress _own;
    private readonly Meter _meter;
    private readonly RenewedMeter _usageMetrics;
    private readonly RenewedMeter _serviceMetrics;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _joining;
    private readonly Task _changingKeys;

    private ManagerHost(
        ManagerLog log,
        ManagerServices services,
        ManagerParts parts,
        Leadership leadership,
        ManagerServer server,
        GroupJoining joining,
        DataKeyChange keyChange,
        LeadershipTransferAtStop transfer, GossipRelay gossip, MemberAddressFile addresses, OwnAddress own, string addressFromHere)
    {
        (_log, _services, _parts, _leadership, _server, _transfer, _gossip, _addresses, _own) =
            (log, services, parts, leadership, server, transfer, gossip, addresses, own);
        _meter = NodeMetrics.OfManager(log.Store);
        DispatcherMetrics.AddTo(_meter, parts.Nodes);
        _usageMetrics = UsageMetrics.Start(parts.Usage.Rows, TimeProvider.System);
        _serviceMetrics = ServiceMetrics.Start(
            () => log.Store.Members.View.IsLeading ? parts.Lists.ServiceCounts() : [], TimeProvider.System);
        AddressFromHere = addressFromHere;
        parts.Start();
        gossip.Start();
        leadership.Start();
        own.Follow(log.Store.Members.Move);
        _joining = Task.Run(() => joining.RunAsync(_stopping.Token));
        _changingKeys = Task.Run(() => keyChange.RunAsync(_stopping.Token));
        Failure = FirstFailure([log.Store.Completion, leadership.Completion, .. services.Failures]);
    }

    /// <summary>Where this machine reaches the manager's remote port.</summary>
    public string AddressFromHere { get; }

    /// <summary>Signs a new certificate for this manager if its own has expired, and returns whether it did.</summary>
    public required Func<bool> RenewExpiredCertificate { get; init; }

    /// <summary>Fails when the log does; the process must stop then.</summary>
    public Task Failure { get; }

    /// <exception cref="NodeStartException">The log or an address is in the way.</exception>
    public static async Task<ManagerHost> StartAsync(
        NodeOptions options,
        StateDirectory state,
        NodeKeyFile keys,
        NodeIdentitySource identity,
        ILoggerFactory logs,
        TimeProvider time,
        CancellationToken ct)
    {
        IPEndPoint remote = ListenAddress.Parse(options.RemoteApi, "--listen-remote-api");
        string fromHere = ListenAddress.FromHere(remote);
        string nodeId = identity.Current.NodeId;
        var addresses = new MemberAddressFile(state, logs.CreateLogger<MemberAddressFile>());
        var own = new OwnAddress(
            options.AdvertisedRemoteApi is { } named ? () => named : LocalAddress.Follow(remote), logs.CreateLogger<OwnAddress>());
        (ManagerLog log, ManagerServices services) = await ManagerLog.OpenAsync(
            options, state, keys, identity, own.Current, addresses, logs, time, ct);
        DurableStore store = log.Store;
        try
        {
            _ = RenewExpired(log, keys, identity, time, logs);
            await services.StartAsync(ct);
            var streams = new ActiveStreams();
            var parts = new ManagerParts(
                store.Store,
                identity,
                keys,
                streams,
                store.Members,
                log.Groups,
                services.Fleet,
                services.LeaderLoops,
                (member, address, token) => ReachAsync(identity, store.MemberId, member, address, token),
                new ManagerAddresses(
                    () => own.Current,
                    context => options.AdvertisedRemoteApi
                        ?? (context.Caller().ForwardedBy is null ? LocalAddress.Of(context, fromHere) : own.Current)),
                static context => new DuplexPipe(context.GetHttpContext().Request.BodyReader, context.GetHttpContext().Response.BodyWriter),
                time,
                new Random(),
                logs);
            parts.Managers.ServicesBackup = services.BackUpAsync;
            ClusterMembership Cluster() => (store.Store.Membership.Cluster is { } cluster
                ? ClusterMembership.Of(cluster)
                : new ClusterMembership(identity.Current.ClusterId, static _ => false)) with
            {
                IsFormerManager = id => store.Store.Membership.RoleOf(id) == NodeRole.Worker,
            };
            var admission = new CallAdmission(identity, Cluster, streams, parts.Nodes.Hear);
            var watch = new LeaderWatch(() => store.Members.View, store.Members.IsConnected, member => NameOf(store, member), time);
            var packages = new PackageStore(Path.Combine(state.Root, "packages"), AppContext.BaseDirectory);
            ManagerServer server = await ManagerServer.StartAsync(
                options,
                remote,
                new ServerTls(identity),
                new ConsensusConnection(log.Host.ServeAsync, Cluster, streams),
                new PackageDownloads(packages, time),
                forwarder => new LeaderForwarder(store, identity, watch, forwarder, admission, () => own.Current, time),
                added =>
                {
                    Add(added, parts);
                    added.AddSingleton(new PackagesService(packages));
                    services.AddRouteServices(added);
                },
                routes =>
                {
                    Map(routes);
                    services.MapRoutes(routes);
                },
                logs,
                time);
            var leadership = new Leadership(
                store.Members,
                parts,
                watch,
                async token =>
                {
                    await ClusterBootstrap.CompleteAsync(store.Store, state, identity.Current, Settings(options), token);
                    await new ForcedCluster(state, logs.CreateLogger<ForcedCluster>()).CompleteAsync(store, nodeId, time, token);
                },
                time,
                logs.CreateLogger<Leadership>());
            int asked = 0;
            string PickManager() =>
                GroupJoining.Pick(OtherManagers(state, options, nodeId), fromHere, store.Members.View.LeaderId != 0, asked++);
            var joining = new GroupJoining(
                store.Members, identity, own, PickManager, watch.WhyNoLeader, time, logs.CreateLogger<GroupJoining>());
            var keyChange = new DataKeyChange(keys, log.Host.RotateDataKeyAsync, time, logs.CreateLogger<DataKeyChange>());
            var transfer = new LeadershipTransferAtStop(store.Members, log.Groups, logs.CreateLogger<LeadershipTransferAtStop>());
            var gossip = new GossipRelay(
                store.Store, new IPEndPoint(remote.Address, GossipRelay.Port), time, logs.CreateLogger<GossipRelay>());
            return new ManagerHost(
                log, services, parts, leadership, server, joining, keyChange, transfer, gossip, addresses, own, fromHere)
            {
                RenewExpiredCertificate = () => RenewExpired(log, keys, identity, time, logs),
            };
        }
        catch
        {
            await services.DisposeAsync();
            await log.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // The leaderships go first, so that the others need not wait for an election. Then end the callers, the loops, and the log.
        await _stopping.CancelAsync();
        _own.Dispose();
        await _joining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _changingKeys.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _transfer.RunAsync();
        _meter.Dispose();
        _usageMetrics.Dispose();
        _serviceMetrics.Dispose();
        await _services.DisposeAsync();
        _log.Host.Leave();
        await _server.DisposeAsync();
        await _gossip.DisposeAsync();
        await _leadership.DisposeAsync();
        await _parts.DisposeAsync();
        await _log.DisposeAsync();
        await _addresses.Saved;
        _stopping.Dispose();
    }

    // One that ends otherwise must not hide another's failure.
    private static Task FirstFailure(IEnumerable<Task> parts)
    {
        var failure = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (Task part in parts)
        {
            _ = part.ContinueWith(
                ended => failure.TrySetException(ended.Exception!.InnerExceptions),
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }
        return failure.Task;
    }

    private static bool RenewExpired(ManagerLog log, NodeKeyFile keys, NodeIdentitySource identity, TimeProvider time, ILoggerFactory logs)
    {
        DateTime expiry = identity.Current.Certificate.NotAfter.ToUniversalTime();
        bool isRenewed = OwnCertificate.RenewIfExpired(log.FindStoredCluster, keys, identity, time);
        if (isRenewed)
        {
            ILogger logger = logs.CreateLogger<ManagerHost>();
            LogRenewed(logger, expiry);
        }
        return isRenewed;
    }

    [LoggerMessage(
        EventId = 2271, Level = LogLevel.Warning, Message = "This manager's certificate expired at {Expiry:u}; it has renewed it")]
    private static partial void LogRenewed(ILogger logger, DateTimeOffset expiry);

    private static async Task ReachAsync(NodeIdentitySource identity, ulong self, ulong member, string address, CancellationToken ct) =>
        await (await ManagerLog.DialAsync(identity, self, member, address, ct)).DisposeAsync();

    private static List<string> OtherManagers(StateDirectory state, NodeOptions options, string nodeId) =>
        [.. KnownManagers.Load(state).Where(m => m.NodeId != nodeId).Select(static m => m.Address), .. options.JoinAddress is { } join
            ? (ReadOnlySpan<string>)[join]
            : []];

    private static string NameOf(DurableStore store, ulong member) => store.Store.Read(view =>
        view.List<Docker.Swarmkit.V1.Node>().FirstOrDefault(n => MemberIds.IsOf(member, n.Id)) is { } node
            ? node.Description?.Hostname is { Length: > 0 } name ? name : node.Id
            : member.ToString("x", System.Globalization.CultureInfo.InvariantCulture));

    private static BootstrapSettings Settings(NodeOptions options) => new()
    {
        UnlockKey = options.Autolock ? Skep.Identity.Tokens.UnlockKey.Generate() : null,
        AddressPools = AddressPoolFlags.Read(options),
    };

    private static void Add(IServiceCollection services, ManagerParts parts)
    {
        services.AddSingleton(parts.Authority);
        services.AddSingleton(parts.NodeCertificates);
        services.AddSingleton(parts.ExpiredCertificates);
        services.AddSingleton(parts.Control);
        services.AddSingleton(parts.Why);
        services.AddSingleton(parts.Shares);
        services.AddSingleton(parts.Volumes);
        services.AddSingleton(parts.Lists);
        services.AddSingleton(parts.Moves);
        services.AddSingleton(parts.Dispatcher);
        services.AddSingleton(parts.LogBroker);
        services.AddSingleton(parts.Logs);
        services.AddSingleton(parts.Connections);
        services.AddSingleton(parts.Watch);
        services.AddSingleton(parts.Attachments);
        services.AddSingleton(parts.Health);
        services.AddSingleton(parts.NodeHealth);
        services.AddSingleton(parts.Usage);
        services.AddSingleton(parts.Membership);
        services.AddSingleton(parts.Managers);
    }

    private static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<CertificateAuthorityService>();
        routes.MapGrpcService<NodeCertificateService>();
        routes.MapGrpcService<ExpiredCertificateService>();
        routes.MapGrpcService<ControlService>();
        routes.MapGrpcService<Skep.Manager.Why.WhyExplainer>();
        routes.MapGrpcService<Skep.Manager.Shares.SharesService>();
        routes.MapGrpcService<Skep.Manager.Volumes.VolumesService>();
        routes.MapGrpcService<Skep.Manager.Listing.ListsService>();
        routes.MapGrpcService<Skep.Manager.Moves.MovesService>();
        routes.MapGrpcService<Skep.Manager.Dispatch.DispatcherService>();
        routes.MapGrpcService<Skep.Manager.Logs.LogBrokerService>();
        routes.MapGrpcService<Skep.Manager.Logs.LogsService>();
        routes.MapGrpcService<Skep.Manager.Connections.TaskConnectionsService>();
        routes.MapGrpcService<Skep.Manager.Watch.WatchService>();
        routes.MapGrpcService<Skep.Manager.Attachments.ResourceAllocatorService>();
        routes.MapGrpcService<Skep.Manager.Health.HealthService>();
        routes.MapGrpcService<Skep.Manager.Health.NodeHealthService>();
        routes.MapGrpcService<Skep.Manager.Metering.UsageService>();
        routes.MapGrpcService<RaftMembershipService>();
        routes.MapGrpcService<ManagersService>();
        routes.MapGrpcService<PackagesService>();
    }
}
