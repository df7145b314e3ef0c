using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Explains why no node can run a task: how many nodes fail each check, which node is closest, and how to fix it.</summary>
internal static class PlacementExplainer
{
    private const int NodesNamed = 3;

    /// <summary>Explains why a task has no node. Pure.</summary>
    /// <param name="task">The requirements of the task.</param>
    /// <param name="nodes">The nodes it may run on, with their used resources.</param>
    public static Reason Explain(TaskRequirements task, IReadOnlyList<NodeState> nodes)
    {
        if (ForVolume(task, nodes) is { } waiting)
        {
            return waiting;
        }
        if (nodes.Count == 0)
        {
            return new()
            {
                Kind = Reason.Types.Kind.NoNode,
                Summary = "there is no node to run it on",
                Mend = "Join a node to the cluster.",
            };
        }
        ILookup<FeasibilityFilters, NodeState> byFilter = nodes.ToLookup(n => Feasibility.FirstFailure(task, n));
        int fitting = byFilter[FeasibilityFilters.None].Count();
        if (fitting > 0)
        {
            return new()
            {
                Kind = Reason.Types.Kind.NotScheduled,
                Summary = $"{Count(fitting)} can run it; the scheduler has not scheduled it yet",
            };
        }
        List<FilterExplanation> filters =
        [
            .. NoSuitableNode.Order
                .Where(byFilter.Contains)
                .Select(f => Explain(f, task, [.. byFilter[f]]))
                .OrderByDescending(f => f.Nodes),
        ];
        // A node that is running but lacks something helps the user more than one that is down.
        FilterExplanation first = filters.FirstOrDefault(f => f.Filter != NameOf(FeasibilityFilters.Ready)) ?? filters[0];
        return new()
        {
            Kind = Reason.Types.Kind.NoNode,
            Summary = string.Join("; ", filters.OrderBy(f => f == first ? 0 : 1).Select(f => f.Summary)),
            Mend = first.Mend,
            Filters = { filters },
        };
    }

    /// <summary>Explains why a task waits for the node of a volume; null if it does not.</summary>
    public static Reason? ForVolume(TaskRequirements task, IReadOnlyCollection<NodeState> nodes)
    {
        if (VolumeWait.Of(task, id => nodes.FirstOrDefault(n => n.Node.Id == id)) is not { } wait
            || (task.Volumes.Held.Count == 0 && nodes.Any(n => Feasibility.Fits(task, n))))
        {
            return null;
        }
        FilterExplanation? lack = wait.Node is null ? null : Explain(wait.Failure, task, [wait.Node]);
        string summary = lack is null ? wait.Summary : $"{wait.Summary}: {lack.Summary}";
        string advice = lack is null ? wait.Advice : $"{lack.Mend} {wait.Advice}";
        var filter = new FilterExplanation
        {
            Filter = NameOf(FeasibilityFilters.Volume),
            Nodes = (uint)nodes.Count,
            Summary = summary,
            Mend = advice,
        };
        return new() { Kind = Reason.Types.Kind.NoNode, Summary = summary, Mend = advice, Filters = { filter } };
    }

    /// <summary>Explains why a task's share cannot admit it.</summary>
    public static Reason Explain(RoleShortage shortage) =>
        new() { Kind = Reason.Types.Kind.NoShare, Summary = shortage.Summary, Mend = shortage.Advice };

    private static string NameOf(FeasibilityFilters filter) => filter switch
    {
        FeasibilityFilters.HostPorts => "host-ports",
        FeasibilityFilters.MaxReplicas => "max-replicas",
        FeasibilityFilters.NetworkKind => "network-kind",
        FeasibilityFilters.DataPath => "data-path",
        FeasibilityFilters.HostOptions => "host-options",
        FeasibilityFilters.ClusterImage => "cluster-image",
        FeasibilityFilters.Podman => "podman",
        _ => filter.ToString().ToLowerInvariant(),
    };

    /// <summary>Explains why one filter rejects these nodes.</summary>
    public static FilterExplanation Explain(FeasibilityFilters filter, TaskRequirements task, List<NodeState> nodes)
    {
        FilterExplanation explanation = filter switch
        {
            FeasibilityFilters.Ready => Unavailable(nodes),
            FeasibilityFilters.Resources => ResourceExplainer.Explain(task, nodes),
            FeasibilityFilters.Constraints => Constraints(task, nodes),
            _ => Other(filter, task, nodes),
        };
        explanation.Filter = NameOf(filter);
        explanation.Nodes = (uint)nodes.Count;
        return explanation;
    }

    private static FilterExplanation Unavailable(List<NodeState> nodes)
    {
        var text = new List<string>();
        string advice = "";
        foreach (IGrouping<string, NodeState> group in nodes.GroupBy(n => StateOf(n.Node)).OrderByDescending(g => g.Count()))
        {
            text.Add($"{Count(group.Count())} {group.Key} ({Names(group)})");
            string name = ObjectNames.Of(group.First().Node);
            if (advice.Length == 0)
            {
                advice = group.Key is "drained" or "paused"
                    ? $"swarmctl node activate {name}"
                    : $"Start swarmd on {name}, or join another node.";
            }
        }
        return new() { NearestNode = ObjectNames.Of(nodes[0].Node), Summary = string.Join(", ", text), Mend = advice };
    }

    private static string StateOf(Node node) => (node.Status?.State, node.Spec?.Availability) switch
    {
        (NodeStatus.Types.State.Ready, NodeSpec.Types.Availability.Drain) => "drained",
        (NodeStatus.Types.State.Ready, NodeSpec.Types.Availability.Pause) => "paused",
        (NodeStatus.Types.State.Ready, _) when NodeTraits.IsShuttingDown(node.Description) => "shutting down",
        (NodeStatus.Types.State.Down, _) => "down",
        (NodeStatus.Types.State.Disconnected, _) => "disconnected",
        _ when NodeMessages.IsHeld(node) => "silent",
        _ => "not registered yet",
    };

    private static FilterExplanation Constraints(TaskRequirements task, List<NodeState> nodes)
    {
        if (task.ConstraintError is { } error)
        {
            return new() { Summary = $"invalid constraint: {error}", Mend = "Write the constraint as key==value or key!=value." };
        }
        NodeState nearest = nodes.MinBy(n => task.Constraints.Count(c => !c.IsMetBy(n.Node)))!;
        string name = ObjectNames.Of(nearest.Node);
        List<Constraint> unmet = [.. task.Constraints.Where(c => !c.IsMetBy(nearest.Node))];
        IEnumerable<string> text = unmet.Select(c => ConstraintMatching.ValueOf(c.Key, nearest.Node) is var value && value == name
            ? $"requires {c}"
            : $"requires {c}; {name} has {(value is { Length: > 0 } ? value : "none")}");
        Constraint first = unmet[0];
        string advice = first.Equal && first.Key.StartsWith(ConstraintMatching.NodeLabelPrefix, StringComparison.OrdinalIgnoreCase)
            ? $"swarmctl node update {name} --label-add {first.Key[ConstraintMatching.NodeLabelPrefix.Length..]}={first.Value}, "
            + "or change --constraint."
            : "Change --constraint, or join a node that meets it.";
        return new()
        {
            NearestNode = name,
            Summary = $"{Count(nodes.Count)} not meeting constraints: {string.Join(", ", text)}",
            Mend = advice,
        };
    }

    private static FilterExplanation Other(FeasibilityFilters filter, TaskRequirements task, List<NodeState> nodes)
    {
        NodeState nearest = nodes[0];
        string name = ObjectNames.Of(nearest.Node);
        FeasibilityFailure? FailureOn(NodeState node) => FeasibilityReport.Of(task, node).FirstOrDefault(f => f.Filter == filter);
        FeasibilityFailure? failure = FailureOn(nearest);

        // Each node has its own reason for lacking a data path.
        IEnumerable<string> causes = nodes
            .GroupBy(n => filter == FeasibilityFilters.DataPath ? ServiceNetworking.WhyNoDataPath(n.Node) : "")
            .Take(NodesNamed).Select(static same => same.ToList()).Select(same =>
                $"{ObjectNames.Of(same[0].Node)}{(same.Count > 1 ? $" and {same.Count - 1} more" : "")}: {FailureOn(same[0])?.Available}");
        return new()
        {
            NearestNode = name,
            Summary = failure is null ? $"{filter} fails on {Count(nodes.Count)}"
                : $"requires {failure.Requested} ({failure.What}); {string.Join("; ", causes)}",
            Mend = FeasibilityReport.Remedy(filter, task, nearest.Node),
        };
    }

    private static string Count(int nodes) => nodes == 1 ? "1 node" : $"{nodes} nodes";

    private static string Names(IEnumerable<NodeState> nodes)
    {
        List<string> names = [.. nodes.Select(n => ObjectNames.Of(n.Node)).Order(StringComparer.Ordinal)];
        return string.Join(", ", names.Take(NodesNamed)) + (names.Count > NodesNamed ? ", …" : "");
    }
}
