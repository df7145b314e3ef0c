using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.Specs.Labels;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Decides which nodes a global service or job should run on. The scheduler then checks whether they have enough resources.
/// </summary>
internal sealed class NodeEligibility(Service service)
{
    private readonly TaskRequirements _requirements = TaskRequirements.Of(service);

    // Labels count only once this release has admitted the spec, so that an upgrade evicts no task.
    private readonly FeasibilityFilters _filters = FeasibilityFilters.Constraints | FeasibilityFilters.Platform
        | (LabelLevel.Of(service.SpecVersion) > 0 ? FeasibilityFilters.Labels : FeasibilityFilters.None);

    /// <summary>Whether the service should have a task on the node.</summary>
    public bool IsFor(Node? node) => !TaskFacts.IsUnreachable(node) && MayStayOn(node!);

    /// <summary>Whether a task that the node has may stay. It may on a node that is down, since no other node can take it.</summary>
    public bool MayStayOn(Node node) => !StoredMoves.IsDrained(node) && Feasibility.Fits(_requirements, new NodeState(node), _filters);

    /// <summary>Whether the node accepts new tasks; a paused node only keeps those it has.</summary>
    public static bool TakesNew(Node node) =>
        (node.Spec?.Availability ?? NodeSpec.Types.Availability.Active) == NodeSpec.Types.Availability.Active;
}
