using Docker.Swarmkit.V1;

namespace Skep.Scheduling;

/// <summary>
/// Counts how many tasks that ask the same find room on copies of nodes. A task takes one of its node's places, whichever node that is,
/// so their number is the number that <see cref="Placer"/> places, and no node has to be chosen. Pure.
/// </summary>
public sealed class Trial
{
    private readonly TaskRequirements _requested;
    private readonly Dictionary<string, NodeState> _nodes;
    private long _free;

    /// <summary>Begins with these nodes, which the trial changes.</summary>
    public Trial(TaskRequirements requested, IReadOnlyCollection<NodeState> copies)
    {
        _requested = requested;
        _nodes = new(copies.Count, StringComparer.Ordinal);
        foreach (NodeState node in copies)
        {
            _nodes[node.Node.Id] = node;
            _free += Room.On(node, requested);
        }
    }

    /// <summary>Gives places to as many tasks as there is room for.</summary>
    /// <returns>How many got one.</returns>
    public long Place(long tasks)
    {
        long placed = Math.Min(tasks, Math.Max(0, _free));
        _free -= placed;
        return placed;
    }

    /// <summary>Removes a task that was on its node before the trial.</summary>
    public void Remove(SwarmTask task)
    {
        if (_nodes.TryGetValue(task.NodeId, out NodeState? node))
        {
            int before = Room.On(node, _requested);
            if (node.Remove(task.Id))
            {
                _free += Room.On(node, _requested) - before;
            }
        }
    }

    /// <summary>Counts a task again that was removed.</summary>
    public void PutBack(SwarmTask task)
    {
        if (_nodes.TryGetValue(task.NodeId, out NodeState? node) && NodeState.Holds(task))
        {
            int before = Room.On(node, _requested);
            node.Put(task);
            _free += Room.On(node, _requested) - before;
        }
    }

    /// <summary>Ends the trial: the nodes as they are when all their places are taken.</summary>
    public IReadOnlyCollection<NodeState> Fill()
    {
        foreach (NodeState node in _nodes.Values)
        {
            node.Fill(_requested, Room.On(node, _requested));
        }
        return _nodes.Values;
    }
}
