using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration.Updates;
using Skep.Scheduling;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>Keeps as many numbered slots filled as a replicated service specifies.</summary>
internal static class ReplicatedServices
{
    public static void Plan(ServicePlan plan)
    {
        Dictionary<SlotKey, Slot> slots = Slot.Group(plan.Snapshot.Tasks, static t => SlotKey.Numbered(t.Slot));
        var filled = new List<Slot>();
        var empty = new HashSet<Slot>();
        foreach (Slot slot in slots.Values.Where(s => plan.Snapshot.Canary?.Slots.Contains(s.Key.Slot) != true))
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
        List<Slot> all = plan.Snapshot.Canary is { } canary ? [.. filled, .. PlanCanaries(plan, slots, canary)] : filled;
        foreach (Slot slot in all)
        {
            RestartSupervisor.Restart(plan, slot);
        }

        // Updates and drains continue after an operation on a volume.
        if (plan.Snapshot.Holds.Count == 0)
        {
            UpdateSupervisor.Update(plan, slots, filled);
            MoveSupervisor.Move(plan, all);
        }
        foreach (Slot slot in all)
        {
            RestartSupervisor.Start(plan, slot);
        }
        plan.Memory.IsUpToDate &= plan.Snapshot.Canary is null;
        plan.Memory.Prune(slots);
    }

    /// <summary>
    /// Sorts slots by how important it is to keep them: running ones first, then the first slot of each node, the second of each node, and
    /// so on. So scaling down removes tasks from the nodes that have most. Slots with their own data are sorted by number.
    /// </summary>
    public static List<Slot> InOrderOfKeeping(ServicePlan plan, IEnumerable<Slot> slots)
    {
        // After a stop, a service starts with its first slots, so those must have the latest data.
        if (SkepLabels.Of(plan.Service).HasReplicatedVolumes || LocalVolumes.ArePerSlot(plan.Service))
        {
            return [.. slots.OrderBy(static slot => slot.Key.Slot)];
        }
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

    // Returns the slots that have a canary.
    private static List<Slot> PlanCanaries(ServicePlan plan, Dictionary<SlotKey, Slot> slots, StoredCanary canary)
    {
        uint count = Canaries.PhaseOf(canary, plan.Service) == StoredCanary.Types.Phase.Ended ? 0 : canary.Count;
        List<Slot> filled = [];
        foreach (SlotKey key in canary.Slots.Select(SlotKey.Numbered))
        {
            Slot slot = slots[key] = slots.GetValueOrDefault(key) ?? new(key);
            if (filled.Count == count)
            {
                RemoveAll(plan, slot);
                continue;
            }
            if (FilledSlots.Filling(plan, slot).All(plan.IsDirty))
            {
                plan.Replace(slot, [.. slot.Wanted], TaskState.Ready);
            }
            filled.Add(slot);
        }
        return filled;
    }

    private static bool Runs(ServicePlan plan, Slot slot) => slot.Tasks.Exists(t => t.IsWanted && t.Observed == TaskState.Running
        && !TaskFacts.IsUnreachable(plan.NodeOf(t)) && !NodeTraits.IsShuttingDown(plan.NodeOf(t)?.Description));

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
        HashSet<ulong> taken = [.. filled.Select(static s => s.Key.Slot), .. plan.Snapshot.Canary?.Slots ?? []];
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
