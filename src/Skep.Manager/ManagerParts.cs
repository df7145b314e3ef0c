using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Keys;
using Skep.Manager.Alerts;
using Skep.Manager.Allocation;
using Skep.Manager.Attachments;
using Skep.Manager.Autoscaling;
using Skep.Manager.Certificates;
using Skep.Manager.Connections;
using Skep.Manager.Control;
using Skep.Manager.Dispatch;
using Skep.Manager.Endpoints;
using Skep.Manager.Health;
using Skep.Manager.History;
using Skep.Manager.Images;
using Skep.Manager.Incidents;
using Skep.Manager.Jobs;
using Skep.Manager.Listing;
using Skep.Manager.Logs;
using Skep.Manager.Loops;
using Skep.Manager.Membership;
using Skep.Manager.Metering;
using Skep.Manager.Moves;
using Skep.Manager.Orchestration;
using Skep.Manager.Problems;
using Skep.Manager.Registries;
using Skep.Manager.Roles;
using Skep.Manager.Rollouts;
using Skep.Manager.Scheduling;
using Skep.Manager.Shares;
using Skep.Manager.Sites.Certificates;
using Skep.Manager.Sites.Claims;
using Skep.Manager.Sites.Explanations;
using Skep.Manager.Sites.Routers;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Volumes;
using Skep.Manager.Watch;
using Skep.Manager.Why;
using Skep.Store;
using Skep.Store.Durability;
using Skep.Store.Groups;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Manager;

/// <summary>
/// All parts of a manager: loops, most of which run only on the leader, and gRPC services. The node maps the services; this class opens no
/// socket.
/// </summary>
public sealed class ManagerParts : IAsyncDisposable
{
    private readonly IReadOnlyList<ManagerLoop> _leading;
    private readonly IReadOnlyList<ManagerLoop> _always;
    private readonly Action _noteElection;
    private readonly ProblemList _problems = new();

    /// <summary>Creates all parts without starting them.</summary>
    /// <param name="services">The Raft groups of services, whose members must be the same as the managers.</param>
    /// <param name="fleet">Where the scheduler shares what it knows about the nodes.</param>
    /// <param name="serviceLoops">Loops of the services that run while this manager leads.</param>
    /// <param name="imageDirectory">Where the blobs of the cluster's images are kept.</param>
    /// <param name="incidentFile">Where this manager keeps the incidents that it cannot store.</param>
    public ManagerParts(
        DurableStore durable,
        ServiceGroups services,
        NodeIdentitySource identity,
        NodeKeyFile keys,
        ManagerTransport transport,
        SharedFleet fleet,
        IEnumerable<ManagerLoop> serviceLoops,
        string imageDirectory,
        string incidentFile,
        TimeProvider time,
        ILoggerFactory logs)
    {
        (ClusterStore store, GroupMembers members) = (durable.Store, durable.Members);
        var signer = new CertificateSigner(store, time, logs.CreateLogger<CertificateSigner>());
        var dispatcher = new NodeDispatcher(store, identity.Current.NodeId, time, new Random(), logs.CreateLogger<NodeDispatcher>());
        var roster = new ManagerRoster(
            members,
            id =>
            {
                List<Node> nodes = store.Read(static view => view.List<Node>().ToList());
                return services.Open.Where(s => !Observers.Has(s.Name, id, members.View, nodes)).Select(static s => s.Members.View);
            },
            time);
        var awaited = new AwaitedManagers(time);
        var hub = new LogHub(store, time, logs.CreateLogger<LogHub>());
        var connections = new ConnectionBroker(store, time, logs.CreateLogger<ConnectionBroker>());
        Authority = new CertificateAuthorityService(store, () => identity.Current.Root);
        NodeCertificates = new NodeCertificateService(store, signer, roster, time, logs.CreateLogger<NodeCertificateService>());
        ExpiredCertificates = new ExpiredCertificateService(store, time, logs.CreateLogger<ExpiredCertificateService>());
        Control = new ControlService(store, roster, awaited, time, logs.CreateLogger<ControlService>());
        ILogger imageLog = logs.CreateLogger<ImageParts>();
        Images = new ImageParts(
            store,
            new(new(imageDirectory, time), BlobStore.MeasureDisk, time, imageLog),
            new RemoteImagePeers(store, members, identity, time),
            new(StoredDeployments.PendingSpecs),
            time,
            imageLog);
        var waiting = new WaitingTasks();
        Shares = new SharesService(store, () => fleet.Read(static f => f.Roles.Copy()));
        EndpointTable = new EndpointHub(store, time, logs.CreateLogger<EndpointHub>());
        var sites = new SiteSource(SiteCertificateView.ForRouters, SiteCertificateView.Challenges, SiteCertificateView.MayChange);
        RouterHub = new RouterHub(store, members.TryCatchUpAsync, sites, time, logs.CreateLogger<RouterHub>());
        Routers = new RoutersService(RouterHub);
        var orders = new OrderContext(store, time, logs.CreateLogger<CertificateKeeperLoop>())
        {
            HasRouter = () => RouterHub.Connected.Any(static router => router.Latest.HttpAddress.Length > 0),
            UntilAppliedAsync = RouterHub.UntilAppliedAsync,
        };
        SiteCertificates = new SiteCertificatesService(store, orders.Counts, time);
        NodeHealth = new NodeHealthService(store, time) { LaggingNodes = () => EndpointTable.LaggingNodes };
        HttpRoutes = new HttpRoutesService(store, time, logs.CreateLogger<HttpRoutesService>())
        {
            Connected = () => RouterHub.Connected,
            TrafficOf = RouterHub.TrafficOf,
            Certificates = SiteCertificateView.Statuses,
        };
        var usage = new UsageKeeper(store, time, logs.CreateLogger<UsageKeeper>());
        var load = new LoadMeter(t => usage.Kept?.Latest.Of(t).Cpu ?? double.NaN, RouterHub.TrafficOfService, id => Streams.LagOf(id));
        var autoscaler = new Autoscaler(store, load, time, logs.CreateLogger<Autoscaler>());
        var canaries = new CanarySupervisor(store, RouterHub.TrafficOfService, time, logs.CreateLogger<CanarySupervisor>());
        var poster = new AlertPoster(() => identity.Current.ClusterId, () => ConsoleUrl(), time);
        var alerts = new AlertParts(
            store, _problems.FindAll, () => FindQuorumProblems(members), incidentFile, poster, time, logs.CreateLogger<AlertParts>());
        Alerts = alerts.Service;
        var paths = new PathTester(new NodeRequests(connections, time).SendAsync);
        var sampler = new PathSampler(store, paths.SampleAsync, new Random());
        Why = new WhyExplainer(store, waiting, fleet, time)
        {
            Outputs = new(hub, time),
            Health = NodeHealth,
            Routes = HttpRoutes,
            Images = Images,
            Paths = paths,
            TroubledStacks = () => StoredDeployments.Troubled(store),
            ScalingNotes = autoscaler.NotesOf,
            Problems = _problems,
            IsDiskFull = () => members.IsDiskFull,
        };
        Rollouts = new RolloutsService(store, Why, time);
        var nodeVolumes = new NodeVolumes(connections, time);
        Stacks = new StacksService(store, fleet, Why, time, logs.CreateLogger<StacksService>())
        {
            PullImage = nodeVolumes.PullAsync,
            RefreshVolumes = nodeVolumes.RefreshAsync,
        };
        Plans = new PlansService(store, fleet, time);
        Jobs = new JobsService(store, time);
        Moves = new MovesService(store, fleet, time, logs.CreateLogger<MovesService>());
        Nodes = dispatcher;
        Dispatcher = new DispatcherService(dispatcher, transport.AddressSeenBy) { Guard = transport.Sessions };
        Endpoints = new EndpointsService(EndpointTable, time);
        LogBroker = new LogBrokerService(hub);
        Logs = new LogsService(hub);
        Connections = new TaskConnectionsService(connections, transport.BytesOf, time);
        Volumes = new VolumesService(store, nodeVolumes.DeleteAsync, time, logs.CreateLogger<VolumesService>())
        {
            InspectOnNode = nodeVolumes.InspectAsync,
            FindDirectories = nodeVolumes.FindDirectoriesAsync,
        };
        Watch = new WatchService(store);
        RegistryLogins = new RegistryLoginsService(store, time);
        Attachments = new ResourceAllocatorService(store, time);
        Membership = new RaftMembershipService(
            store, members, roster, awaited, transport.Reach, logs.CreateLogger<RaftMembershipService>());
        Managers = new ManagersService(store, roster, awaited, identity.Current.NodeId, time) { Dispatcher = dispatcher };
        OpenVolumeSession openVolume = (nodeId, request, ct) => nodeId.Length > 0
            ? NodeVolumeSession.OpenAsync(connections, store, time, nodeId, request, ct)
            : Task.FromResult<IVolumeSession>(new ClusterStateSession(Managers.WriteBackupAsync, time));
        var volumeOperator = new VolumeOperator(store, openVolume, time, logs.CreateLogger<VolumeOperator>());
        VolumeOperations = new VolumeOperationsService(store, fleet, volumeOperator, openVolume, time);
        Health = new HealthService();
        var history = new ChangeHistory(store, time, logs.CreateLogger<ChangeHistory>());
        _noteElection = () => history.NoteElection(identity.Current.NodeId, members.View.Voters.Count());
        Lists = new ListsService(store, Why.Digest, NodeHealth, history);
        Usage = new UsageService(store, () => usage.Kept);
        AddProblemSources(store, sampler, time);
        _always =
        [
            history,
            .. alerts.Loops,
            new UsageFollower(usage.Shared, members, identity, time, logs.CreateLogger<UsageFollower>()),
            dispatcher.Feeds,
            .. Images.Loops,
            new RemovedNodeStreams(store, transport.Streams, time, logs.CreateLogger<RemovedNodeStreams>()),
            new ServiceGroupMembers(store, members, services, time, logs.CreateLogger<ServiceGroupMembers>()),
            new ManagerLock(store, members.TryCatchUpAsync, keys, time, logs.CreateLogger<ManagerLock>()),
        ];
        _leading =
        [
            signer,
            new PromotionLoop(store, members, services, roster, time, logs.CreateLogger<PromotionLoop>())
            {
                WhyNeeded = async (nodeId, ct) => (await Images.CensusAsync(ct)).WhyNeeded(nodeId),
            },
            .. Images.LeaderLoops,
            new NetworkKeyRotation(store, time, logs.CreateLogger<NetworkKeyRotation>()),
            new Allocator(store, time, logs.CreateLogger<Allocator>()),
            new Scheduler(store, fleet, time, logs.CreateLogger<Scheduler>()),
            new RunLoggerLoop(store, time, logs.CreateLogger<RunLoggerLoop>()),
            .. OrchestrationLoops.All(store, waiting, time, logs),
            new ClaimKeeperLoop(store, time, logs.CreateLogger<ClaimKeeperLoop>()),
            new RouteMonitorLoop(store, HttpRoutes.Monitor, time, logs.CreateLogger<RouteMonitorLoop>()),
            EndpointTable,
            RouterHub,
            new CertificateKeeperLoop(new(orders), orders),
            dispatcher,
            hub,
            new FailureRecorderLoop(store, time, logs.CreateLogger<FailureRecorderLoop>()),
            new DeployerLoop(store, Stacks.NewDeployer(), time, logs.CreateLogger<DeployerLoop>()),
            new StackSweeperLoop(store, Stacks.NewSweeper(), time, logs.CreateLogger<StackSweeperLoop>()),
            new RevisionKeeperLoop(store, Why.Digest, time, logs.CreateLogger<RevisionKeeperLoop>()),
            new PeriodicLoop(CanarySupervisor.Interval, () => canaries.StepAsync, time, logs.CreateLogger<CanarySupervisor>()),
            new PeriodicLoop(
                RouteOutageRecorder.Interval,
                () => new RouteOutageRecorder(
                    store, HttpRoutes.UnreachablePorts, RouterHub.TrafficOfService, time, logs.CreateLogger<RouteOutageRecorder>())
                    .StepAsync,
                time,
                logs.CreateLogger<RouteOutageRecorder>()),
            new PeriodicLoop(Autoscaler.Interval, autoscaler.Begin, time, logs.CreateLogger<Autoscaler>()),
            new PeriodicLoop(PathSampler.Interval, sampler.Begin, time, logs.CreateLogger<PathSampler>()),
            .. alerts.LeaderLoops,
            usage,
            connections,
            volumeOperator,
            new GuiRunReaperLoop(store, time, logs.CreateLogger<GuiRunReaperLoop>()),
            .. serviceLoops,
        ];
    }

    /// <summary>The state of streams, for alerts and autoscaling.</summary>
    public StreamsFacts Streams { private get; init; } = StreamsFacts.None;

    /// <summary>The URL for the links in alerts; null if no manager serves the console.</summary>
    public Func<string?> ConsoleUrl { private get; init; } = static () => null;

    /// <summary>Lists incidents, and manages the receivers of alerts.</summary>
    public AlertsService Alerts { get; }

    /// <summary>Lists revisions, plans rollbacks and promotes canaries.</summary>
    public RolloutsService Rollouts { get; }

    /// <summary>Manages the root CA and the unlock key.</summary>
    public CertificateAuthorityService Authority { get; }

    /// <summary>Issues certificates to nodes, and so lets them join.</summary>
    public NodeCertificateService NodeCertificates { get; }

    /// <summary>Renews certificates that expired while their nodes were offline.</summary>
    public ExpiredCertificateService ExpiredCertificates { get; }

    /// <summary>The control API.</summary>
    public ControlService Control { get; }

    /// <summary>Explains why tasks and services are pending.</summary>
    public WhyExplainer Why { get; }

    /// <summary>Runs creates and updates without committing them.</summary>
    public PlansService Plans { get; }

    /// <summary>Starts runs of scheduled jobs.</summary>
    public JobsService Jobs { get; }

    /// <summary>Plans, deploys and removes stacks.</summary>
    public StacksService Stacks { get; }

    /// <summary>Lists and explains HTTP routes, and keeps their settings.</summary>
    public HttpRoutesService HttpRoutes { get; }

    /// <summary>Shows and sets the settings of shares.</summary>
    public SharesService Shares { get; }

    /// <summary>Lists, releases and removes local volumes.</summary>
    public VolumesService Volumes { get; }

    /// <summary>Moves, backs up and restores local volumes.</summary>
    public VolumeOperationsService VolumeOperations { get; }

    /// <summary>Stores, replicates and serves the cluster's images.</summary>
    public ImageParts Images { get; }

    /// <summary>Starts drains and rebalances.</summary>
    public MovesService Moves { get; }

    /// <summary>Lists objects and their history in pages.</summary>
    public ListsService Lists { get; }

    /// <summary>Knows which nodes are alive.</summary>
    public NodeDispatcher Nodes { get; }

    /// <summary>The API for agents.</summary>
    public DispatcherService Dispatcher { get; }

    /// <summary>Keeps the endpoint table.</summary>
    public EndpointHub EndpointTable { get; }

    /// <summary>Sends the endpoint table to nodes.</summary>
    public EndpointsService Endpoints { get; }

    /// <summary>Knows the HTTP routers and their traffic.</summary>
    public RouterHub RouterHub { get; }

    /// <summary>The API for HTTP routers.</summary>
    public RoutersService Routers { get; }

    /// <summary>Renews the certificates of routes, and shows the private CA.</summary>
    public SiteCertificatesService SiteCertificates { get; }

    /// <summary>Receives logs from agents.</summary>
    public LogBrokerService LogBroker { get; }

    /// <summary>Sends logs to readers.</summary>
    public LogsService Logs { get; }

    /// <summary>Both ends of connections to tasks.</summary>
    public TaskConnectionsService Connections { get; }

    /// <summary>Stores the credentials that nodes pull images with.</summary>
    public RegistryLoginsService RegistryLogins { get; }

    /// <summary>Sends changes of the store to clients.</summary>
    public WatchService Watch { get; }

    /// <summary>Attaches the nodes' own containers to networks.</summary>
    public ResourceAllocatorService Attachments { get; }

    /// <summary>Reports which parts are working.</summary>
    public HealthService Health { get; }

    /// <summary>Reports problems with the nodes' machines.</summary>
    public NodeHealthService NodeHealth { get; }

    /// <summary>Reports resource usage of tasks and machines.</summary>
    public UsageService Usage { get; }

    /// <summary>Reports the state of the managers.</summary>
    public ManagersService Managers { get; }

    /// <summary>Adds managers to the Raft group.</summary>
    public RaftMembershipService Membership { get; }

    /// <summary>How many problems there are of each kind and severity. Only the leader knows them all.</summary>
    public IEnumerable<KeyValuePair<(string Kind, ProblemSeverity Severity), int>> CountProblems() =>
        _problems.FindListed().CountBy(static problem => (problem.Kind, problem.Severity));

    /// <summary>Starts the loops that run on every manager.</summary>
    public void Start()
    {
        foreach (ManagerLoop loop in _always)
        {
            loop.Start();
        }
        Health.Set(HealthService.Raft, serving: true);
        Health.Set(HealthService.ControlApi, serving: true);
    }

    /// <summary>Starts the loops that run on the leader.</summary>
    public void StartLeading()
    {
        NodeHealth.Clear();
        _noteElection();
        foreach (ManagerLoop loop in _leading)
        {
            loop.Start();
        }
    }

    /// <summary>Stops the loops that run on the leader, and waits for them.</summary>
    public Task StopLeadingAsync() => Task.WhenAll(_leading.Select(static l => l.StopAsync()));

    /// <summary>Stops all loops and waits for them.</summary>
    public async ValueTask DisposeAsync()
    {
        Health.Set(HealthService.Raft, serving: false);
        Health.Set(HealthService.ControlApi, serving: false);
        await StopLeadingAsync();
        await Task.WhenAll(_always.Select(static l => l.StopAsync()));
        await Images.DisposeAsync();
    }

    private void AddProblemSources(ClusterStore store, PathSampler sampler, TimeProvider time) => _problems
        .Add(() => ManagerProblems.OfMembers(Managers.Describe()))
        .Add(() => NodeProblems.Find(store, Why.Digest, Managers.Describe()))
        .Add(() => MachineProblems.OfDisks(NodeHealth.AllFullDisks()))
        .Add(() => MachineProblems.OfNetworks(NodeHealth.NetworkFindings()))
        .Add(() => MachineProblems.OfSilentNodes(store.CaptureLists().List<Node>()))
        .Add(sampler.FindProblems)
        .Add(() => ClonedNodes.FindProblems(store.CaptureLists(), time.GetUtcNow()))
        .Add(() => ServiceProblems.Find(Why.Digest))
        .Add(() => DeploymentProblems.Find(store, Why.Digest))
        .Add(() => store.Read(view => VolumeProblems.Find(view, time.GetUtcNow())))
        .Add(() => Images.LastProblems)
        .Add(HttpRoutes.FindProblems)
        .Add(() => StreamsProblems.Find(Streams, store.CaptureLists().List<Node>()))
        .Add(Alerts.FindProblems);

    private IEnumerable<Problem> FindQuorumProblems(GroupMembers members) => members.View switch
    {
        { LeaderId: 0 } => ManagerProblems.OfQuorum(Managers.Describe(), isLeaderDiskFull: false),
        var view when view.LeaderId == view.SelfId && members.IsDiskFull =>
            ManagerProblems.OfQuorum(Managers.Describe(), isLeaderDiskFull: true),
        _ => [],
    };
}
