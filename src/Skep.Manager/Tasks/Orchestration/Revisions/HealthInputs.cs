using Docker.Swarmkit.V1;
using Snapshot = Skep.Specs.Convergence.ServiceSnapshot;

namespace Skep.Manager.Orchestration.Revisions;

/// <summary>Collects what the health rule reads. Pure.</summary>
internal static class HealthInputs
{
    /// <param name="isUpToDate">Whether a task, on its node, counts for the service's current spec.</param>
    public static Snapshot Capture(
        Service service, IReadOnlyCollection<SwarmTask> tasks, Func<SwarmTask, Node?> nodeOf, Func<SwarmTask, Node?, bool> isUpToDate)
    {
        HashSet<string> upToDate = new(tasks.Count);
        Dictionary<string, Node> nodes = [];
        foreach (SwarmTask task in tasks)
        {
            Node? node = nodeOf(task);
            if (node is not null)
            {
                nodes.TryAdd(task.NodeId, node);
            }
            if (isUpToDate(task, node))
            {
                upToDate.Add(task.Id);
            }
        }
        return new(service, tasks, upToDate, [.. nodes.Values]);
    }
}
