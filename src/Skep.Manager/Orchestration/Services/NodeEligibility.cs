using Docker.Swarmkit.V1;
using Skep.Scheduling;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Decides which nodes a global service or job should run on. The scheduler then checks whether they have enough resources.
/// </summary>
internal sealed class NodeEligibility(Service service)
{
    private const FeasibilityFilters Filters = FeasibilityFilters.Constraints | FeasibilityFilters.Platform | FeasibilityFilters.Labels;

    private readonly TaskRequirements _requirements = TaskRequirements.Of(service);

    /// <summary>Whether the service should have a task on the node.</summary>
    public bool IsFor(Node? node) => !TaskFacts.IsUnreachable(node) && MayStayOn(node!);

    /// <summary>Whether a task that the node has may stay. It may on a node that is down, since no other node can take it.</summary>
    public bool MayStayOn(Node node) => !StoredMoves.IsDrained(node) && Feasibility.Fits(_requirements, new NodeState(node), Filters);

    /// <summary>Whether the node accepts new tasks; a paused node only keeps those it has.</summary>
    public static bool TakesNew(Node node) =>
        (node.Spec?.Availability ?? NodeSpec.Types.Availability.Active) == NodeSpec.Types.Availability.Active;
}
