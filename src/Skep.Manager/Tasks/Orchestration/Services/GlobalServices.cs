using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>Keeps one task of a global service on every eligible node.</summary>
internal static class GlobalServices
{
    public static void Plan(ServicePlan plan)
    {
        Dictionary<SlotKey, Slot> slots = Slot.Group(plan.Snapshot.Tasks, static t => SlotKey.OnNode(t.NodeId));
        var eligibility = NodeEligibility.Of(plan);
        var filled = new List<Slot>();
        var empty = new List<Slot>();
        var started = new List<Slot>();
        foreach (Node node in plan.Snapshot.Nodes.OrderBy(static n => n.Id, StringComparer.Ordinal))
        {
            if (!eligibility.MayStayOn(node))
            {
                continue;
            }
            var key = SlotKey.OnNode(node.Id);
            if (!slots.TryGetValue(key, out Slot? slot))
            {
                slots[key] = slot = new(key);
            }
            started.Add(slot);
            if (!NodeEligibility.TakesNew(node) || TaskFacts.IsUnreachable(node))
            {
                AbandonEnded(plan, slot);
            }
            else if (FilledSlots.Filling(plan, slot).Count > 0)
            {
                RestartSupervisor.Restart(plan, slot);
                filled.Add(slot);
            }
            else
            {
                empty.Add(slot);
            }
        }
        foreach (Slot slot in empty.Take(plan.Admit((ulong)empty.Count)))
        {
            plan.Create(slot, RestartSupervisor.HasBlockingTask(plan, slot) ? TaskState.Ready : TaskState.Running);
            filled.Add(slot);
        }
        ShutDownElsewhere(plan, slots.Values.Except(started));
        UpdateSupervisor.Update(plan, slots, filled);
        plan.Memory.IsUpToDate &= started.TrueForAll(static s => s.Wanted.Count() <= 1);
        foreach (Slot slot in started)
        {
            RestartSupervisor.Start(plan, slot);
        }
        plan.Memory.Prune(slots);
    }

    // A node that is paused or down accepts no new tasks, so a task that has ended there gets no successor until it does.
    private static void AbandonEnded(ServicePlan plan, Slot slot)
    {
        Handover.Continue(plan, slot);
        foreach (PlannedTask task in slot.Wanted.Where(static t => t.HasEnded).ToList())
        {
            plan.Move(task, TaskState.Shutdown);
        }
    }

    private static void ShutDownElsewhere(ServicePlan plan, IEnumerable<Slot> slots)
    {
        foreach (Slot slot in slots)
        {
            // On a removed node there is nothing to stop, and no agent to report it.
            TaskState end = plan.Snapshot.NodeOf(slot.Key.NodeId) is null ? TaskState.Remove : TaskState.Shutdown;
            foreach (PlannedTask task in slot.Tasks.Where(t => t.IsWanted || end == TaskState.Remove))
            {
                plan.Move(task, end);
            }
        }
    }
}
