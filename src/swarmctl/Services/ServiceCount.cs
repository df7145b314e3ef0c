using Docker.Swarmkit.V1;
using Swarmctl.Tasks;

namespace Swarmctl.Services;

/// <summary>How many tasks of a service run, out of how many that should.</summary>
internal static class ServiceCount
{
    /// <summary>The count in the form of lists: <c>2/3</c>, <c>global 2/3</c>, or <c>2/3 (1 lost)</c>.</summary>
    /// <param name="tasks">All its tasks.</param>
    /// <param name="down">The nodes that are down.</param>
    /// <param name="crashes">The crashes that make the service unstable; 0 if it is not.</param>
    public static string Of(Service service, IEnumerable<SwarmTask> tasks, DownNodes down, ulong crashes = 0)
    {
        ILookup<bool, SwarmTask> byLost = tasks
            .Where(t => service.JobStatus is null || t.JobIteration?.Index == service.JobStatus.JobIteration?.Index)
            .ToLookup(down.IsLost);
        string count = Count(service, [.. byLost[false]]);
        return (byLost[true].Count(), crashes) switch
        {
            (0, 0) => count,
            (var lost, 0) => $"{count} ({lost} lost)",
            (0, _) => $"{count} (unstable: {crashes} crashes)",
            (var lost, _) => $"{count} ({lost} lost, unstable: {crashes} crashes)",
        };
    }

    private static string Count(Service service, List<SwarmTask> present)
    {
        int running = present.Count(t => t.Status?.State == TaskState.Running);
        int completed = present.Count(t => t.Status?.State == TaskState.Complete);

        // A global service has one wanted task on each matching node.
        int nodes = present.Where(t => t.DesiredState <= TaskState.Complete).DistinctBy(t => t.NodeId).Count();
        return service.Spec?.ModeCase switch
        {
            ServiceSpec.ModeOneofCase.Replicated => $"{running}/{service.Spec.Replicated.Replicas}",
            ServiceSpec.ModeOneofCase.Global => $"global {running}/{nodes}",
            ServiceSpec.ModeOneofCase.ReplicatedJob =>
                $"{running}/{service.Spec.ReplicatedJob.MaxConcurrent} (job of {service.Spec.ReplicatedJob.TotalCompletions}), "
                + $"{completed} completed",
            ServiceSpec.ModeOneofCase.GlobalJob => $"global job {running}/{nodes}, {completed} completed",
            _ => "",
        };
    }
}
