using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Explains in one sentence why some tasks of a service do not fit, and how to fix it. Pure.</summary>
internal static class ShortageExplainer
{
    /// <summary>Explains why none of the nodes accepts another task.</summary>
    /// <param name="task">The requirements of each task.</param>
    /// <param name="nodes">The nodes, including the tasks that did fit.</param>
    /// <param name="omitsNodes">Whether nodes on which a task fits are left out, as for a global service.</param>
    public static Reason Explain(TaskRequirements task, IReadOnlyCollection<NodeState> nodes, bool omitsNodes = false)
    {
        if (PlacementExplainer.ForVolume(task, nodes) is { } waiting)
        {
            return waiting;
        }
        if (nodes.Count == 0)
        {
            return PlacementExplainer.Explain(task, []);
        }

        // Suitable but full nodes are more informative than unsuitable ones, which are more informative than unavailable ones.
        ILookup<FeasibilityFilters, NodeState> byFilter = nodes.ToLookup(n => FirstFailure(task, n));
        FeasibilityFilters filter = byFilter
            .OrderByDescending(static g => (g.Key & FeasibilityFilters.Usage) != 0)
            .ThenBy(static g => g.Key == FeasibilityFilters.Ready)
            .ThenByDescending(static g => (g.Key & (FeasibilityFilters.Networks | FeasibilityFilters.Podman)) != 0)
            .ThenByDescending(static g => g.Count())
            .First().Key;
        List<NodeState> refusing = [.. byFilter[filter]];
        FilterExplanation explanation = PlacementExplainer.Explain(filter, task, refusing);
        string no = omitsNodes ? "no other ready node"
            : byFilter.Count(static g => g.Key != FeasibilityFilters.Ready) > 1 ? "no otherwise suitable node" : "no ready node";
        return new()
        {
            Kind = Reason.Types.Kind.NoNode,
            Summary = Sentence(filter, task, refusing, explanation, no),
            Mend = explanation.Mend,
            Filters = { explanation },
        };
    }

    private static FeasibilityFilters FirstFailure(TaskRequirements task, NodeState node) =>
        Feasibility.FirstFailure(task, node, FeasibilityFilters.NodeOnly) is var byItself and not FeasibilityFilters.None
            ? byItself
            : Feasibility.FirstFailure(task, node, FeasibilityFilters.Usage);

    private static string Sentence(
        FeasibilityFilters filter, TaskRequirements task, List<NodeState> nodes, FilterExplanation explanation, string no)
    {
        return filter switch
        {
            FeasibilityFilters.Ready => $"no node accepts new tasks: {explanation.Summary}",
            FeasibilityFilters.Resources => ResourceExplainer.InShort(task, nodes),
            FeasibilityFilters.Constraints when task.ConstraintError is null =>
                $"{no} meets {string.Join(" and ", task.Constraints)}",
            FeasibilityFilters.Platform =>
                $"the image is for {string.Join(" and ", task.Platforms.Select(Text))}, and {no} matches this platform",
            FeasibilityFilters.HostPorts =>
                $"each requires host port {string.Join(" and ", task.HostPorts)}, which is in use on every suitable node",
            FeasibilityFilters.MaxReplicas =>
                $"every suitable node has reached the maximum replicas per node ({task.MaxReplicas})",
            FeasibilityFilters.Engine => $"each requires a container engine, and {no} has one",
            FeasibilityFilters.Runtime => $"each requires the runtime {task.RuntimeKind}, and {no} has it",
            FeasibilityFilters.Labels => $"each requires support for the label {task.Label!.Name}, and {no} has it",
            _ => explanation.Summary,
        };
    }

    private static string Text(Platform p) =>
        string.Join('/', ((string[])[p.Os, p.Architecture]).Where(static part => part.Length > 0));
}
