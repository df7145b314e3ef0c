using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Determines whether a task still matches its service's spec (facts: moby/swarmkit manager/orchestrator/task.go). One object checks all
/// tasks of a service at one moment.
/// </summary>
internal sealed class DirtyCheck(Service service)
{
    private readonly TaskSpec _spec = service.Spec?.Task ?? new();
    private readonly EndpointSpec _endpoint = service.Spec?.Endpoint ?? new();
    private TaskRequirements? _requirements;

    /// <summary>Whether an update must replace the task.</summary>
    /// <param name="node">The task's node, or null.</param>
    public bool IsDirty(SwarmTask task, Node? node)
    {
        // Different spec versions can have the same task spec, for example after scaling. The same version always has the same one.
        if (task.SpecVersion is { } made && service.SpecVersion is { } current && made.Index == current.Index)
        {
            return false;
        }
        return !SameEndpoint(task) || !SameSpec(task, node) || SkepLabels.Of(service).ReplacesTasksOf(SkepLabels.Of(task));
    }

    private bool SameEndpoint(SwarmTask task) => _endpoint.Equals(task.Endpoint?.Spec ?? new());

    private bool SameSpec(SwarmTask task, Node? node)
    {
        TaskSpec had = task.Spec ?? new();
        if (ReferenceEquals(had, _spec) || had.Equals(_spec))
        {
            return true;
        }
        had = ImageVolumes.RemoveFrom(had);
        TaskSpec wanted = _spec.Clone();
        if (IsPulled(task) && wanted.Container is { } container && had.Container is { } hadContainer)
        {
            // The image was pulled already; new registry credentials are no reason to replace a running task.
            container.PullOptions = hadContainer.PullOptions?.Clone();
        }
        if (wanted.Equals(had))
        {
            return true;
        }
        if (node is null || Equals(_spec.Placement, had.Placement))
        {
            return false;
        }
        // If only the placement has changed, the task may stay on a node that matches it.
        wanted.Placement = had.Placement?.Clone();
        return wanted.Equals(had) && Suits(node);
    }

    private bool Suits(Node node) => Feasibility.Fits(
        _requirements ??= TaskRequirements.Of(service),
        new NodeState(node),
        FeasibilityFilters.Constraints | FeasibilityFilters.Platform);

    private static bool IsPulled(SwarmTask task) =>
        task.IsWanted() && task.Observed() is >= TaskState.Ready and <= TaskState.Running;
}
