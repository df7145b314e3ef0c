using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Runs a replicated job: it starts a limited number of tasks at the same time until enough are complete. Slots are numbered from 0. A new
/// iteration removes the tasks of the previous one and starts again.
/// </summary>
internal static class ReplicatedJobs
{
    public static void Plan(ServicePlan plan)
    {
        ulong iteration = NewTask.JobIterationOf(plan.Service);
        JobTasks.RemoveOtherIterations(plan, iteration);
        Dictionary<SlotKey, Slot> slots = Slot.Group(JobTasks.Of(plan, iteration), static t => SlotKey.Numbered(t.Slot));
        ReplicatedJob job = plan.Service.Spec.ReplicatedJob;
        ulong running = 0;
        ulong settled = 0;
        var free = new HashSet<ulong>();
        foreach (Slot slot in slots.Values)
        {
            switch (JobTasks.StateOf(plan, slot))
            {
                case JobSlotState.Running:
                    running++;
                    break;
                case JobSlotState.Settled:
                    settled++;
                    break;
                default:
                    free.Add(slot.Key.Slot);
                    break;
            }
        }
        ulong mayRun = job.MaxConcurrent == 0 ? ulong.MaxValue : job.MaxConcurrent;
        ulong wanted = Math.Min(mayRun, job.TotalCompletions - Math.Min(settled, job.TotalCompletions));
        int left = plan.Admit(wanted - Math.Min(running, wanted));
        for (ulong number = 0; number < job.TotalCompletions && left > 0; number++)
        {
            var key = SlotKey.Numbered(number);
            if (slots.TryGetValue(key, out Slot? slot))
            {
                if (!free.Contains(number))
                {
                    continue;
                }
            }
            else
            {
                slots[key] = slot = new(key);
            }
            plan.Create(slot, RestartSupervisor.HasBlockingTask(plan, slot) ? TaskState.Ready : TaskState.Complete);
            left--;
        }
        foreach (Slot slot in slots.Values)
        {
            JobTasks.KeepRunning(plan, slot);
        }
        plan.Memory.Prune(slots);
    }
}
