namespace Skep.Manager.Orchestration;

/// <summary>All tasks of one slot of a service, oldest first: the current ones and the history.</summary>
internal sealed class Slot(SlotKey key)
{
    /// <summary>Identifies the slot.</summary>
    public SlotKey Key { get; } = key;

    /// <summary>All tasks of the slot, oldest first.</summary>
    public List<PlannedTask> Tasks { get; } = [];

    /// <summary>The tasks that should run.</summary>
    public IEnumerable<PlannedTask> Wanted => Tasks.Where(static t => t.IsWanted);

    /// <summary>The newest task that is not being removed, or null.</summary>
    public PlannedTask? Newest => Tasks.FindLast(static t => t.Desired < Docker.Swarmkit.V1.TaskState.Remove);

    /// <summary>Groups tasks by slot; each group is sorted, oldest first.</summary>
    public static Dictionary<SlotKey, Slot> Group(IEnumerable<SwarmTask> tasks, Func<SwarmTask, SlotKey> keyOf)
    {
        var slots = new Dictionary<SlotKey, Slot>();
        foreach (SwarmTask task in tasks)
        {
            SlotKey key = keyOf(task);
            if (!slots.TryGetValue(key, out Slot? slot))
            {
                slots[key] = slot = new(key);
            }
            slot.Tasks.Add(new(task));
        }
        foreach (Slot slot in slots.Values)
        {
            if (slot.Tasks.Count > 1)
            {
                slot.Tasks.Sort(ByAge);
            }
        }
        return slots;
    }

    // Tasks from the same transaction have the same time. Comparing version and id, too, makes the order unique.
    private static int ByAge(PlannedTask a, PlannedTask b)
    {
        int order = a.Task.CreatedAt().CompareTo(b.Task.CreatedAt());
        return order != 0 ? order : string.CompareOrdinal(a.Id, b.Id);
    }
}
