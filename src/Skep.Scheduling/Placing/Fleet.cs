using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Scheduling;

/// <summary>
/// All nodes and the resources that their tasks use, laid out for fast placement: nodes have fixed indexes, the most compared values are in
/// arrays, and node-only filters are evaluated once per kind of task. Pure; not thread-safe.
/// </summary>
public sealed class Fleet
{
    private const int MaxCachedResponses = 512;

    private readonly Dictionary<string, int> _numbers = new(StringComparer.Ordinal);
    private readonly Stack<int> _freeNumbers = new();
    private readonly Dictionary<string, Home> _homes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<int>> _nodesOfService = new(StringComparer.Ordinal);
    private readonly Dictionary<string, bool[]> _nodeOnlyResults = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<string, SwarmTask>> _early = new(StringComparer.Ordinal);
    private NodeState?[] _nodes = new NodeState?[16];
    private int[] _activeTasks = new int[16];

    /// <summary>The usage of each share. Tasks on a down node do not count, so that their replacements fit.</summary>
    public RoleLedger Roles { get; } = new();

    /// <summary>Where networks are in use. The fleet records its nodes and placements; its owner records the stored tasks.</summary>
    public NetworkKinds Networks { get; } = new();

    /// <summary>The tasks that the last round left waiting for resources. The list is replaced, never changed.</summary>
    public IReadOnlyList<Unplaced> Unplaced { get; set; } = [];

    /// <summary>One more than the highest number of a node.</summary>
    public int Numbers { get; private set; }

    /// <summary>Active tasks by node number.</summary>
    public ReadOnlySpan<int> ActiveTasks => _activeTasks.AsSpan(0, Numbers);

    /// <summary>Every node.</summary>
    public IEnumerable<NodeState> Nodes
    {
        get
        {
            for (int i = 0; i < Numbers; i++)
            {
                if (_nodes[i] is { } node)
                {
                    yield return node;
                }
            }
        }
    }

    /// <summary>The node of a number in use.</summary>
    public NodeState this[int number] => _nodes[number]!;

    /// <summary>A node's number; -1 where there is no such node.</summary>
    public int NumberOf(string nodeId) => _numbers.GetValueOrDefault(nodeId, -1);

    /// <summary>Numbers of the nodes with active tasks of a service.</summary>
    public IReadOnlyCollection<int> NodesOf(string serviceId) => _nodesOfService.TryGetValue(serviceId, out HashSet<int>? set) ? set : [];

    /// <summary>Whether a task counts on a node.</summary>
    public bool Has(string taskId) => _homes.ContainsKey(taskId);

    /// <summary>Adds or updates a node.</summary>
    public void PutNode(Node node)
    {
        _nodeOnlyResults.Clear();
        Networks.PutNode(node);
        if (_numbers.TryGetValue(node.Id, out int known))
        {
            Refresh(_nodes[known]!, node);
            return;
        }
        if (!_freeNumbers.TryPop(out int number))
        {
            number = Numbers++;
            if (number == _nodes.Length)
            {
                Array.Resize(ref _nodes, number * 2);
                Array.Resize(ref _activeTasks, number * 2);
            }
        }
        _nodes[number] = new NodeState(node);
        CountNode(_nodes[number]!, +1);
        _activeTasks[number] = 0;
        _numbers[node.Id] = number;
        if (_early.Remove(node.Id, out Dictionary<string, SwarmTask>? tasks))
        {
            foreach (SwarmTask task in tasks.Values)
            {
                Put(task);
            }
        }
    }

    /// <summary>Removes a node and its tasks.</summary>
    public void RemoveNode(string nodeId)
    {
        if (!_numbers.Remove(nodeId, out int number))
        {
            return;
        }
        _nodeOnlyResults.Clear();
        Networks.RemoveNode(nodeId);
        foreach (string taskId in _nodes[number]!.TaskIds.ToList())
        {
            Networks.Release(taskId);
            Remove(taskId);
        }
        CountNode(_nodes[number]!, -1);
        _nodes[number] = null;
        _activeTasks[number] = 0;
        _freeNumbers.Push(number);
    }

    /// <summary>Adds or updates an assigned task. If its node is not known yet, it counts once the node is added.</summary>
    public void Put(SwarmTask task)
    {
        if (!_numbers.TryGetValue(task.NodeId, out int number))
        {
            if (!_early.TryGetValue(task.NodeId, out Dictionary<string, SwarmTask>? waiting))
            {
                _early[task.NodeId] = waiting = new(StringComparer.Ordinal);
            }
            waiting[task.Id] = task;
            _homes[task.Id] = new(-1, task.NodeId);
            return;
        }
        Leave(task.Id, number);
        _nodes[number]!.Put(task);
        Arrive(task.Id, new(number, task.ServiceId, task.ServiceId.Length == 0 ? SkepLabels.Of(task).Share : null));
    }

    /// <summary>Places a task and assigns its generic resources.</summary>
    /// <returns>The resources it was given.</returns>
    public IReadOnlyList<GenericResource> Place(string taskId, TaskRequirements requested, int number)
    {
        NodeState node = _nodes[number]!;
        IReadOnlyList<GenericResource> given = node.ChooseGeneric(requested);
        Leave(taskId, number);
        node.Put(taskId, requested, given);
        Arrive(taskId, new(number, requested.ServiceId));
        Networks.Place(taskId, requested, node.Node);
        return given;
    }

    /// <summary>Removes a task that was deleted, has ended, or was not placed after all.</summary>
    /// <returns>Whether it held anything.</returns>
    public bool Remove(string taskId)
    {
        if (!_homes.Remove(taskId, out Home home))
        {
            return false;
        }
        if (home.Number < 0)
        {
            if (_early.TryGetValue(home.Service, out Dictionary<string, SwarmTask>? waiting)
                && waiting.Remove(taskId) && waiting.Count == 0)
            {
                _early.Remove(home.Service);
            }
            return false;
        }
        NodeState node = _nodes[home.Number]!;
        CountTask(taskId, home, -1);
        CountNode(node, -1);
        node.Remove(taskId);
        CountNode(node, +1);
        Recount(home);
        return true;
    }

    /// <summary>Changes whether a task counts when tasks are spread. It keeps its resources.</summary>
    /// <returns>Whether that has changed.</returns>
    public bool SetActive(string taskId, bool active)
    {
        if (!_homes.TryGetValue(taskId, out Home home) || home.Number < 0 || _nodes[home.Number]!.UseOf(taskId).Active == active)
        {
            return false;
        }
        NodeState node = _nodes[home.Number]!;
        node.Put(taskId, node.UseOf(taskId) with { Active = active });
        Recount(home);
        return true;
    }

    /// <summary>Removes a task for the duration of a decision, which gets the number of its node, or -1 if it holds nothing.</summary>
    public bool Without(string taskId, Func<int, bool> decide)
    {
        if (!_homes.TryGetValue(taskId, out Home home) || home.Number < 0)
        {
            return decide(-1);
        }
        NodeState node = _nodes[home.Number]!;
        NodeState.TaskUse use = node.UseOf(taskId);
        Remove(taskId);
        bool result = decide(home.Number);
        Leave(taskId, home.Number);
        node.Put(taskId, use);
        Arrive(taskId, home);
        return result;
    }

    /// <summary>By node number: whether such a task passes the node-only filters. False for unused numbers.</summary>
    public ReadOnlySpan<bool> NodeOnly(TaskRequirements task)
    {
        if (!_nodeOnlyResults.TryGetValue(task.NodeOnlyKey, out bool[]? responses))
        {
            if (_nodeOnlyResults.Count == MaxCachedResponses)
            {
                _nodeOnlyResults.Clear();
            }
            responses = new bool[Numbers];
            for (int i = 0; i < responses.Length; i++)
            {
                responses[i] = _nodes[i] is { } node && Feasibility.Fits(task, node, FeasibilityFilters.NodeOnly);
            }
            _nodeOnlyResults[task.NodeOnlyKey] = responses;
        }
        return responses;
    }

    private static bool IsDown(Node node) => node.Status?.State == NodeStatus.Types.State.Down;

    private void Refresh(NodeState state, Node node)
    {
        IReadOnlyCollection<string> moving = IsDown(state.Node) != IsDown(node) ? state.TaskIds : [];
        Count(-1);
        state.Refresh(node);
        Count(+1);

        void Count(int sign)
        {
            CountNode(state, sign);
            foreach (string taskId in moving)
            {
                CountTask(taskId, _homes[taskId], sign);
            }
        }
    }

    // Call Leave before and Arrive after changing a node's state.
    private void Leave(string taskId, int forNumber)
    {
        if (_homes.TryGetValue(taskId, out Home home))
        {
            if (home.Number == forNumber)
            {
                CountTask(taskId, home, -1);
            }
            else
            {
                Remove(taskId);
            }
        }
        CountNode(_nodes[forNumber]!, -1);
    }

    private void Arrive(string taskId, Home home)
    {
        _homes[taskId] = home;
        CountNode(_nodes[home.Number]!, +1);
        CountTask(taskId, home, +1);
        Recount(home);
    }

    private void CountNode(NodeState node, int sign)
    {
        if (Feasibility.IsReady(node.Node) && node.Node.Description?.Resources is { } has)
        {
            Roles.Total += new Quantities(sign * has.NanoCpus, sign * has.MemoryBytes);
            Roles.Free += new Quantities(sign * Math.Max(0, node.FreeNanoCpus), sign * Math.Max(0, node.FreeMemoryBytes));
        }
    }

    private void CountTask(string taskId, Home home, int sign)
    {
        NodeState node = _nodes[home.Number]!;
        Quantities held = node.HeldBy(taskId);
        if (held == default || IsDown(node.Node))
        {
            return;
        }
        held = new(sign * held.NanoCpus, sign * held.MemoryBytes);
        if (home.Role is { } role)
        {
            Roles.Add(role, held);
        }
        else
        {
            Roles.AddToService(home.Service, held);
        }
    }

    private void Recount(Home home)
    {
        NodeState node = _nodes[home.Number]!;
        _activeTasks[home.Number] = node.ActiveTasks;
        bool has = node.ActiveTasksOf(home.Service) > 0;
        if (_nodesOfService.TryGetValue(home.Service, out HashSet<int>? set))
        {
            if (has)
            {
                set.Add(home.Number);
            }
            else if (set.Remove(home.Number) && set.Count == 0)
            {
                _nodesOfService.Remove(home.Service);
            }
        }
        else if (has)
        {
            _nodesOfService[home.Service] = [home.Number];
        }
    }

    // Where a task counts. A task whose node is unknown has number -1, and the node's id in the service's place. Only a task without a
    // service has its own share.
    private readonly record struct Home(int Number, string Service, string? Role = null);
}
