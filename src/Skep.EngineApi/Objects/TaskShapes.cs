using Docker.Swarmkit.V1;
using Skep.EngineApi.Json;
using Skep.Specs.Routes;
using Condition = Docker.Swarmkit.V1.RestartPolicy.Types.RestartCondition;
using TaskStatus = Docker.Swarmkit.V1.TaskStatus;

namespace Skep.EngineApi.Objects;

internal static class TaskShapes
{
    public static readonly Shape<NetworkAttachmentConfig> Attachment = new Shape<NetworkAttachmentConfig>()
        .Value("Target", Codec.Text with { Read = static s => s.Options.NetworkId(s.Text) }, n => n.Target, (n, v) => n.Target = v)
        .Texts("Aliases", n => n.Aliases)
        .Map("DriverOpts", n => n.DriverAttachmentOpts, since: 30);

    private static readonly Codec<TaskState> State = Codec.Names<TaskState>(null);

    // JSON has the limit of processes here, and the spec has it in the container. So these two shapes describe the whole task spec.
    private static readonly Shape<TaskSpec> Limits = new Shape<TaskSpec>()
        .Then((sent, t) => _ = sent.IsAbsent ? null : LimitsOf(t))
        .Value("NanoCPUs", Codec.Int64, t => t.Resources?.Limits?.NanoCpus ?? 0, (t, v) => LimitsOf(t).NanoCpus = v)
        .Value("MemoryBytes", Codec.Int64, t => t.Resources?.Limits?.MemoryBytes ?? 0, (t, v) => LimitsOf(t).MemoryBytes = v)
        .Value("Pids", Codec.Int64, t => t.Container?.PidsLimit ?? 0, (t, v) => t.Container?.PidsLimit = v, since: 41);

    private static readonly Shape<TaskSpec> Resources = new Shape<TaskSpec>()
        .Then((sent, t) => t.Resources ??= sent.IsAbsent ? null : new())
        .Group("Limits", Limits, HasLimits)
        .Message(
            "Reservations",
            CommonShapes.Resources,
            t => t.Resources?.Reservations,
            (t, v) => t.Resources.Reservations = v,
            isSection: true);

    private static readonly Shape<RestartPolicy> Restart = new Shape<RestartPolicy>()
        .Value("Condition", Codec.Names<Condition>(Condition.Any), r => r.Condition, (r, v) => r.Condition = v)
        .Value("Delay", Codec.OptionalDuration, r => r.Delay, (r, v) => r.Delay = v)
        .Value("MaxAttempts", Codec.UInt64, r => r.MaxAttempts, (r, v) => r.MaxAttempts = v, always: true)
        .Value("Window", Codec.OptionalDuration, r => r.Window, (r, v) => r.Window = v);

    private static readonly Shape<PlacementPreference> Preference = new Shape<PlacementPreference>().Message(
        "Spread",
        new Shape<SpreadOver>().Text("SpreadDescriptor", s => s.SpreadDescriptor, (s, v) => s.SpreadDescriptor = v, always: true),
        p => p.Spread,
        (p, v) => p.Spread = v);

    private static readonly Shape<Placement> Placement = new Shape<Placement>()
        .Texts("Constraints", p => p.Constraints)
        .List("Preferences", Preference, p => p.Preferences, p => p.Spread?.SpreadDescriptor ?? "", since: 28)
        .Value("MaxReplicas", Codec.UInt64, p => p.MaxReplicas, (p, v) => p.MaxReplicas = v, since: 40)
        .List("Platforms", CommonShapes.Platform, p => p.Platforms, p => $"{p.Os}/{p.Architecture}", isSet: true, since: 30);

    public static readonly Shape<TaskSpec> Spec = new Shape<TaskSpec>()
        .Message("ContainerSpec", ContainerShapes.Container, t => t.Container, (t, v) => t.Container = v)
        .Message("NetworkAttachmentSpec", new Shape<NetworkAttachmentSpec>().Text("ContainerID", a => a.ContainerId), t => t.Attachment)
        .Group("Resources", Resources, t => t.Resources is not null || HasLimits(t))
        .Message("RestartPolicy", Restart, t => t.Restart, (t, v) => t.Restart = v)
        .Message("Placement", Placement, t => t.Placement, (t, v) => t.Placement = v, isSection: true)
        .List("Networks", Attachment, t => t.Networks, n => n.Target)
        .Message("LogDriver", CommonShapes.Driver, t => t.LogDriver, (t, v) => t.LogDriver = v)
        .Value("ForceUpdate", Codec.UInt64, t => t.ForceUpdate, (t, v) => t.ForceUpdate = v, always: true, since: 25);

    private static readonly Shape<ContainerStatus> ContainerStatus = new Shape<ContainerStatus>()
        .Text("ContainerID", c => c.ContainerId, always: true)
        .Value("PID", Codec.Int32, c => c.Pid, always: true)
        .Value("ExitCode", Codec.Int32, c => c.ExitCode, always: true);

    private static readonly Shape<TaskStatus> Status = new Shape<TaskStatus>()
        .Value("Timestamp", Codec.Time, s => s.Timestamp, always: true)
        .Value("State", State, s => s.State)
        .Text("Message", s => s.Message)
        .Text("Err", s => s.Err)
        .Message("ContainerStatus", ContainerStatus, s => s.Container)
        .Message("PortStatus", new Shape<PortStatus>().List("Ports", CommonShapes.Port, p => p.Ports), PublishedPorts, always: true);

    private static PortStatus PublishedPorts(TaskStatus status) => new() { Ports = { ImagePort.PublishedIn(status.PortStatus) } };

    private static readonly Shape<NetworkAttachment> Network = new Shape<NetworkAttachment>()
        .Message("Network", NetworkShapes.OfTask, n => n.Network, always: true)
        .Texts("Addresses", n => [.. n.Addresses.Where(static a => CommonShapes.Prefix(a).Length > 0)]);

    private static readonly Shape<VolumeAttachment> Volume =
        new Shape<VolumeAttachment>().Text("ID", v => v.Id).Text("Source", v => v.Source).Text("Target", v => v.Target);

    public static readonly Shape<SwarmTask> Task = CommonShapes.Stored<SwarmTask>()
        .With(CommonShapes.Annotated<SwarmTask>(t => t.Annotations ??= new()))
        .Message("Spec", Spec, t => t.Spec, always: true)
        .Text("ServiceID", t => t.ServiceId)
        .Value("Slot", Codec.UInt64, t => t.Slot)
        .Text("NodeID", t => t.NodeId)
        .Message("Status", Status, t => t.Status, always: true)
        .Value("DesiredState", State, t => t.DesiredState)
        .List("NetworksAttachments", Network, t => t.Networks)
        .List("GenericResources", CommonShapes.GenericResource, t => t.AssignedGenericResources)
        .Message("JobIteration", CommonShapes.Version, t => t.JobIteration)
        .List("Volumes", Volume, t => t.Volumes);

    private static bool HasLimits(TaskSpec task) => task.Resources?.Limits is not null || task.Container is { PidsLimit: not 0 };

    private static Resources LimitsOf(TaskSpec task) => (task.Resources ??= new()).Limits ??= new();
}
