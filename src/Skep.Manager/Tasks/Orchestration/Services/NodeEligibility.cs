using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs.Labels;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Decides which nodes a global service or job should run on. The scheduler then checks whether they have enough resources.
/// </summary>
internal sealed class NodeEligibility
{
    private const FeasibilityFilters Filters =
        FeasibilityFilters.Constraints | FeasibilityFilters.Platform | FeasibilityFilters.Labels | FeasibilityFilters.ClusterImage;
    private const FeasibilityFilters NetworkFilters = FeasibilityFilters.Networks | FeasibilityFilters.Ingress;

    private readonly HashSet<string> _keeping = new(StringComparer.Ordinal);
    private readonly FeasibilityFilters _filtersOfNewTasks;

    /// <summary>Ignores the service's networks, its need for a data path and its host options.</summary>
    public NodeEligibility(Service service) => Requirements = TaskRequirements.Of(service);

    /// <summary>
    /// Also selects the nodes that can provide the service's networks, all of one kind, its <c>skep.uses</c> and its host options.
    /// </summary>
    /// <param name="requirements">The requirements of its next task, with the kinds of node that its networks are in use on.</param>
    /// <param name="nodes">All nodes.</param>
    /// <param name="tasks">The service's tasks.</param>
    public NodeEligibility(TaskRequirements requirements, IEnumerable<Node> nodes, IEnumerable<SwarmTask> tasks)
    {
        Requirements = requirements;
        _filtersOfNewTasks = requirements.Networks.Count > 0 ? NetworkFilters
            : requirements.UsesBuiltInServices ? FeasibilityFilters.DataPath
            : FeasibilityFilters.None;
        _filtersOfNewTasks |= requirements.HostOptions is null ? FeasibilityFilters.None : FeasibilityFilters.HostOptions;
        if (_filtersOfNewTasks == FeasibilityFilters.None)
        {
            return;
        }
        List<NodeState> open =
            [.. nodes.Where(static n => TakesNew(n) && !TaskFacts.IsUnreachable(n)).Select(static n => new NodeState(n))];
        TaskRequirements? chosen = requirements.Alternatives()
            .FirstOrDefault(tied => open.Exists(n => Feasibility.Fits(tied, n, Filters | _filtersOfNewTasks)));
        Requirements = chosen ?? requirements;

        // A task that already uses the data path outlasts one that is briefly missing, and one that has its host options outlasts the
        // node's flag. An update that no node can provide for waits beside the old tasks, instead of stopping them all.
        _keeping.UnionWith(tasks
            .Where(t => t.IsWanted() && NodeState.Holds(t) && (chosen is null || (IsConnected(t) && HasHostOptions(t))))
            .Select(static t => t.NodeId));

        bool HasHostOptions(SwarmTask task) => requirements.HostOptions is null || requirements.HostOptions == RequiredHostOptions.Of(task);

        bool IsConnected(SwarmTask task) => requirements.Networks.Count == 0
            ? !requirements.UsesBuiltInServices || SkepLabels.Of(task)[SkepLabels.Uses] is not null
            : requirements.Networks.All(n => task.Networks.Any(a => a.Network?.Id == n.Id));
    }

    /// <summary>What each task requires.</summary>
    public TaskRequirements Requirements { get; }

    /// <summary>The eligibility for the service of a plan.</summary>
    public static NodeEligibility Of(ServicePlan plan) =>
        new(plan.Snapshot.Requirements ?? TaskRequirements.Of(plan.Service), plan.Snapshot.Nodes, plan.Snapshot.Tasks);

    /// <summary>Whether the service should have a task on the node.</summary>
    public bool IsFor(Node? node) => !TaskFacts.IsUnreachable(node) && MayStayOn(node!);

    /// <summary>Whether a task that the node has may stay. It may on a node that is down, since no other node can take it.</summary>
    public bool MayStayOn(Node node) => !StoredMoves.IsDrained(node) && Feasibility.Fits(
        Requirements,
        new NodeState(node),
        _keeping.Contains(node.Id) ? Filters : Filters | _filtersOfNewTasks);

    /// <summary>Whether the node accepts new tasks; a paused node only keeps those it has.</summary>
    public static bool TakesNew(Node node) =>
        (node.Spec?.Availability ?? NodeSpec.Types.Availability.Active) == NodeSpec.Types.Availability.Active
        && !NodeTraits.IsShuttingDown(node.Description);
}
