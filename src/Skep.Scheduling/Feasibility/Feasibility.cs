using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;

namespace Skep.Scheduling;

/// <summary>
/// Decides whether a task can run on a node, and if not, why. Shared by the scheduler, the orchestrators, the constraint enforcer and the
/// explanations of pending tasks. Pure.
/// </summary>
public static class Feasibility
{
    /// <summary>The first filter, in order, that rejects the node; None when the task can run there.</summary>
    public static FeasibilityFilters FirstFailure(TaskRequirements task, NodeState node, FeasibilityFilters look = FeasibilityFilters.All)
    {
        if ((look & FeasibilityFilters.Volume) != 0 && !task.Volumes.Allow(node.Node.Id))
        {
            return FeasibilityFilters.Volume;
        }
        if ((look & FeasibilityFilters.Ready) != 0 && !IsReady(node.Node))
        {
            return FeasibilityFilters.Ready;
        }
        if ((look & FeasibilityFilters.Resources) != 0 && !HasResources(task, node))
        {
            return FeasibilityFilters.Resources;
        }
        if ((look & FeasibilityFilters.Plugins) != 0 && !HasPlugins(task, node.Node))
        {
            return FeasibilityFilters.Plugins;
        }
        if ((look & FeasibilityFilters.Constraints) != 0 && (task.ConstraintError is not null || !task.Constraints.AreMetBy(node.Node)))
        {
            return FeasibilityFilters.Constraints;
        }
        if ((look & FeasibilityFilters.Platform) != 0 && !IsOnPlatform(task, node.Node))
        {
            return FeasibilityFilters.Platform;
        }
        if ((look & FeasibilityFilters.HostPorts) != 0 && !HasHostPorts(task, node))
        {
            return FeasibilityFilters.HostPorts;
        }
        if ((look & FeasibilityFilters.MaxReplicas) != 0 && task.MaxReplicas > 0
            && (ulong)node.ActiveTasksOf(task.ServiceId) >= task.MaxReplicas)
        {
            return FeasibilityFilters.MaxReplicas;
        }
        if ((look & FeasibilityFilters.Engine) != 0 && task.NeedsEngine && !NodeTraits.HasEngine(node.Node.Description))
        {
            return FeasibilityFilters.Engine;
        }
        if ((look & FeasibilityFilters.Runtime) != 0 && task.RuntimeKind is { } kind && !NodeTraits.HasRuntime(node.Node.Description, kind))
        {
            return FeasibilityFilters.Runtime;
        }
        if ((look & FeasibilityFilters.Ingress) != 0 && task.HasIngressPort && !SkepMark.IsOn(node.Node))
        {
            return FeasibilityFilters.Ingress;
        }
        if (task.Networks.Count > 0 && FirstNetworkFailure(task, node.Node, look) is not FeasibilityFilters.None and var failure)
        {
            return failure;
        }
        if ((look & FeasibilityFilters.Labels) != 0 && task.Label is { } label && LabelLevel.Of(node.Node) < label.Level)
        {
            return FeasibilityFilters.Labels;
        }
        if ((look & FeasibilityFilters.DataPath) != 0 && task.UsesBuiltInServices && LacksDataPath(task, node.Node))
        {
            return FeasibilityFilters.DataPath;
        }
        if ((look & FeasibilityFilters.HostOptions) != 0 && task.HostOptions?.AreMetBy(node.Node) == false)
        {
            return FeasibilityFilters.HostOptions;
        }
        if ((look & FeasibilityFilters.ClusterImage) != 0 && task.HasClusterImage && !node.Node.Supports(Feature.ClusterImages))
        {
            return FeasibilityFilters.ClusterImage;
        }
        if ((look & FeasibilityFilters.Podman) != 0 && task.DockerOption is not null && NodeTraits.HasPodman(node.Node.Description))
        {
            return FeasibilityFilters.Podman;
        }
        return FeasibilityFilters.None;
    }

    /// <summary>Whether the task can run there.</summary>
    public static bool Fits(TaskRequirements task, NodeState node, FeasibilityFilters look = FeasibilityFilters.All) =>
        FirstFailure(task, node, look) == FeasibilityFilters.None;

    /// <summary>
    /// The tasks that must leave a node: it no longer meets their constraints, or their reservations no longer fit. Older tasks have
    /// priority.
    /// </summary>
    public static IEnumerable<SwarmTask> NoLongerFitting(Node node, IEnumerable<SwarmTask> tasksOnNode) =>
        NoLongerFitting(node, tasksOnNode, TaskRequirements.Of);

    /// <inheritdoc cref="NoLongerFitting(Node, IEnumerable{SwarmTask})"/>
    /// <param name="requirementsOf">May return the same for tasks with the same spec.</param>
    public static IEnumerable<SwarmTask> NoLongerFitting(
        Node node, IEnumerable<SwarmTask> tasksOnNode, Func<SwarmTask, TaskRequirements> requirementsOf)
    {
        var state = new NodeState(node);
        foreach (SwarmTask task in tasksOnNode)
        {
            if (Fits(requirementsOf(task), state, FeasibilityFilters.Staying))
            {
                state.Put(task);
            }
            else
            {
                yield return task;
            }
        }
    }

    /// <summary>Whether a node accepts new tasks at all.</summary>
    public static bool IsReady(Node node) =>
        node.Status?.State == NodeStatus.Types.State.Ready && !NodeTraits.IsShuttingDown(node.Description)
        && (node.Spec?.Availability ?? NodeSpec.Types.Availability.Active) == NodeSpec.Types.Availability.Active;

    /// <summary>Whether a task's platform matches the node's. Architecture aliases are equal, and empty matches any.</summary>
    public static bool IsSamePlatform(Platform wanted, Platform node) =>
        (wanted.Os.Length == 0 || wanted.Os == node.Os)
        && (wanted.Architecture.Length == 0 || Architecture(wanted.Architecture) == Architecture(node.Architecture));

    /// <summary>
    /// Whether a node has a plugin. A node that lists no log drivers is assumed to have all, because old nodes list none.
    /// </summary>
    public static bool HasPlugin(RequiredPlugin plugin, Node node)
    {
        bool typeSeen = false;
        foreach (PluginDescription p in node.Description!.Engine.Plugins)
        {
            if (p.Type == plugin.Type)
            {
                typeSeen = true;
                if (p.Name == plugin.Name || (p.Name.Length == plugin.Name.Length + 7
                    && p.Name.EndsWith(":latest", StringComparison.Ordinal) && p.Name.StartsWith(plugin.Name, StringComparison.Ordinal)))
                {
                    return true;
                }
            }
        }
        return plugin.Type == "Log" && !typeSeen;
    }

    private static FeasibilityFilters FirstNetworkFailure(TaskRequirements task, Node node, FeasibilityFilters look)
    {
        if ((look & FeasibilityFilters.Network) != 0 && SkepMark.IsOn(node) && !ProvidesNetworks(task, node))
        {
            return FeasibilityFilters.Network;
        }
        if ((look & FeasibilityFilters.NetworkKind) != 0 && task.NetworkAgainst(RequiredNetwork.KindOf(node)) is not null)
        {
            return FeasibilityFilters.NetworkKind;
        }
        bool lacksDataPath = (look & FeasibilityFilters.DataPath) != 0 && LacksDataPath(task, node);
        return lacksDataPath ? FeasibilityFilters.DataPath : FeasibilityFilters.None;
    }

    private static bool ProvidesNetworks(TaskRequirements task, Node skepNode) => task.UnsupportedNetwork is null
        && (task.EncryptedNetwork is null || EncryptionLabels.AppliedBy(skepNode).Phase == V1.EncryptionPhase.Require);

    private static bool LacksDataPath(TaskRequirements task, Node node) =>
        SkepMark.IsOn(node) && (DataPathLabels.EndpointOf(node) is null || EncryptionLabels.IsCutOff(node)
            || (task.NeedsEngine && DataPathLabels.ValueOf(node, DataPathLabels.Blocked).Length > 0));

    private static bool HasResources(TaskRequirements task, NodeState node)
    {
        // A task that does not request a resource fits even if that resource is overcommitted.
        if ((task.NanoCpus > 0 && task.NanoCpus > node.FreeNanoCpus) || (task.MemoryBytes > 0 && task.MemoryBytes > node.FreeMemoryBytes))
        {
            return false;
        }
        for (int i = 0; i < task.Generic.Count; i++)
        {
            if (task.Generic[i].Value > 0 && task.Generic[i].Value > node.FreeGeneric(task.Generic[i].Key))
            {
                return false;
            }
        }
        return true;
    }

    private static bool HasPlugins(TaskRequirements task, Node node)
    {
        // A node without an engine has no such plugins, and other filters report that.
        if (task.Plugins.Count > 0 && node.Description?.Engine is not null)
        {
            // Skep's agent does not use its engine's network drivers; another filter checks its networks.
            bool drives = !SkepMark.IsOn(node);
            for (int i = 0; i < task.Plugins.Count; i++)
            {
                if ((drives || task.Plugins[i].Type != RequiredPlugin.Network) && !HasPlugin(task.Plugins[i], node))
                {
                    return false;
                }
            }
        }
        return true;
    }

    private static bool IsOnPlatform(TaskRequirements task, Node node)
    {
        if (task.Platforms.Count == 0)
        {
            return true;
        }
        for (int i = 0; i < task.Platforms.Count; i++)
        {
            if (node.Description?.Platform is { } platform && IsSamePlatform(task.Platforms[i], platform))
            {
                return true;
            }
        }
        return false;
    }

    private static bool HasHostPorts(TaskRequirements task, NodeState node)
    {
        for (int i = 0; i < task.HostPorts.Count; i++)
        {
            if (node.IsUsed(task.HostPorts[i]))
            {
                return false;
            }
        }
        return true;
    }

    private static string Architecture(string name) => name switch
    {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        _ => name,
    };
}
