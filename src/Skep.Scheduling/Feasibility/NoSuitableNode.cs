namespace Skep.Scheduling;

/// <summary>
/// Summarizes over all nodes why a task cannot be scheduled, in SwarmKit's words (moby/swarmkit manager/scheduler/filter.go). Each node
/// counts for the first filter that rejects it, and the filter with the most nodes comes first.
/// </summary>
public sealed class NoSuitableNode
{
    /// <summary>Every filter in the order of checking.</summary>
    public static readonly IReadOnlyList<FeasibilityFilters> Order =
    [
        FeasibilityFilters.Volume,
        FeasibilityFilters.Ready,
        FeasibilityFilters.Resources,
        FeasibilityFilters.Plugins,
        FeasibilityFilters.Constraints,
        FeasibilityFilters.Platform,
        FeasibilityFilters.HostPorts,
        FeasibilityFilters.MaxReplicas,
        FeasibilityFilters.Engine,
        FeasibilityFilters.Runtime,
        FeasibilityFilters.Ingress,
        FeasibilityFilters.Network,
        FeasibilityFilters.NetworkKind,
        FeasibilityFilters.DataPath,
        FeasibilityFilters.Labels,
        FeasibilityFilters.HostOptions,
        FeasibilityFilters.ClusterImage,
        FeasibilityFilters.Podman,
    ];

    private readonly int[] _nodesByFilter = new int[Order.Count];

    /// <summary>Counts over nodes.</summary>
    public static NoSuitableNode Of(TaskRequirements task, IEnumerable<NodeState> nodes)
    {
        var result = new NoSuitableNode();
        foreach (NodeState node in nodes)
        {
            result.Count(Feasibility.FirstFailure(task, node));
        }
        return result;
    }

    /// <summary>Why a task's preassigned node rejects it, without the "no suitable node" prefix.</summary>
    public static string Of(FeasibilityFilters failure) =>
        Explain(failure, 1);

    public void Count(FeasibilityFilters failure)
    {
        if (failure != FeasibilityFilters.None)
        {
            _nodesByFilter[System.Numerics.BitOperations.TrailingZeroCount((int)failure)]++;
        }
    }

    /// <summary>The text for a task's status: "no suitable node (…; …)".</summary>
    public override string ToString()
    {
        string[] explanations =
        [
            .. Enumerable.Range(0, _nodesByFilter.Length)
                .Where(i => _nodesByFilter[i] > 0)
                .OrderByDescending(i => _nodesByFilter[i])
                .Select(i => Explain((FeasibilityFilters)(1 << i), _nodesByFilter[i])),
        ];
        return explanations.Length == 0 ? "no suitable node" : $"no suitable node ({string.Join("; ", explanations)})";
    }

    private static string Explain(FeasibilityFilters filter, int count)
    {
        string nodes = count == 1 ? "1 node" : $"{count} nodes";
        return filter switch
        {
            FeasibilityFilters.Ready => $"{nodes} not available for new tasks",
            FeasibilityFilters.Resources => $"insufficient resources on {nodes}",
            FeasibilityFilters.Plugins => $"missing plugin on {nodes}",
            FeasibilityFilters.Constraints => $"scheduling constraints not satisfied on {nodes}",
            FeasibilityFilters.Platform => $"unsupported platform on {nodes}",
            FeasibilityFilters.HostPorts => $"host-mode port already in use on {nodes}",
            FeasibilityFilters.MaxReplicas => "max replicas per node limit exceed",
            FeasibilityFilters.Engine => $"no container engine on {nodes}",
            FeasibilityFilters.Runtime => $"runtime not available on {nodes}",
            FeasibilityFilters.Ingress =>
                $"ingress ports not supported by the Docker agent on {nodes}, whose routing mesh requires IP_VS: publish in host mode",
            FeasibilityFilters.Network => $"network not supported by the Skep agent on {nodes}",
            FeasibilityFilters.NetworkKind => $"network cannot span Skep nodes and Docker Engines, which excludes {nodes}",
            FeasibilityFilters.DataPath => $"no data path on {nodes}",
            FeasibilityFilters.Volume => $"volume not usable on {nodes}",
            FeasibilityFilters.Labels => $"skep.* label not supported by the agent on {nodes}",
            FeasibilityFilters.HostOptions => $"host options not allowed on {nodes}",
            FeasibilityFilters.Podman => $"options not supported by Podman on {nodes}",
            FeasibilityFilters.ClusterImage => $"the cluster's images not supported by the agent on {nodes}",
            _ => "",
        };
    }
}
