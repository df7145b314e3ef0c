using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Specs;

/// <summary>Counts the tasks of a service. A lost task is not running, and a global service needs no task on a node that is down.</summary>
public static class TaskCounting
{
    /// <summary>The counts of a service with these tasks. Crashes cannot be derived from tasks, and are left at 0.</summary>
    public static TaskCounts Of(Service service, IEnumerable<SwarmTask> tasks, Func<SwarmTask, Node?> nodeOf)
    {
        ServiceSpec spec = service.Spec ?? new();
        var counts = new TaskCounts { ServiceId = service.Id };

        // During an update, a node has two tasks of a global service.
        HashSet<string> nodes = [], unfinished = [];
        HashSet<(ulong Slot, string NodeId)>? inRun = SkepLabels.Of(service).IsScheduled ? [] : null;
        foreach (SwarmTask task in tasks.Where(service.IsCurrent))
        {
            Node? node = nodeOf(task);
            bool isComplete = spec.IsJob() && task.Status?.State == TaskState.Complete;
            bool isLost = LostTasks.IsLost(task, node);
            counts.LostTasks += isLost ? 1u : 0;
            counts.RunningTasks += LostTasks.IsRunning(task, node) && TaskErrors.IsAlive(task.Status) ? 1u : 0;
            counts.CompletedTasks += isComplete ? 1u : 0;
            if (task.DesiredState <= TaskState.Complete && task.Status?.State <= TaskState.Running)
            {
                inRun?.Add((task.Slot, spec.IsGlobal() ? task.NodeId : ""));
            }
            if (spec.IsGlobal() && !isLost && task.DesiredState <= TaskState.Complete)
            {
                nodes.Add(task.NodeId);
                if (!isComplete && !LostTasks.IsDown(node))
                {
                    unfinished.Add(task.NodeId);
                }
            }
        }
        counts.Nodes = (ulong)nodes.Count;
        counts.DesiredTasks = spec.IsStopped() ? 0
            : (ulong?)inRun?.Count ?? spec.Replicated?.Replicas ?? spec.ReplicatedJob?.MaxConcurrent ?? (ulong)unfinished.Count;
        return counts;
    }
}
