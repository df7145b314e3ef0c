using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Manager.Orchestration;

/// <summary>Runs a global job: one task to completion on every eligible node, including nodes that join later.</summary>
internal static class GlobalJobs
{
    public static void Plan(ServicePlan plan)
    {
        ulong iteration = NewTask.JobIterationOf(plan.Service);
        JobTasks.RemoveOtherIterations(plan, iteration);
        Dictionary<SlotKey, Slot> slots = Slot.Group(JobTasks.Of(plan, iteration), static t => SlotKey.OnNode(t.NodeId));
        var eligibility = NodeEligibility.Of(plan);

        // A run with only some of its tasks would seem complete when those are. A job without a schedule is not queued, because its client
        // would conclude that no node is eligible.
        bool mayRun = slots.Count > 0 || !SkepLabels.Of(plan.Service).IsScheduled
            || plan.AdmitTogether(plan.Snapshot.Nodes.Count(node => eligibility.MayStayOn(node) && TakesNew(node)));
        if (!mayRun)
        {
            plan.Memory.Prune(slots);
            return;
        }
        foreach (Node node in plan.Snapshot.Nodes.OrderBy(static n => n.Id, StringComparer.Ordinal))
        {
            var key = SlotKey.OnNode(node.Id);
            if (!slots.TryGetValue(key, out Slot? slot))
            {
                slots[key] = slot = new(key);
            }
            if (!eligibility.MayStayOn(node))
            {
                ShutDown(plan, slot);
                continue;
            }
            if (TakesNew(node))
            {
                if (JobTasks.StateOf(plan, slot) == JobSlotState.Free)
                {
                    plan.Create(slot, RestartSupervisor.HasBlockingTask(plan, slot) ? TaskState.Ready : TaskState.Complete);
                }
                JobTasks.KeepRunning(plan, slot);
            }
            else
            {
                RestartSupervisor.Start(plan, slot);
            }
        }
        foreach (Slot slot in slots.Values.Where(s => plan.Snapshot.NodeOf(s.Key.NodeId) is null))
        {
            foreach (PlannedTask task in slot.Tasks)
            {
                plan.Move(task, TaskState.Remove);
            }
        }
        plan.Memory.Prune(slots);
    }

    private static bool TakesNew(Node node) => NodeEligibility.TakesNew(node) && !TaskFacts.IsUnreachable(node);

    private static void ShutDown(ServicePlan plan, Slot slot)
    {
        foreach (PlannedTask task in slot.Wanted.Where(static t => t.Observed != TaskState.Complete).ToList())
        {
            plan.Move(task, TaskState.Shutdown);
        }
    }
}
