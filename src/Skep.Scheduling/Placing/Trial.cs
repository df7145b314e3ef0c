using Docker.Swarmkit.V1;

namespace Skep.Scheduling;

/// <summary>
/// Counts how many identical tasks fit on copies of nodes. Each task uses one place on whichever node it lands, so the total equals what
/// <see cref="Placer"/> would place, and no node has to be chosen. Pure.
/// </summary>
public sealed class Trial
{
    private readonly TaskRequirements _requested;
    private readonly Dictionary<string, NodeState> _nodes;
    private long _free;
    private long _placed;

    /// <summary>Starts with these nodes, which the trial modifies.</summary>
    public Trial(TaskRequirements requested, IReadOnlyCollection<NodeState> copies)
    {
        _requested = requested;
        _nodes = new(copies.Count, StringComparer.Ordinal);
        foreach (NodeState node in copies)
        {
            _nodes[node.Node.Id] = node;
            _free += NodeCapacity.On(node, requested);
        }
    }

    /// <summary>Places as many tasks as fit.</summary>
    /// <returns>How many were placed.</returns>
    public long Place(long tasks)
    {
        long placed = Math.Min(tasks, Math.Max(0, _free));
        _free -= placed;
        _placed += placed;
        return placed;
    }

    /// <summary>Removes a task that was on its node before the trial.</summary>
    public void Remove(SwarmTask task)
    {
        if (_nodes.TryGetValue(task.NodeId, out NodeState? node))
        {
            int before = NodeCapacity.On(node, _requested);
            if (node.Remove(task.Id))
            {
                _free += NodeCapacity.On(node, _requested) - before;
            }
        }
    }

    /// <summary>Counts a task again that was removed.</summary>
    public void PutBack(SwarmTask task)
    {
        if (_nodes.TryGetValue(task.NodeId, out NodeState? node) && NodeState.Holds(task))
        {
            int before = NodeCapacity.On(node, _requested);
            node.Put(task);
            _free += NodeCapacity.On(node, _requested) - before;
        }
    }

    /// <summary>Estimates how many of the placed tasks each node gets: evenly, and any remainder where most capacity is free.</summary>
    public IEnumerable<(NodeState Node, int Tasks)> Spread()
    {
        (long tasks, int nodes) = (_placed, _nodes.Count);
        foreach (NodeState node in _nodes.Values.OrderBy(n => NodeCapacity.On(n, _requested)))
        {
            int count = (int)Math.Min(NodeCapacity.On(node, _requested), tasks / nodes--);
            tasks -= count;
            yield return (node, count);
        }
    }

    /// <summary>Ends the trial: the nodes as they are when all their places are taken.</summary>
    public IReadOnlyCollection<NodeState> Fill()
    {
        foreach (NodeState node in _nodes.Values)
        {
            node.Fill(_requested, NodeCapacity.On(node, _requested));
        }
        return _nodes.Values;
    }
}
