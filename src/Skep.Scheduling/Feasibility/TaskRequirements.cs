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
    private string _keyWithoutKinds;
    private RequiredNetwork? _onSkepNodes;
    private RequiredNetwork? _onDockerEngines;

    private TaskRequirements(SwarmTask task)
    {
        TaskSpec spec = task.Spec ?? new();
        ServiceId = task.ServiceId;
        Stack = StackLabels.StackOf(task.ServiceAnnotations);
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
        Networks = task.Networks.Count == 0 ? [] : NetworksOf(task, spec);
        UnsupportedNetwork = Networks.FirstOrDefault(static n => n.WhyUnsupported is not null);
        EncryptedNetwork = Networks.FirstOrDefault(static n => n.IsEncrypted);
        Plugins = PluginsOf(task, spec);
        NeedsEngine = spec.RuntimeCase == TaskSpec.RuntimeOneofCase.Container;
        RuntimeKind = spec.RuntimeCase == TaskSpec.RuntimeOneofCase.Generic ? spec.Generic.Kind : null;
        Label = SkepLabels.Of(task).NeededOfNode;
        NeedsOwnNode = MaxReplicas == 1 && SkepLabels.Of(task).HasReplicatedVolumes;
        UsesBuiltInServices = SkepLabels.Of(task)[SkepLabels.Uses] is not null;
        _keyWithoutKinds = Label is null ? KeyOfNodeOnlyParts() : $"{KeyOfNodeOnlyParts()}\nL{Label.Level}";
        _keyWithoutKinds += UsesBuiltInServices ? "\nB" : "";
        HostOptions = RequiredHostOptions.Of(task);
        _keyWithoutKinds += HostOptions is null ? "" : $"\nH{HostOptions.Key}";
        HasClusterImage = ClusterImage.Is(spec.Container?.Image);
        _keyWithoutKinds += HasClusterImage ? "\nM" : "";
        DockerOption = PodmanSupport.FindUnsupported(task);
        _keyWithoutKinds += DockerOption is null ? "" : "\nO";
    }

    /// <summary>The service, whose tasks are spread; empty for a task without one.</summary>
    public string ServiceId { get; }

    /// <summary>The stack of its service, for advice; null if it has none.</summary>
    public string? Stack { get; }

    /// <summary>The label that its node must understand, or null.</summary>
    public ServiceLabel? Label { get; }

    /// <summary>What its host options require, or null.</summary>
    public RequiredHostOptions? HostOptions { get; }

    /// <summary>Whether its image is one of the cluster's, which Docker Engines and releases up to 0.2.0 cannot load.</summary>
    public bool HasClusterImage { get; }

    /// <summary>One of its options that Podman does not support, or null.</summary>
    public string? DockerOption { get; }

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

    /// <summary>Its multi-host networks. The task does not say where they are in use; <c>NetworkKinds.Tie</c> adds that.</summary>
    public IReadOnlyList<RequiredNetwork> Networks { get; private set; }

    /// <summary>A network that Skep nodes cannot attach it to, or null.</summary>
    public RequiredNetwork? UnsupportedNetwork { get; }

    /// <summary>One of its networks that is encrypted, or null.</summary>
    public RequiredNetwork? EncryptedNetwork { get; }

    /// <summary>Whether it has the label <c>skep.uses</c>, which needs a data path.</summary>
    public bool UsesBuiltInServices { get; }

    /// <summary>Whether it is a member of a service with the label <c>skep.replicated</c>, of which a node may have one.</summary>
    public bool NeedsOwnNode { get; }

    /// <summary>Plugins its node must have.</summary>
    public IReadOnlyList<RequiredPlugin> Plugins { get; }

    /// <summary>Whether it runs in a container.</summary>
    public bool NeedsEngine { get; }

    /// <summary>The generic runtime it is for, or null.</summary>
    public string? RuntimeKind { get; }

    /// <summary>Node properties to spread over, highest priority first.</summary>
    public IReadOnlyList<string> SpreadKeys { get; } = [];

    /// <summary>Equal for requirements that pass the same node-only filters.</summary>
    public string NodeOnlyKey => _keyWithoutKinds + (_onSkepNodes is null ? "" : "\nS") + (_onDockerEngines is null ? "" : "\nD");

    /// <summary>What its volumes require. The task does not say where they are, so see <see cref="With(VolumeTies)"/>.</summary>
    public VolumeTies Volumes { get; private set; } = VolumeTies.None;

    public static TaskRequirements Of(SwarmTask task) => new(task);

    /// <summary>The requirements of a service's next task.</summary>
    /// <param name="service">The service.</param>
    /// <param name="networks">Its networks, as they are allocated; without them, it requires none.</param>
    public static TaskRequirements Of(Service service, IEnumerable<Network>? networks = null) => new(new SwarmTask
    {
        Networks = { (networks ?? []).Select(static n => new NetworkAttachment { Network = n }) },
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
        tied._keyWithoutKinds += string.Concat(
            volumes.Held.Select(static v => $"\nV{v.NodeId}").Concat(volumes.Released.Select(static v => $"\nR{v.NodeId}")));
        tied._keyWithoutKinds += volumes.Undecided is null ? "" : "\nU";
        return tied;
    }

    /// <summary>These requirements with what is known about the use of each network.</summary>
    public TaskRequirements With(Func<RequiredNetwork, RequiredNetwork> use)
    {
        var tied = (TaskRequirements)MemberwiseClone();
        tied.Networks = [.. Networks.Select(use)];
        tied._onSkepNodes = tied.Networks.FirstOrDefault(static n => n.InUseOn == NodeKind.Skep);
        tied._onDockerEngines = tied.Networks.FirstOrDefault(static n => n.InUseOn == NodeKind.DockerEngine);
        return tied;
    }

    /// <summary>These requirements once its networks are in use on a kind of node.</summary>
    public TaskRequirements On(NodeKind kind) => With(network => network with { InUseOn = kind });

    /// <summary>A network that rules out a kind of node, because it is in use on the other; null if there is none.</summary>
    public RequiredNetwork? NetworkAgainst(NodeKind kind) => kind == NodeKind.Skep ? _onDockerEngines : _onSkepNodes;

    /// <summary>
    /// These requirements for each kind of node that is still open, the preferred one first: where the networks were last in use, or else
    /// Skep nodes, because only they have ingress ports.
    /// </summary>
    public IReadOnlyList<TaskRequirements> Alternatives() =>
        Networks.Count == 0 || UnsupportedNetwork is not null || _onSkepNodes is not null || _onDockerEngines is not null ? [this]
        : Networks.Min(static n => n.LastUsedOn) == NodeKind.DockerEngine ? [On(NodeKind.DockerEngine), On(NodeKind.Skep)]
        : [On(NodeKind.Skep), On(NodeKind.DockerEngine)];

    private static List<RequiredNetwork> NetworksOf(SwarmTask task, TaskSpec spec) =>
    [
        .. task.Networks.Select(static a => a.Network).Where(static n => n is not null && n.Spec?.Ingress != true && !EngineNetworks.Has(n))
            .Select(n => new RequiredNetwork(
                n.Id,
                n.Spec?.Annotations?.Name ?? n.Id,
                spec.Generic is null ? OverlayNetworks.WhyUnsupported(n) : "only containers can attach to it")
            {
                IsEncrypted = OverlayNetworks.IsEncrypted(n),
            }),
    ];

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
            && Plugins.Count == 0 && RuntimeKind is null && Networks.Count == 0)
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
            .Append(Networks.Count == 0 ? "" : UnsupportedNetwork is null ? "N" : "U").Append(EncryptedNetwork is null ? "" : "W")
            .Append('\n').Append(RuntimeKind);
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
