using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Store;
using Status = Docker.Swarmkit.V1.ListServiceStatusesResponse.Types.ServiceStatus;

namespace Skep.Manager.Control.Services;

/// <summary>
/// Counts the tasks of a service: how many it should have, how many run, and how many are complete. A lost task does not run, and a global
/// service needs no task on a node that is down.
/// </summary>
internal static class ServiceCount
{
    /// <summary>The count for a service; zeros if it does not exist.</summary>
    public static Status Of(IStoreView view, string serviceId) =>
        Of(serviceId, view.Get<Service>(serviceId), view.TasksByService(serviceId), t => view.Get<Node>(t.NodeId));

    /// <summary>The count for a service with these tasks.</summary>
    public static Status Of(string serviceId, Service? service, IEnumerable<SwarmTask> tasks, Func<SwarmTask, Node?> nodeOf)
    {
        var status = new Status { ServiceId = serviceId };

        // Of a global service. During an update a node has two wanted tasks.
        HashSet<string>? nodes = null;
        switch (service?.Spec?.ModeCase)
        {
            case ServiceSpec.ModeOneofCase.Replicated:
                status.DesiredTasks = service.Spec.Replicated.Replicas;
                break;
            case ServiceSpec.ModeOneofCase.ReplicatedJob:
                status.DesiredTasks = service.Spec.ReplicatedJob.MaxConcurrent;
                break;
            case not null:
                nodes = new(StringComparer.Ordinal);
                break;
        }
        foreach (SwarmTask task in tasks)
        {
            TaskState state = task.Status?.State ?? TaskState.New;
            if (service?.JobStatus is { } job)
            {
                if (task.JobIteration is null || task.JobIteration.Index != (job.JobIteration?.Index ?? 0))
                {
                    continue; // of an earlier iteration
                }
                status.CompletedTasks += state == TaskState.Complete ? 1u : 0;
            }
            if (LostTasks.IsDown(nodeOf(task)))
            {
                continue;
            }
            status.RunningTasks += state == TaskState.Running ? 1u : 0;
            bool isDone = task.DesiredState == TaskState.Complete && state == TaskState.Complete;
            if (task.IsWanted() && !isDone && nodes?.Add(task.NodeId) == true)
            {
                status.DesiredTasks++;
            }
        }
        return status;
    }
}
