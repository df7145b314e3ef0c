namespace Skep.Scheduling;

/// <summary>Counts how many identical tasks fit on a node, without placing them one by one. Pure.</summary>
public static class NodeCapacity
{
    /// <summary>How many such tasks fit; <see cref="int.MaxValue"/> if nothing limits them.</summary>
    public static int On(NodeState node, TaskRequirements task)
    {
        if (!Feasibility.Fits(task, node))
        {
            return 0;
        }
        long capacity = task.HostPorts.Count > 0 ? 1 : int.MaxValue;
        if (task.NanoCpus > 0)
        {
            capacity = Math.Min(capacity, node.FreeNanoCpus / task.NanoCpus);
        }
        if (task.MemoryBytes > 0)
        {
            capacity = Math.Min(capacity, node.FreeMemoryBytes / task.MemoryBytes);
        }
        foreach ((string kind, long count) in task.Generic)
        {
            if (count > 0)
            {
                capacity = Math.Min(capacity, node.FreeGeneric(kind) / count);
            }
        }
        if (task.MaxReplicas > 0)
        {
            capacity = Math.Min(capacity, (long)Math.Min(task.MaxReplicas, int.MaxValue) - node.ActiveTasksOf(task.ServiceId));
        }
        return (int)capacity;
    }
}
