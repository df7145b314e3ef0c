using System.Text;
using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Scheduling;

/// <summary>
/// What a task requires of a node, parsed once. Tasks of one service and spec version have the same requirements, so they share one
/// instance.
/// </summary>
public sealed class TaskRequirements
{
    private TaskRequirements(SwarmTask task)
    {
        TaskSpec spec = task.Spec ?? new();
        ServiceId = task.ServiceId;
        if (spec.Resources?.Reservations is { } reserved)
        {
            NanoCpus = Math.Max(0, reserved.NanoCpus);
            MemoryBytes = Math.Max(0, reserved.MemoryBytes);
            Generic = GenericAmounts.Requested(reserved.Generic);
        }
        if (spec.Placement is { } placement)
        {
            MaxReplicas = placement.MaxReplicas;
            Platforms = placement.Platforms;
            if (placement.Constraints.Count > 0)
            {
                if (Constraint.TryParse(placement.Constraints, out IReadOnlyList<Constraint>? constraints, out string? error))
                {
                    Constraints = constraints;
                }
                ConstraintError = error;
            }
            SpreadKeys = [.. placement.Preferences.Where(p => p.Spread is not null).Select(p => p.Spread.SpreadDescriptor)];
        }
        HostPorts = HostPort.Of(task);
        foreach (PortConfig port in HostPort.PublishedBy(task))
        {
            HasIngressPort |= port.PublishMode == PortConfig.Types.PublishMode.Ingress;
        }
        NetworkAcrossNodes = task.Networks.Select(static a => a.Network).FirstOrDefault(
            static n => n is not null && n.Spec?.Ingress != true && !EngineNetworks.Has(n)) is { } across
            ? across.Spec?.Annotations?.Name ?? across.Id
            : null;
        Plugins = PluginsOf(task, spec);
        NeedsEngine = spec.RuntimeCase == TaskSpec.RuntimeOneofCase.Container;
        RuntimeKind = spec.RuntimeCase == TaskSpec.RuntimeOneofCase.Generic ? spec.Generic.Kind : null;
        Label = SkepLabels.Of(task).NeededOfNode;
        NodeOnlyKey = Label is null ? KeyOfNodeOnlyParts() : $"{KeyOfNodeOnlyParts()}\nL{Label.Level}";
    }

    /// <summary>The service, whose tasks are spread; empty for a task without one.</summary>
    public string ServiceId { get; }

    /// <summary>The label that its node must understand, or null.</summary>
    public ServiceLabel? Label { get; }

    /// <summary>Reserved CPU; 1e9 is one core.</summary>
    public long NanoCpus { get; }

    /// <summary>Reserved memory.</summary>
    public long MemoryBytes { get; }

    /// <summary>Reserved CPU and memory, which count toward its share.</summary>
    public Quantities Quantities => new(NanoCpus, MemoryBytes);

    /// <summary>Reserved units of generic resources by kind.</summary>
    public IReadOnlyList<KeyValuePair<string, long>> Generic { get; } = [];

    /// <summary>Placement constraints.</summary>
    public IReadOnlyList<Constraint> Constraints { get; } = [];

    /// <summary>The parse error of the constraints; no node meets invalid ones. The control API rejects them.</summary>
    public string? ConstraintError { get; }

    /// <summary>Platforms it runs on; empty for any.</summary>
    public IReadOnlyList<Platform> Platforms { get; } = [];

    /// <summary>The maximum replicas per node; 0 for no limit.</summary>
    public ulong MaxReplicas { get; }

    /// <summary>The host ports that it needs.</summary>
    public IReadOnlyList<HostPort> HostPorts { get; }

    /// <summary>Whether it publishes a port on every node.</summary>
    public bool HasIngressPort { get; }

    /// <summary>A multi-host network of the task; null if it has none.</summary>
    public string? NetworkAcrossNodes { get; }

    /// <summary>Plugins its node must have.</summary>
    public IReadOnlyList<RequiredPlugin> Plugins { get; }

    /// <summary>Whether it runs in a container.</summary>
    public bool NeedsEngine { get; }

    /// <summary>The generic runtime it is for, or null.</summary>
    public string? RuntimeKind { get; }

    /// <summary>Node properties to spread over, highest priority first.</summary>
    public IReadOnlyList<string> SpreadKeys { get; } = [];

    /// <summary>Equal for requirements that pass the same node-only filters.</summary>
    public string NodeOnlyKey { get; private set; }

    /// <summary>What its volumes require. The task does not say where they are, so see <see cref="With"/>.</summary>
    public VolumeTies Volumes { get; private set; } = VolumeTies.None;

    public static TaskRequirements Of(SwarmTask task) => new(task);

    /// <summary>The requirements of a service's next task.</summary>
    public static TaskRequirements Of(Service service) => new(new SwarmTask
    {
        ServiceId = service.Id,
        ServiceAnnotations = service.Spec?.Annotations,
        SpecVersion = service.SpecVersion,
        Spec = service.Spec?.Task ?? new(),
        Endpoint = service.Endpoint ?? new Endpoint { Spec = service.Spec?.Endpoint ?? new() },
    });

    /// <summary>These requirements with those of the task's volumes.</summary>
    public TaskRequirements With(VolumeTies volumes)
    {
        if (volumes.IsEmpty)
        {
            return this;
        }
        var tied = (TaskRequirements)MemberwiseClone();
        tied.Volumes = volumes;
        tied.NodeOnlyKey += string.Concat(
            volumes.Held.Select(static v => $"\nV{v.NodeId}").Concat(volumes.Released.Select(static v => $"\nR{v.NodeId}")));
        return tied;
    }

    private static List<RequiredPlugin> PluginsOf(SwarmTask task, TaskSpec spec)
    {
        var plugins = new List<RequiredPlugin>();
        if (spec.RuntimeCase == TaskSpec.RuntimeOneofCase.Container)
        {
            foreach (Mount mount in spec.Container.Mounts)
            {
                if (mount.Type == Mount.Types.Type.Volume && mount.VolumeOptions?.DriverConfig?.Name is { Length: > 0 } driver
                    && driver != "local")
                {
                    plugins.Add(new("Volume", driver));
                }
            }
        }
        foreach (NetworkAttachment attachment in task.Networks)
        {
            if (attachment.Network?.DriverState?.Name is { Length: > 0 } driver)
            {
                plugins.Add(new(RequiredPlugin.Network, driver));
            }
        }
        if (spec.LogDriver?.Name is { Length: > 0 } log && log != "none")
        {
            plugins.Add(new("Log", log));
        }
        return plugins;
    }

    private string KeyOfNodeOnlyParts()
    {
        if (Constraints.Count == 0 && ConstraintError is null && Platforms.Count == 0
            && Plugins.Count == 0 && RuntimeKind is null && NetworkAcrossNodes is null)
        {
            return (NeedsEngine, HasIngressPort) switch
            {
                (false, false) => "",
                (true, false) => "E",
                (false, true) => "I",
                (true, true) => "EI",
            };
        }
        StringBuilder key = new StringBuilder(NeedsEngine ? "E" : "").Append(HasIngressPort ? "I" : "")
            .Append(NetworkAcrossNodes is null ? "" : "N").Append('\n').Append(RuntimeKind);
        foreach (Constraint c in Constraints)
        {
            key.Append("\nC").Append(c.Key).Append(c.Equal ? "==" : "!=").Append(c.Value);
        }
        foreach (Platform p in Platforms)
        {
            key.Append("\nP").Append(p.Os).Append('/').Append(p.Architecture);
        }
        foreach (RequiredPlugin p in Plugins)
        {
            key.Append("\nG").Append(p.Type).Append('/').Append(p.Name);
        }
        return key.Append("\nX").Append(ConstraintError).ToString();
    }
}

/// <summary>A plugin a task's node must have.</summary>
/// <param name="Type">"Volume", "Network" or "Log".</param>
/// <param name="Name">The driver's name; ":latest" is implied if there is no tag.</param>
public sealed record RequiredPlugin(string Type, string Name)
{
    /// <summary>The type of network drivers.</summary>
    public const string Network = "Network";
}
