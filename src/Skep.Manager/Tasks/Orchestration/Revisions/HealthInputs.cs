using Docker.Swarmkit.V1;
using Snapshot = Skep.Specs.Convergence.ServiceSnapshot;

namespace Skep.Manager.Orchestration.Revisions;

/// <summary>Collects what the health rule reads. Pure.</summary>
internal static class HealthInputs
{
    /// <param name="isUpToDate">Whether a task, on its node, counts for the service's current spec.</param>
    public static Snapshot Capture(
        Service service, IReadOnlyCollection<SwarmTask> tasks, Func<SwarmTask, Node?> nodeOf, Func<SwarmTask, Node?, bool> isUpToDate) =>
        new(
            service,
            tasks,
            tasks.Where(task => isUpToDate(task, nodeOf(task))).Select(static task => task.Id).ToHashSet(),
            [.. tasks.Select(nodeOf).OfType<Node>().DistinctBy(static node => node.Id)]);
}
