using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>Keeps as many numbered slots filled as a replicated service specifies.</summary>
internal static class ReplicatedServices
{
    public static void Plan(ServicePlan plan)
    {
        Dictionary<SlotKey, Slot> slots = Slot.Group(plan.Snapshot.Tasks, static t => SlotKey.Numbered(t.Slot));
        var filled = new List<Slot>();
        var empty = new HashSet<Slot>();
        foreach (Slot slot in slots.Values)
        {
            ICollection<Slot> kind = FilledSlots.Filling(plan, slot).Count > 0 ? filled : empty;
            kind.Add(slot);
        }
        filled.Sort(static (a, b) => a.Key.Slot.CompareTo(b.Key.Slot));
        ulong replicas = plan.Service.Spec.Replicated.Replicas;
        if (replicas < (ulong)filled.Count)
        {
            filled = ScaleDown(plan, filled, (int)replicas);
        }
        else if (replicas > (ulong)filled.Count)
        {
            ScaleUp(plan, slots, filled, empty, replicas);
        }

        // A queued slot keeps its history.
        foreach (Slot slot in plan.Queued == 0 ? empty : [])
        {
            RemoveAll(plan, slot);
        }
        foreach (Slot slot in filled)
        {
            RestartSupervisor.Restart(plan, slot);
        }

        // Updates and drains continue after an operation on a volume.
        if (plan.Snapshot.Holds.Count == 0)
        {
            UpdateSupervisor.Update(plan, slots, filled);
            MoveSupervisor.Move(plan, filled);
        }
        foreach (Slot slot in filled)
        {
            RestartSupervisor.Start(plan, slot);
        }
        plan.Memory.Prune(slots);
    }

    /// <summary>
    /// Sorts slots by how important it is to keep them: running ones first, then the first slot of each node, the second of each node, and
    /// so on. So scaling down removes tasks from the nodes that have most.
    /// </summary>
    public static List<Slot> InOrderOfKeeping(ServicePlan plan, IEnumerable<Slot> slots)
    {
        var copies = new Dictionary<string, int>(StringComparer.Ordinal);
        var ranked = new List<(Slot Slot, bool Runs, int Copy)>();
        foreach (Slot slot in slots.OrderBy(s => !Runs(plan, s)).ThenBy(static s => s.Key.Slot))
        {
            string node = slot.Wanted.FirstOrDefault(t => !Handover.IsOnLostNode(plan, t))?.Task.NodeId ?? "";
            // A slot without a node to stay on is the cheapest to remove.
            int copy = node.Length == 0 ? int.MaxValue : copies[node] = copies.GetValueOrDefault(node) + 1;
            ranked.Add((slot, Runs(plan, slot), copy));
        }
        return [.. ranked.OrderBy(static r => !r.Runs).ThenBy(static r => r.Copy).ThenBy(static r => r.Slot.Key.Slot).Select(
            static r => r.Slot)];
    }

    private static bool Runs(ServicePlan plan, Slot slot) =>
        slot.Tasks.Exists(t => t.IsWanted && t.Observed == TaskState.Running && !TaskFacts.IsUnreachable(plan.NodeOf(t)));

    private static List<Slot> ScaleDown(ServicePlan plan, List<Slot> filled, int replicas)
    {
        List<Slot> order = InOrderOfKeeping(plan, filled);
        foreach (Slot slot in order.Skip(replicas))
        {
            RemoveAll(plan, slot);
        }
        return [.. order.Take(replicas).OrderBy(static s => s.Key.Slot)];
    }

    private static void ScaleUp(ServicePlan plan, Dictionary<SlotKey, Slot> slots, List<Slot> filled, HashSet<Slot> empty, ulong replicas)
    {
        HashSet<ulong> taken = [.. filled.Select(static s => s.Key.Slot)];
        ulong number = 0;
        for (int left = plan.Admit(replicas - (ulong)filled.Count); left > 0; left--)
        {
            while (taken.Contains(++number))
            {
            }
            var key = SlotKey.Numbered(number);
            if (slots.TryGetValue(key, out Slot? slot))
            {
                // The slot keeps its history.
                empty.Remove(slot);
            }
            else
            {
                slots[key] = slot = new(key);
            }
            plan.Create(slot, RestartSupervisor.HasBlockingTask(plan, slot) ? TaskState.Ready : TaskState.Running);
            filled.Add(slot);
        }
    }

    private static void RemoveAll(ServicePlan plan, Slot slot)
    {
        foreach (PlannedTask task in slot.Tasks)
        {
            plan.Move(task, TaskState.Remove);
        }
    }
}
