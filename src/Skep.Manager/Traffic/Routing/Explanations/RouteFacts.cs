using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Routing.Claims;
using Skep.Manager.Routing.Routers;
using Skep.Specs.Labels;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Explanations;

/// <summary>A node that was started as a router.</summary>
/// <param name="Report">Null unless it is allowed and connected.</param>
internal sealed record RouterFacts(Node Node, bool IsAllowed, RouterReport? Report)
{
    private const int MaxLabelChars = 500;

    public string Name => NodeNames.Of(Node);

    /// <summary>Whether the traffic between nodes is encrypted.</summary>
    public bool MustEncrypt { get; init; }

    public bool IsIsolated => MustEncrypt && DataPathLabels.EndpointOf(Node) is null;

    /// <summary>Whether routes or settings ask for something that its release does not know, and does not refuse.</summary>
    public bool IgnoresSettings { get; init; }

    /// <summary>Whether it is connected, and has a process that serves.</summary>
    public bool IsServing => Report is { IsDown: false };

    /// <summary>Which of its ports its machine's firewall closes, and the fix; empty if none.</summary>
    public string WhyClosed =>
        new([.. DataPathLabels.ValueOf(Node, RouterLabel.Closed).Take(MaxLabelChars).Where(static c => !char.IsControl(c))]);

    /// <summary>What is wrong with it, and the fix; null if nothing is.</summary>
    public string? Problem => this switch
    {
        { Report: null } when NodeTraits.IsShuttingDown(Node.Description) => "its machine was shut down: start it, or wait for its reboot",
        { Report: null } when TaskFacts.IsUnreachable(Node) => "its node is down: start it, or remove the node",
        { IsAllowed: false } => $"it is a worker that is not allowed to route: run swarmctl node update {Name} --allow-router",
        { Report: null } => "it is not connected to the leader; if it runs, it serves its last known routes: check its log",
        { MustEncrypt: true } when !Node.Supports(Feature.TrafficEncryption) =>
            "it gets no routes, because traffic is encrypted and its release cannot do that: run swarmctl cluster upgrade",
        { IsIsolated: true } =>
            $"it reaches only its own node's tasks, because traffic is encrypted and it has no data path: see swarmctl node why {Name}",
        { IgnoresSettings: true } =>
            "its release lacks the redirect to HTTPS, conditions in rules, sticky sessions and timeouts: run swarmctl cluster upgrade",
        { Report.Problems.Count: > 0 } => string.Join("; ", Report.Problems),
        { WhyClosed.Length: > 0 } => WhyClosed,
        _ => null,
    };
}

/// <summary>The routes, routers and certificates as one call sees them. Each part is computed when it is first needed.</summary>
/// <param name="tasksOf">Lists the tasks of a service.</param>
/// <param name="certificates">The status of each host's certificate.</param>
internal sealed class RouteFacts(
    IStoreLists view,
    Func<string, SwarmTask[]> tasksOf,
    IReadOnlyList<ConnectedRouter> connected,
    Func<IReadOnlyDictionary<string, SiteCertificateStatus>> certificates,
    DateTimeOffset now)
{
    private static readonly TimeSpan ExpiryWarning = TimeSpan.FromDays(7);

    private readonly Dictionary<(string ServiceId, uint Port), List<ExplainRouteResponse.Types.Task>> _tasks = [];

    public RouteIndex Index => field ??= new(view);

    /// <summary>By name.</summary>
    public IReadOnlyList<RouterFacts> Routers => field ??= FindRouters();

    public bool IsHttpOnly => connected.Count > 0 && connected.All(static router => router.Latest.HttpsAddress.Length == 0);

    /// <summary>The services that may have routes, by name.</summary>
    public IEnumerable<Service> Services => Index.Services.Values.OrderBy(static s => s.Spec.Annotations.Name, StringComparer.Ordinal);

    public IReadOnlyDictionary<string, SiteCertificateStatus> Certificates => field ??= certificates();

    /// <summary>Why no route can be served; null if a router is allowed.</summary>
    public string? WhyNoRouter => Routers.Any(static r => r.IsAllowed) ? null
        : Routers is [var first, ..] ? $"no router is allowed: run swarmctl node update {first.Name} --allow-router"
        : "the cluster has no router: start swarmd on a node with --router-http and --router-https";

    /// <summary>Why none of the allowed routers is known to serve; null if one serves, or none is allowed.</summary>
    public string? WhyRoutersAreOut
    {
        get
        {
            if (WhyNoRouter is not null || Routers.Any(static router => router is { IsServing: true, WhyClosed: "" }))
            {
                return null;
            }
            if (Routers.FirstOrDefault(static router => router.IsServing) is { } closed)
            {
                return $"may be unreachable: on {closed.Name}, {closed.WhyClosed}";
            }
            if (AreAllRoutersDown)
            {
                return "are not served: the traffic process of each router is down";
            }
            return Routers.All(static router => LostTasks.IsDown(router.Node))
                ? "are not served: the nodes of all routers are down"
                : "may not be served: no router is connected to the leader";
        }
    }

    /// <summary>Whether each allowed router has reported that it serves nothing.</summary>
    public bool AreAllRoutersDown =>
        WhyNoRouter is null && Routers.Where(static router => router.IsAllowed).All(static router => router.Report is { IsDown: true });

    public bool HasFailingTasks => Failing.Count > 0;

    private Dictionary<string, Node> Nodes => field ??= view.List<Node>().ToDictionary(static n => n.Id, StringComparer.Ordinal);

    private ILookup<(string TaskId, uint Port), (string RouterId, string Text)> Failing => field ??= Routers
        .SelectMany(static r => r.Report?.FailingTasks ?? [], static (router, task) => (Router: router, Task: task))
        .ToLookup(
            static f => (f.Task.TaskId, f.Task.Port),
            static f => (f.Router.Node.Id, $"router {f.Router.Name} cannot reach port {f.Task.Port}: {f.Task.Problem}"));

    private ILookup<(string ServiceId, string Route), string> FailingRoutes => field ??=
        Routers.SelectMany(static r => r.Report?.FailingRoutes ?? []).ToLookup(static f => (f.ServiceId, f.Route), static f => f.Problem);

    private Dictionary<string, StoredRouteOutage> Outages => field ??= RouteOutages.Stored.All(view).ToDictionary(o => o.Key, o => o.Value);

    /// <summary>The lasting errors of a service's tasks; null if there are none.</summary>
    public string? ErrorsOf(Service service) =>
        Outages.GetValueOrDefault(service.Id) is { ErrorPercent: > 0 } outage ? RouteOutages.Describe(outage) : null;

    /// <summary>The routes of a service, without those that have passed to its successor.</summary>
    public ServiceRoutes RoutesOf(Service service)
    {
        ServiceRoutes all = Index.RoutesOf(service.Id);
        return DeclaredRoutes.IsStoppedForSuccessor(service)
            ? all with { Routes = [.. all.Routes.Where(declared => Index.HoldsClaim(service.Id, declared.Route))] }
            : all;
    }

    /// <summary>The routes that can cause findings. Without routers, Traefik's labels are meant for the user's own Traefik.</summary>
    public ServiceRoutes ReportedRoutesOf(Service service)
    {
        if (Routers.Count > 0)
        {
            return RoutesOf(service);
        }
        if (!service.Spec.Annotations.Labels.TryGetValue(SkepLabels.Route.Name, out string? own))
        {
            return new([], []);
        }
        var withoutTraefik = new Service
        {
            Spec = new() { Annotations = new() { Labels = { [SkepLabels.Route.Name] = own } } },
            SpecVersion = service.SpecVersion,
        };
        return ServiceRoutes.Of(withoutTraefik, [], static _ => null);
    }

    /// <summary>Why a route is not served, whatever the routers and its own tasks; null if it is.</summary>
    /// <param name="isVisible">Whether the text may name another service.</param>
    public string? WhyNotServed(Service service, HttpRoute route, Func<Service, bool> isVisible) =>
        !Index.HoldsClaim(service.Id, route)
            ? Index.Rules.ConflictOf(service, Claim.Of(route))?.Describe(Claim.Of(route), isVisible)
                ?? "the leader has not recorded its claim on the host yet"
        : route.Problem.Length > 0 ? route.Problem
        : WhyAuthenticationFails(service, route);

    /// <summary>The certificate of a route that is served on HTTPS, or null.</summary>
    public SiteCertificateStatus? CertificateOf(Service service, HttpRoute route) =>
        route.Https && Index.HoldsClaim(service.Id, route) ? Certificates.GetValueOrDefault(route.Host) : null;

    /// <summary>Whether a certificate is failing, or expires soon without a renewal that is still to come; null if neither.</summary>
    public string? ProblemOf(SiteCertificateStatus? certificate) => certificate switch
    {
        { Problem.Length: > 0 } => $"certificate for {certificate.Host}: {certificate.Problem}",
        { NotAfter: { } end, NextOrderAt: null } when end.ToDateTimeOffset() - now < ExpiryWarning =>
            $"certificate for {certificate.Host}: it expires at {end.ToDateTimeOffset():u}: set a newer one with --route-certificate",
        _ => null,
    };

    /// <summary>The tasks of a service that should run, each with the reason why it gets no requests on a port.</summary>
    public List<ExplainRouteResponse.Types.Task> TasksOf(Service service, uint port) =>
        _tasks.GetValueOrDefault((service.Id, port)) ?? (_tasks[(service.Id, port)] = FindTasks(service, port));

    /// <summary>Why routers cannot reach a port of a service's running tasks; null if they can.</summary>
    public string? WhyUnreachable(Service service, uint port) =>
        TasksOf(service, port).FindAll(static t => t.Serving && t.Problem.Length > 0) switch
        {
            [] => null,
            [var only] => $"task {only.Name}: {only.Problem}",
            var all => $"routers cannot reach {all.Count} tasks, such as {all[0].Name}: {all[0].Problem}",
        };

    /// <summary>Whether a router fails on a port of all serving tasks. Tasks on unresponsive nodes alone are the nodes' problem.</summary>
    public bool IsFailing(Service service, uint port) => FailsAtARouter(service, port)
        && ServingTasksOf(service.Id).Any(t => Nodes.GetValueOrDefault(t.NodeId)?.Status?.State == NodeStatus.Types.State.Ready);

    /// <summary>Whether one router reaches none of the serving tasks. Routers that each reach another task serve the route.</summary>
    public bool FailsAtARouter(Service service, uint port) => Routers.Where(static r => !r.IsIsolated).Any(router =>
        ServingTasksOf(service.Id).All(task => Failing[(task.Id, port)].Any(failure => failure.RouterId == router.Node.Id)));

    private string? WhyAuthenticationFails(Service service, HttpRoute route)
    {
        foreach (HttpMiddleware.Types.ForwardAuth auth in route.Middlewares.Select(static step => step.ForwardAuth).Where(
            static a => a is not null))
        {
            if (auth.ServiceId.Length > 0 && !ServingTasksOf(auth.ServiceId).Any())
            {
                return $"its authentication server {UserText.Short(new Uri(auth.Address).Host)} has no serving task: start that service";
            }
        }
        return FailingRoutes[(service.Id, route.Name)].FirstOrDefault();
    }

    private IEnumerable<SwarmTask> ServingTasksOf(string serviceId) =>
        tasksOf(serviceId).Where(task => RoutedTasks.IsServing(task, Nodes.GetValueOrDefault(task.NodeId)));

    private List<ExplainRouteResponse.Types.Task> FindTasks(Service service, uint port) =>
    [
        .. from task in tasksOf(service.Id)
           where task.IsWanted() && !task.HasEnded()
           orderby task.Slot, task.Id
           let node = Nodes.GetValueOrDefault(task.NodeId)
           let isServing = RoutedTasks.IsServing(task, node)
           select new ExplainRouteResponse.Types.Task
           {
               Id = task.Id,
               Name = ObjectNames.ServiceAndSlot(task),
               ServiceId = service.Id,
               Hostname = node is null ? "" : NodeNames.Of(node),
               Serving = isServing,
               Problem = isServing
                   ? WhyUnreachable(task, node!) ?? Failing[(task.Id, port)].FirstOrDefault().Text ?? ""
                   : WhyNotServing(task),
           },
    ];

    private static string WhyNotServing(SwarmTask task) => task.Observed() switch
    {
        TaskState.Running when TaskErrors.IsAlive(task.Status) => "its node is down",
        TaskState.Running when TaskErrors.IsStoppingWithMachine(task.Status) => "its machine is shutting down",
        TaskState.Running => "its process has exited, and its engine does not respond",
        var state => $"it is {state.ToString().ToLowerInvariant()}",
    };

    private string? WhyUnreachable(SwarmTask task, Node node)
    {
        if (RoutedTasks.IsOnHostNetwork(task))
        {
            return null;
        }
        string name = NodeNames.Of(node);
        if (LabelLevel.Of(node) < SkepLabels.Route.Level)
        {
            return SkepMark.IsOn(node)
                ? $"its node {name} runs an earlier release, whose containers routers cannot reach: upgrade the node"
                : $"its node {name} is a Docker Engine, whose containers routers cannot reach: keep the service off it with a constraint";
        }
        return Routers.Where(r => r.IsAllowed && r.Node.Id != node.Id)
            .Select(r => (Router: r.Name, Lacking: Array.Find([node, r.Node], static n => DataPathLabels.EndpointOf(n) is null)))
            .Where(static path => path.Lacking is not null)
            .Select(static path => $"router {path.Router} cannot reach it, because node {NodeNames.Of(path.Lacking!)} has no data path: "
                + $"see swarmctl node why {NodeNames.Of(path.Lacking!)}")
            .FirstOrDefault();
    }

    private bool NeedsRouterSettings() => Index.Settings.RedirectsToHttps
        || Index.Services.Values.SelectMany(service => DeclaredRoutes.Of(service, Index.Settings))
            .Any(static declared => declared.Route is { Condition: not null } or { Sticky: not null } or { ResponseTimeout: not null });

    private List<RouterFacts> FindRouters()
    {
        RoutingSettings settings = StoredSettings.Of(view);
        bool mustEncrypt = Encryption.StoredEncryption.Among(view)?.Phase >= EncryptionPhase.Send;
        var reports = connected.ToDictionary(static r => r.NodeId, static r => r.Latest, StringComparer.Ordinal);
        return
        [
            .. from node in view.List<Node>().Where(RouterLabel.IsRouter).OrderBy(NodeNames.Of, StringComparer.Ordinal)
               let isAllowed = RouterLabel.IsAllowed(node, settings)
               select new RouterFacts(node, isAllowed, isAllowed ? reports.GetValueOrDefault(node.Id) : null)
               {
                   MustEncrypt = mustEncrypt,
                   IgnoresSettings = !node.Supports(Feature.RouterSettings) && NeedsRouterSettings(),
               },
        ];
    }
}
