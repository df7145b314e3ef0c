using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Notations;
using Skep.Specs.Schedules;
using Version = Docker.Swarmkit.V1.Version;

namespace Skep.Specs.Labels;

/// <summary>
/// The catalogue of the <c>skep.*</c> labels of services, and a view of those that are in effect for a service or task. A label is in
/// effect if its value is valid and the spec was admitted at the label's level or higher.
/// </summary>
public readonly struct SkepLabels
{
    /// <summary>The prefix of all labels that Skep interprets.</summary>
    public const string Prefix = "skep.";

    /// <summary>The value of <see cref="Volumes"/> for caches, which may start empty on any node.</summary>
    public const string PerNode = "per-node";

    /// <summary>The value of <see cref="Workdir"/> that managers set.</summary>
    public const string Private = "private";

    /// <summary>The value of <see cref="Ingress"/> for ports that respond on every node.</summary>
    public const string ClusterIngress = "cluster";

    /// <summary>The value of <see cref="Ingress"/> for ports that respond only on nodes with a task.</summary>
    public const string LocalIngress = "local";

    /// <summary>The value of <see cref="EngineApi"/>.</summary>
    public const string ReadOnlyApi = "read-only";

    /// <summary>The value of <see cref="ImageVolumes"/> with which a service from an earlier release asks to keep them.</summary>
    public const string Keep = "keep";

    /// <summary>The value of <see cref="BindNode"/> that lets the next task choose the node again.</summary>
    public const string AnyNode = "any";

    /// <summary>The value of <see cref="Defaults"/> that deployments set.</summary>
    public const string OfCompose = "compose";

    /// <summary>The value of <see cref="Defaults"/> that turns them off.</summary>
    public const string OfSwarm = "swarm";

    /// <summary>The value of <see cref="Swap"/> that managers set.</summary>
    public const string Limited = "limited";

    /// <summary>The value of <see cref="Pull"/>.</summary>
    public const string Never = "never";

    private static readonly List<ServiceLabel> Rows = [];

    // A new label needs one row here, at a level above those of the last release, and one in docs/reference/labels.md.

    /// <summary>The share that the service's reservations count against.</summary>
    public static readonly ServiceLabel Role = Row(new(
        RolePaths.Label, Level: 1, LabelPermission.Share,
        Validate: static value => RolePaths.Fault(value) is { } fault ? $"label {RolePaths.Label}: {fault}" : null));

    /// <summary>Gives the tasks a display: <see cref="DisplayLabel.Browser"/>, or a window for any other value.</summary>
    public static readonly ServiceLabel Gui = Row(new("skep.gui", Level: 1, ReplacesTasks: true, NeedsNode: true));

    /// <summary>The user for whom <c>swarmctl gui run</c> started the service. It is removed when its program exits.</summary>
    public static readonly ServiceLabel GuiRun = Row(new("skep.gui.run", Level: 1));

    /// <summary>The pipeline that the service belongs to.</summary>
    public static readonly ServiceLabel Pipeline = Row(new("skep.pipeline", Level: 1));

    /// <summary>
    /// Starts process tasks in their private directory. Managers set it on every new process service and it grants nothing, so it needs
    /// neither a record of admission nor a particular node.
    /// </summary>
    public static readonly ServiceLabel Workdir = Row(new("skep.workdir", Level: 0, ReplacesTasks: true));

    /// <summary>Gives process tasks only as much swap as their memory limit. Managers set it with a service's first limit.</summary>
    public static readonly ServiceLabel Swap = Row(new(
        "skep.swap", Level: 0, ReplacesTasks: true,
        Validate: static value => value is Limited or "unlimited" ? null
            : $"label skep.swap is {UserText.Quote(UserText.Short(value))}: expected {Limited} or unlimited"));

    /// <summary>
    /// Which nodes respond on the service's ingress ports. Managers set it when a service gets its first such port. Without it, nodes with
    /// a task relay connections in user space.
    /// </summary>
    public static readonly ServiceLabel Ingress = Row(new(
        "skep.ingress", Level: 0,
        Validate: static value => value is ClusterIngress or LocalIngress ? null
            : $"label skep.ingress is {UserText.Quote(UserText.Short(value))}: expected {ClusterIngress} (published ports respond on "
            + $"every node) or {LocalIngress} (only on nodes with a task)"));

    /// <summary>The built-in services that the containers may reach by name. It needs the same permission as the host's network.</summary>
    public static readonly ServiceLabel Uses = Row(new(
        PairList.UsesLabel, Level: 2, LabelPermission.Administrator, ReplacesTasks: true, NeedsNode: true,
        Validate: BuiltInService.Validate));

    /// <summary>Lets named volumes start empty on any node.</summary>
    public static readonly ServiceLabel Volumes = Row(new(
        "skep.volumes", Level: 2, LabelPermission.ClusterOperator,
        Validate: static value => value == PerNode ? null
            : $"label skep.volumes is {UserText.Quote(UserText.Short(value))}: expected {PerNode}, which lets volumes start empty on "
            + "any node; without the label, tasks stay with their volumes"));

    /// <summary>The volumes of its image that the service keeps. Managers write it once a task has written to one.</summary>
    public static readonly ServiceLabel ImageVolumes = Row(new(
        "skep.image-volumes", Level: 0,
        Validate: static value => value == Keep ? null : ListLabel.Validate("skep.image-volumes", value, KeptVolume.Parse)));

    /// <summary>The ID of the node whose directories the tasks bind. Managers set it at the first start.</summary>
    public static readonly ServiceLabel BindNode = Row(new(
        "skep.bind-node", Level: 0, ReplacesTasks: true,
        Validate: static value => value.Length is > 0 and <= Ids.Length && value.All(char.IsAsciiLetterOrDigit) ? null
            : $"label skep.bind-node is {UserText.Quote(UserText.Short(value))}: expected an ID from swarmctl node ls, or {AnyNode}"));

    /// <summary>The sources of binds that are created if they are missing at the first start. Compose files set it.</summary>
    public static readonly ServiceLabel BindCreate = Row(new(
        "skep.bind-create", Level: 0, Validate: static value => ListLabel.Validate("skep.bind-create", value, static path => path)));

    /// <summary>
    /// The volumes that belong on one node with the service. Those that it mounts pin all its replicas, and the others
    /// guide the placement of its first task. Managers set it.
    /// </summary>
    public static readonly ServiceLabel VolumeGroup = Row(new(
        "skep.volume-group", Level: 0, Validate: static value => ListLabel.Validate("skep.volume-group", value, static name => name)));

    /// <summary>Limits the Engine API that a task gets by binding the engine's socket.</summary>
    public static readonly ServiceLabel EngineApi = Row(new(
        "skep.engine-api", Level: 2, LabelPermission.ClusterViewer, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => value == ReadOnlyApi ? null
            : $"label skep.engine-api is {UserText.Quote(UserText.Short(value))}: expected {ReadOnlyApi}"));

    /// <summary>Runs the containers in privileged mode.</summary>
    public static readonly ServiceLabel Privileged = Row(new(
        "skep.privileged", Level: 2, LabelPermission.Administrator, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => value == "true" ? null
            : $"label skep.privileged is {UserText.Quote(UserText.Short(value))}: expected true; remove the label to turn it off"));

    /// <summary>The node's devices that the containers get.</summary>
    public static readonly ServiceLabel Devices = Row(new(
        "skep.devices", Level: 2, LabelPermission.Administrator, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => ListLabel.Validate("skep.devices", value, DeviceMapping.Parse)));

    /// <summary>The security options that change the confinement of the containers.</summary>
    public static readonly ServiceLabel SecurityOpt = Row(new(
        "skep.security-opt", Level: 2, LabelPermission.Administrator, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => ListLabel.Validate("skep.security-opt", value, ParseSecurityOption)));

    /// <summary>
    /// The ports that are published on one address of the task's node. They are not in the endpoint spec, so a node that does not know the
    /// label opens nothing.
    /// </summary>
    public static readonly ServiceLabel Ports = Row(new(
        "skep.ports", Level: 2, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => ListLabel.Validate("skep.ports", value, BoundPort.Parse)));

    /// <summary>The HTTP routes to the service.</summary>
    public static readonly ServiceLabel Route = Row(new("skep.route", Level: 2, Validate: ValidateRoutes));

    /// <summary>The name of the secret with the key and certificate chain for the hosts of the service's routes.</summary>
    public static readonly ServiceLabel RouteCertificate = Row(new(
        "skep.route-certificate", Level: 2, LabelPermission.Secret,
        Validate: static value => IsName(value) ? null
            : "label skep.route-certificate: expected the name of a secret that holds the key and the certificate chain in PEM"));

    /// <summary>The administrators' middlewares that the service's routes use.</summary>
    public static readonly ServiceLabel RouteMiddlewares = Row(new(
        "skep.route-middlewares", Level: 3,
        Validate: static value => ListLabel.Validate("skep.route-middlewares", value, RouteOption.ParseMiddleware)));

    /// <summary>How long routers wait for the headers of a response.</summary>
    public static readonly ServiceLabel RouteTimeout = Row(new(
        "skep.route-timeout", Level: 3,
        Validate: static value => ListLabel.Validate("skep.route-timeout", value, RouteOption.ParseTimeout)));

    /// <summary>The cron expression of a scheduled job.</summary>
    public static readonly ServiceLabel Schedule = Row(new(
        "skep.schedule", Level: 2, Validate: static value => CronSchedule.ErrorOf(value, "")));

    /// <summary>The time zone of <see cref="Schedule"/>. Only managers need to know the zone, so admission looks it up.</summary>
    public static readonly ServiceLabel TimeZone = Row(new("skep.time-zone", Level: 2, Validate: CronSchedule.ErrorOfZoneName));

    /// <summary>Tests each update with some tasks beside the old ones.</summary>
    public static readonly ServiceLabel Canary = Row(new(
        "skep.canary", Level: 2, Validate: static value => ErrorOf("skep.canary", value, CanaryPolicy.Parse)));

    /// <summary>Lets the leader set the number of replicas.</summary>
    public static readonly ServiceLabel Autoscale = Row(new(
        "skep.autoscale", Level: 2, Validate: static value => ErrorOf("skep.autoscale", value, AutoscalePolicy.Parse)));

    /// <summary>Gives the service <see cref="ComposeDefaults"/>. A deployment sets it on a new service.</summary>
    public static readonly ServiceLabel Defaults = Row(new(
        "skep.defaults", Level: 0, ReplacesTasks: true,
        Validate: static value => value is OfCompose or OfSwarm ? null
            : $"label skep.defaults is {UserText.Quote(UserText.Short(value))}: expected {OfCompose} or {OfSwarm}"));

    /// <summary>The namespaces of the node that the containers share.</summary>
    public static readonly ServiceLabel HostNamespaces = Row(new(
        "skep.host-namespaces", Level: 3, LabelPermission.Administrator, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => ListLabel.Validate("skep.host-namespaces", value, ParseNamespace)));

    /// <summary>The engine's runtime for the containers, such as <c>nvidia</c>.</summary>
    public static readonly ServiceLabel Runtime = Row(new(
        "skep.runtime", Level: 3, LabelPermission.Administrator, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => IsName(value) ? null
            : $"label skep.runtime is {UserText.Quote(UserText.Short(value))}: expected the name of a runtime of the engine"));

    /// <summary>The rules of the containers' device cgroup.</summary>
    public static readonly ServiceLabel DeviceRules = Row(new(
        "skep.device-rules", Level: 3, LabelPermission.Administrator, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => ListLabel.Validate("skep.device-rules", value, DeviceRuleSyntax.Parse)));

    /// <summary>The GPUs and like devices that the containers request from their engine.</summary>
    public static readonly ServiceLabel DeviceRequests = Row(new(
        "skep.device-requests", Level: 3, LabelPermission.Administrator, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => ListLabel.Validate("skep.device-requests", value, DeviceRequest.Parse)));

    /// <summary>Keeps nodes from pulling the image from a registry.</summary>
    public static readonly ServiceLabel Pull = Row(new(
        "skep.pull", Level: 3, NeedsNode: true,
        Validate: static value => value == Never ? null
            : $"label skep.pull is {UserText.Quote(UserText.Short(value))}: expected {Never}; without the label, nodes pull the image"));

    /// <summary>The name of the service whose network namespace the containers join.</summary>
    public static readonly ServiceLabel NetworkOf = Row(new(
        "skep.network-of", Level: 3, LabelPermission.Service, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => IsName(value) ? null
            : $"label skep.network-of is {UserText.Quote(UserText.Short(value))}: expected the name of a service of the same stack"));

    /// <summary>
    /// Marks the job of <c>swarmctl stack run</c>, and names the service whose settings it has. Its task starts when a client has
    /// attached, and the job is removed when that has ended.
    /// </summary>
    public static readonly ServiceLabel Run = Row(new("skep.run", Level: 3, NeedsNode: true));

    /// <summary>Lets tasks start only with volumes that were created for their stack: see <see cref="Stacks.OwnedVolumes"/>.</summary>
    public static readonly ServiceLabel OwnVolumes = Row(new("skep.own-volumes", Level: 3, ReplacesTasks: true, NeedsNode: true));

    /// <summary>Has nodes replace references to generated values: see <see cref="Stacks.SecretValues"/>.</summary>
    public static readonly ServiceLabel SecretValues = Row(new("skep.secret-values", Level: 3, ReplacesTasks: true, NeedsNode: true));

    /// <summary>Declares that each slot's volumes are a copy of the others', which the application keeps up to date.</summary>
    public static readonly ServiceLabel Replicated = Row(new(
        "skep.replicated", Level: 3, ReplacesTasks: true, NeedsNode: true,
        Validate: static value => value == "true" ? null
            : $"label skep.replicated is {UserText.Quote(UserText.Short(value))}: expected true; remove the label to turn it off"));

    /// <summary>Keeps a service without tasks: see <see cref="StoppedServices"/>.</summary>
    public static readonly ServiceLabel Stopped = Row(new(
        "skep.stopped", Level: 0,
        Validate: static value => value is StoppedServices.Stopping or StoppedServices.Stopped or StoppedServices.Starting ? null
            : $"label skep.stopped is {UserText.Quote(UserText.Short(value))}: expected true; remove the label to start the service"));

    private readonly Annotations? _annotations;
    private readonly int _recorded;

    private SkepLabels(Annotations? annotations, int recorded) => (_annotations, _recorded) = (annotations, recorded);

    /// <summary>The catalogue.</summary>
    public static IReadOnlyList<ServiceLabel> All => Rows;

    /// <summary>The level of this build.</summary>
    public static int Level { get; } = Rows.Max(static label => label.Level);

    /// <summary>The labels that <see cref="HostOptions"/> writes. A task must not start without them.</summary>
    public static IReadOnlyList<ServiceLabel> HostOptionLabels { get; } =
        [Privileged, Devices, SecurityOpt, Ports, HostNamespaces, Runtime, DeviceRules, DeviceRequests, Pull, NetworkOf];

    /// <summary>The labels that have their own flags and their own lines in a service's summary.</summary>
    public static IReadOnlyList<ServiceLabel> FlagLabels { get; } =
        [Privileged, Devices, SecurityOpt, Ports, Route, RouteCertificate, Schedule, TimeZone, Canary, Autoscale];

    /// <summary>The share; <see cref="RolePaths.None"/> without one.</summary>
    public string Share => this[Role] ?? RolePaths.None;

    /// <summary>Whether named volumes may start empty on any node.</summary>
    public bool HasPerNodeVolumes => this[Volumes] is not null;

    /// <summary>Whether the application replicates the volumes of the slots.</summary>
    public bool HasReplicatedVolumes => this[Replicated] is not null;

    /// <summary>The entries of <see cref="ImageVolumes"/>.</summary>
    public IReadOnlyList<KeptVolume> KeptVolumes =>
        this[ImageVolumes] is { } value and not Keep ? ListLabel.Parse(value, KeptVolume.Parse) : [];

    /// <summary>The paths in <see cref="BindCreate"/>.</summary>
    public IReadOnlyList<string> CreatedPaths => ListLabel.Parse(this[BindCreate], static path => path);

    /// <summary>The volumes in <see cref="VolumeGroup"/>.</summary>
    public IReadOnlyList<string> GroupedVolumes => ListLabel.Parse(this[VolumeGroup], static name => name);

    /// <summary>The built-in services that the containers may reach.</summary>
    public IReadOnlyList<BuiltInService> Used => BuiltInService.Parse(this[Uses]);

    /// <summary>Whether the service is a scheduled job.</summary>
    public bool IsScheduled => this[Schedule] is not null;

    /// <summary>The policy in <see cref="Canary"/>.</summary>
    public CanaryPolicy? Canaries => this[Canary] is { } value ? CanaryPolicy.Parse(value) : null;

    /// <summary>The policy in <see cref="Autoscale"/>.</summary>
    public AutoscalePolicy? Autoscaling => this[Autoscale] is { } value ? AutoscalePolicy.Parse(value) : null;

    /// <summary>Whether the containers are privileged.</summary>
    public bool IsPrivileged => this[Privileged] is not null;

    /// <summary>The node's devices that the containers get.</summary>
    public IReadOnlyList<DeviceMapping> DeviceMappings => ListLabel.Parse(this[Devices], DeviceMapping.Parse);

    /// <summary>The security options in the label. <see cref="HostOptions.SecurityOptionsOf"/> returns all of a container's.</summary>
    public IReadOnlyList<string> SecurityOptions => ListLabel.Parse(this[SecurityOpt], ParseSecurityOption);

    /// <summary>The entries of <see cref="HostNamespaces"/>.</summary>
    public IReadOnlyList<string> SharedNamespaces => ListLabel.Parse(this[HostNamespaces], ParseNamespace);

    /// <summary>The entries of <see cref="DeviceRules"/>.</summary>
    public IReadOnlyList<string> DeviceCgroupRules => ListLabel.Parse(this[DeviceRules], DeviceRuleSyntax.Parse);

    /// <summary>The entries of <see cref="DeviceRequests"/>.</summary>
    public IReadOnlyList<DeviceRequest> RequestedDevices => ListLabel.Parse(this[DeviceRequests], DeviceRequest.Parse);

    /// <summary>The ports that are published on one address.</summary>
    public IReadOnlyList<BoundPort> BoundPorts => ListLabel.Parse(this[Ports], BoundPort.Parse);

    /// <summary>The routes in <see cref="Route"/>.</summary>
    public IReadOnlyList<RouteEntry> Routes => ListLabel.Parse(this[Route], RouteEntry.Parse);

    /// <summary>What a node must allow.</summary>
    public HostAccess HostAccess => ((this[Privileged] ?? this[HostNamespaces]) is null ? 0 : HostAccess.Privileged)
        | ((this[Devices] ?? this[DeviceRules] ?? this[DeviceRequests]) is null ? 0 : HostAccess.Devices)
        | ((this[SecurityOpt] ?? this[Runtime]) is null ? 0 : HostAccess.SecurityOptions);

    /// <summary>A host option that the spec requests, but that is not in effect; null if there is none.</summary>
    public ServiceLabel? InactiveHostOption
    {
        get
        {
            for (int i = 0; i < HostOptionLabels.Count; i++)
            {
                if (_annotations?.Labels.ContainsKey(HostOptionLabels[i].Name) == true && this[HostOptionLabels[i]] is null)
                {
                    return HostOptionLabels[i];
                }
            }
            return null;
        }
    }

    /// <summary>Whether process tasks start in their private directory.</summary>
    public bool HasPrivateWorkdir => this[Workdir] == Private;

    /// <summary>
    /// The label in effect that needs nodes of the highest level; null if any node will do. A spec without a record of admission needs
    /// none, so that an upgrade evicts no task.
    /// </summary>
    public ServiceLabel? NeededOfNode
    {
        get
        {
            ServiceLabel? highest = null;
            foreach (ServiceLabel label in _recorded > 0 ? All : [])
            {
                highest = label.NeedsNode && label.Level > (highest?.Level ?? 0) && this[label] is not null ? label : highest;
            }
            return highest;
        }
    }

    /// <summary>The value of a label; null if it is not in effect.</summary>
    public string? this[ServiceLabel label] =>
        label.Level <= Math.Max(_recorded, LabelLevel.Initial)
        && _annotations?.Labels.GetValueOrDefault(label.Name) is { } value && label.Validate?.Invoke(value) is null ? value : null;

    /// <summary>The labels in effect for a stored service.</summary>
    public static SkepLabels Of(Service? service) => new(service?.Spec?.Annotations, LabelLevel.Of(service?.SpecVersion));

    /// <summary>The labels that were in effect when a task was created.</summary>
    public static SkepLabels Of(SwarmTask task) => new(task.ServiceAnnotations, LabelLevel.Of(task.SpecVersion));

    /// <summary>The labels that a spec requests: those in effect once this build has admitted it.</summary>
    public static SkepLabels Requested(ServiceSpec? spec) => new(spec?.Annotations, Level);

    /// <summary>
    /// The labels that a create or update would put into effect or change. Authorization must require their permissions for every
    /// update, including one that only scales, because each update admits the labels that were stored without effect.
    /// </summary>
    /// <param name="spec">The new spec.</param>
    /// <param name="stored">The service to update. With null, all labels of the spec are returned.</param>
    public static IEnumerable<(ServiceLabel Label, string Value)> GrantedBy(ServiceSpec? spec, Service? stored = null) =>
        from label in Rows
        let value = Requested(spec)[label]
        where value is not null && value != Of(stored)[label]
        select (label, value);

    /// <summary>The version of a spec that is being admitted. It records the level only if a label depends on it.</summary>
    /// <param name="spec">The new spec.</param>
    /// <param name="stored">The service to update; null for a new one.</param>
    /// <param name="index">The version of the stored service; 0 for a new one.</param>
    /// <param name="level">The level at which the labels were checked.</param>
    public static Version SpecVersionOf(ServiceSpec spec, Service? stored, ulong index, int level)
    {
        (SkepLabels wanted, SkepLabels had) = (Requested(spec), Of(stored));
        bool matters = had._recorded > 0 || Rows.Exists(label => label.Level > LabelLevel.Initial && wanted[label] is not null)
            || (wanted.NeededOfNode is not null && !Equals(spec.Task, stored?.Spec?.Task))
            || (HostOptions.NeedsDocker25(spec.Task) && !Equals(spec.Task.Container.Privileges, stored?.Spec?.Task?.Container?.Privileges))
            || (stored is not null && wanted.ReplacesTasksOf(had));
        return LabelLevel.Record(index, matters ? level : 0);
    }

    /// <summary>
    /// Whether tasks with other labels must be replaced to get these. Releases changed labels without replacing tasks, so a difference
    /// counts only if one side has a record of admission; an upgrade alone replaces nothing.
    /// </summary>
    public bool ReplacesTasksOf(SkepLabels other)
    {
        SkepLabels mine = this;
        return (_recorded > 0 || other._recorded > 0) && Rows.Exists(label => label.ReplacesTasks && mine[label] != other[label]);
    }

    private static string? ErrorOf(string label, string value, Func<string, object> parse)
    {
        try
        {
            parse(value);
            return null;
        }
        catch (NotationException e)
        {
            return $"label {label} is {UserText.Quote(UserText.Short(value))}: {e.Reason}";
        }
    }

    private static bool IsName(string value) =>
        value.Length is > 0 and <= 64 && value.All(static c => char.IsAsciiLetterOrDigit(c) || "-_.".Contains(c));

    private static string ParseNamespace(string entry) => Scalars.ParseChoice(entry, ["cgroup", "ipc", "pid", "uts"]);

    private static string ParseSecurityOption(string entry) =>
        entry == SecurityOptionSyntax.CustomSeccomp ? entry : SecurityOptionSyntax.Parse(entry);

    private static string? ValidateRoutes(string value) => ListLabel.Validate("skep.route", value, RouteEntry.Parse)
        ?? ListLabel.Parse(value, RouteEntry.Parse).CountBy(static route => route.Site).Where(static site => site.Value > 1)
            .Select(static site => $"label skep.route has {UserText.Short(site.Key)} twice: expected one port for each host and path")
            .FirstOrDefault();

    private static ServiceLabel Row(ServiceLabel label)
    {
        Rows.Add(label);
        return label;
    }
}
