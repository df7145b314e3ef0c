using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>The progress of a slot of a job.</summary>
internal enum JobSlotState
{
    /// <summary>It needs a new task: it has none, or none that can still complete.</summary>
    Free,

    /// <summary>A task is running or starting.</summary>
    Running,

    /// <summary>A task is complete, or the restart policy allows no further attempt.</summary>
    Settled,
}

/// <summary>The common part of replicated and global jobs.</summary>
internal static class JobTasks
{
    public static IEnumerable<SwarmTask> Of(ServicePlan plan, ulong iteration) =>
        plan.Snapshot.Tasks.Where(t => IterationOf(t) == iteration);

    /// <summary>Stops and removes tasks of earlier iterations.</summary>
    public static void RemoveOtherIterations(ServicePlan plan, ulong iteration)
    {
        foreach (SwarmTask task in plan.Snapshot.Tasks)
        {
            if (IterationOf(task) != iteration && !task.HasEnded())
            {
                plan.Move(new(task), TaskState.Remove);
            }
        }
    }

    /// <summary>The progress of a slot.</summary>
    public static JobSlotState StateOf(ServicePlan plan, Slot slot)
    {
        if (slot.Tasks.Exists(static t => t.Observed == TaskState.Complete))
        {
            return JobSlotState.Settled;
        }
        if (slot.Wanted.Any())
        {
            return JobSlotState.Running;
        }
        return slot.Newest is { } last && !plan.Memory.HistoryOf(slot).MayRestart(last.Task) ? JobSlotState.Settled : JobSlotState.Free;
    }

    /// <summary>Replaces failed tasks in a slot and starts waiting ones. If a task is complete, the slot needs no other.</summary>
    public static void KeepRunning(ServicePlan plan, Slot slot)
    {
        if (slot.Tasks.Exists(static t => t.Observed == TaskState.Complete))
        {
            // A task on a drained or lost node may complete after another one has replaced it.
            foreach (PlannedTask task in slot.Wanted.Where(static t => t.Observed != TaskState.Complete).ToList())
            {
                plan.Move(task, TaskState.Shutdown);
            }
            return;
        }
        RestartSupervisor.Restart(plan, slot);
        RestartSupervisor.Start(plan, slot);
    }

    /// <summary>The iteration that a task belongs to.</summary>
    public static ulong IterationOf(SwarmTask task) => task.JobIteration?.Index ?? 0;
}
