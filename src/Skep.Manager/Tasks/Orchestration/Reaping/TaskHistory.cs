using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>Decides which tasks of a slot are kept as history, and which are removed. Pure.</summary>
internal static class TaskHistory
{
    /// <summary>How many tasks of a slot to keep if the cluster's spec does not specify it.</summary>
    public const long DefaultRetention = 5;

    /// <summary>How many tasks of a slot the cluster keeps, including the running one; negative for all.</summary>
    public static long RetentionOf(Cluster? cluster) =>
        cluster?.Spec?.Orchestration?.TaskHistoryRetentionLimit ?? DefaultRetention;

    /// <summary>Selects the tasks of one slot to remove.</summary>
    /// <param name="service">The service, or null if it is gone.</param>
    /// <param name="tasks">All tasks of the slot.</param>
    /// <param name="nodeOf">Returns a node by id, or null.</param>
    /// <param name="retention">How many tasks to keep; negative for all.</param>
    /// <param name="reaped">Receives the ids.</param>
    public static void Reap(Service? service, List<SwarmTask> tasks, Func<string, Node?> nodeOf, long retention, ISet<string> reaped)
    {
        int left = tasks.Count;
        foreach (SwarmTask task in tasks)
        {
            if (IsRemovable(task, nodeOf(task.NodeId)) && reaped.Add(task.Id))
            {
                left--;
            }
        }
        if (service is null || retention < 0 || left <= retention)
        {
            return;
        }
        // The iteration comes first, so that a job's current tasks stay even if the clock has stepped back.
        tasks.Sort(static (a, b) =>
            (JobTasks.IterationOf(a), a.CreatedAt()).CompareTo((JobTasks.IterationOf(b), b.CreatedAt())) is not 0 and var order
                ? order
                : string.CompareOrdinal(a.Id, b.Id));
        // The newest task always stays, because it shows the slot's state, for example that its policy allows no successor.
        for (int i = 0; i < tasks.Count - 1 && left > retention; i++)
        {
            if (IsHistory(service, tasks[i], nodeOf) && reaped.Add(tasks[i].Id))
            {
                left--;
            }
        }
    }

    /// <summary>
    /// Whether a task can be removed from the store: it was never sent to an agent, has ended, or its node is gone. A task without a
    /// service can also be removed once it is orphaned, because its node has been down for too long. An ended attachment is no history.
    /// </summary>
    public static bool IsRemovable(SwarmTask task, Node? node)
    {
        if (task.Spec?.Attachment is not null && task.HasEnded())
        {
            return true;
        }
        if (task.ServiceId.Length == 0)
        {
            return task.Observed() == TaskState.Orphaned || (task.DesiredState == TaskState.Remove && HasStopped(task, node));
        }
        return task.DesiredState == TaskState.Remove && HasStopped(task, node);
    }

    private static bool HasStopped(SwarmTask task, Node? node) =>
        task.Observed() is < TaskState.Assigned or >= TaskState.Complete || node is null;

    // The complete tasks of a job show that it is done. Only those of earlier iterations are history.
    private static bool IsHistory(Service service, SwarmTask task, Func<string, Node?> nodeOf)
    {
        bool isJob = service.Spec?.ModeCase is ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob;
        bool over = isJob && JobTasks.IterationOf(task) != NewTask.JobIterationOf(service) && task.HasEnded();
        return over || (!task.IsWanted() && (HasStopped(task, task.NodeId.Length == 0 ? null : nodeOf(task.NodeId))));
    }
}
