using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Scheduling;

/// <summary>A node and the resources that its tasks use. Pure; not thread-safe.</summary>
public sealed class NodeState
{
    // Allocated lazily, because whole fleets are copied often.
    private Dictionary<string, TaskUse>? _tasks;
    private Dictionary<string, int>? _activeByService;
    private Dictionary<HostPort, int>? _hostPorts;
    private GenericAmounts? _generic;

    // How many of the held ports have an address. Without any, a conflict is found by its key.
    private int _boundPorts;

    /// <summary>A node without tasks.</summary>
    public NodeState(Node node)
    {
        Node = node;
        Refresh(node);
    }

    private NodeState(NodeState from)
    {
        Node = from.Node;
        FreeNanoCpus = from.FreeNanoCpus;
        FreeMemoryBytes = from.FreeMemoryBytes;
        ActiveTasks = from.ActiveTasks;
        _hostPorts = from._hostPorts is { Count: > 0 } ports ? new(ports) : null;
        _boundPorts = from._boundPorts;
        _generic = from._generic?.Copy();
    }

    /// <summary>The node as it was last seen in the store.</summary>
    public Node Node { get; private set; }

    /// <summary>CPU that is not reserved; negative if the node shrank.</summary>
    public long FreeNanoCpus { get; private set; }

    /// <summary>Memory that is not reserved; negative if the node shrank.</summary>
    public long FreeMemoryBytes { get; private set; }

    /// <summary>Tasks that are wanted to run or to complete here.</summary>
    public int ActiveTasks { get; private set; }

    /// <summary>Grows whenever the node or one of its tasks changes.</summary>
    public long Version { get; private set; }

    /// <summary>The ports of the host that tasks hold.</summary>
    public IReadOnlyCollection<HostPort> HostPorts => _hostPorts?.Keys ?? (IReadOnlyCollection<HostPort>)[];

    /// <summary>Ids of all tasks that hold resources on the node.</summary>
    public IReadOnlyCollection<string> TaskIds => _tasks?.Keys ?? (IReadOnlyCollection<string>)[];

    /// <summary>A node with its tasks; tasks that hold no resources are ignored.</summary>
    public static NodeState Of(Node node, IEnumerable<SwarmTask> tasks)
    {
        var state = new NodeState(node);
        foreach (SwarmTask task in tasks)
        {
            if (Holds(task))
            {
                state.Put(task);
            }
        }
        return state;
    }

    /// <summary>
    /// A copy for trying tasks of one service. It tracks the given tasks of that service, so that they can be removed; other tasks count
    /// only in the totals.
    /// </summary>
    public NodeState CopyFor(string serviceId, IEnumerable<SwarmTask> tasks)
    {
        var copy = new NodeState(this);
        if (ActiveTasksOf(serviceId) is > 0 and int active)
        {
            copy._activeByService = new(StringComparer.Ordinal) { [serviceId] = active };
        }
        foreach (SwarmTask task in tasks)
        {
            if (_tasks is not null && _tasks.TryGetValue(task.Id, out TaskUse? use))
            {
                (copy._tasks ??= new(StringComparer.Ordinal))[task.Id] = use;
            }
        }
        return copy;
    }

    /// <summary>A copy with all tasks.</summary>
    public NodeState Copy() => new(this)
    {
        _tasks = _tasks is null ? null : new(_tasks, StringComparer.Ordinal),
        _activeByService = _activeByService is null ? null : new(_activeByService, StringComparer.Ordinal),
    };

    /// <summary>Whether a task holds resources on its node: it was assigned and has not ended.</summary>
    public static bool Holds(SwarmTask task) => task.NodeId.Length > 0 && (task.Status?.State ?? TaskState.New) switch
    {
        TaskState.New => FrameworkTasks.FrameworkOf(task) is not null, // it has accepted an offer, and awaits its addresses
        var state => state is > TaskState.Pending and <= TaskState.Running,
    };

    /// <summary>Whether a task counts when tasks are spread: it is wanted to run or to complete.</summary>
    public static bool IsActive(SwarmTask task) => task.DesiredState <= TaskState.Complete;

    public int ActiveTasksOf(string serviceId) => _activeByService?.GetValueOrDefault(serviceId) ?? 0;

    /// <summary>The CPU and memory that a task holds here.</summary>
    public Quantities HeldBy(string taskId) =>
        _tasks?.GetValueOrDefault(taskId) is { } use ? new(use.NanoCpus, use.MemoryBytes) : default;

    /// <summary>Free units of a generic resource.</summary>
    public long FreeGeneric(string kind) => _generic?.Free(kind) ?? 0;

    /// <summary>Whether a task here holds the port, or one that conflicts with it.</summary>
    public bool IsUsed(HostPort port) =>
        _boundPorts == 0 ? _hostPorts?.ContainsKey(port with { Address = null }) == true : _hostPorts!.Keys.Any(port.ConflictsWith);

    /// <summary>Picks the generic resources for a task. They count as used once the task is added.</summary>
    public IReadOnlyList<GenericResource> ChooseGeneric(TaskRequirements requested)
    {
        if (requested.Generic.Count == 0 || _generic is null)
        {
            return [];
        }
        List<GenericResource> chosen = _generic.Claim(requested.Generic);
        _generic.Return(chosen);
        return chosen;
    }

    /// <summary>Updates the node: its tasks stay, and free resources are recomputed.</summary>
    public void Refresh(Node node)
    {
        Node = node;
        Version++;
        Resources? total = node.Description?.Resources;
        FreeNanoCpus = total?.NanoCpus ?? 0;
        FreeMemoryBytes = total?.MemoryBytes ?? 0;
        _generic = total?.Generic.Count > 0 ? new(total.Generic) : null;
        foreach (TaskUse use in _tasks?.Values ?? Enumerable.Empty<TaskUse>())
        {
            FreeNanoCpus -= use.NanoCpus;
            FreeMemoryBytes -= use.MemoryBytes;
            TakeGeneric(use);
        }
    }

    /// <summary>Adds or updates a task.</summary>
    public void Put(SwarmTask task) => Put(task.Id, TaskUse.Of(task));

    /// <summary>Counts a task that is just being placed here.</summary>
    public void Put(string taskId, TaskRequirements requested, IReadOnlyList<GenericResource> given) =>
        Put(taskId, new(requested.ServiceId, true, requested.NanoCpus, requested.MemoryBytes, given, requested.HostPorts));

    /// <summary>Adds several identical tasks that are known to fit. They count only in the totals.</summary>
    public void Fill(TaskRequirements requested, int tasks)
    {
        if (tasks == 0)
        {
            return;
        }
        FreeNanoCpus -= requested.NanoCpus * tasks;
        FreeMemoryBytes -= requested.MemoryBytes * tasks;
        for (int i = 0; i < tasks && requested.Generic.Count > 0; i++)
        {
            _generic?.Claim(requested.Generic);
        }
        CountPorts(requested.HostPorts);
        CountActive(requested.ServiceId, tasks);
    }

    /// <summary>Removes a task that was deleted or has ended.</summary>
    public bool Remove(string taskId)
    {
        if (_tasks is null || !_tasks.Remove(taskId, out TaskUse? use))
        {
            return false;
        }
        Version++;
        FreeNanoCpus += use.NanoCpus;
        FreeMemoryBytes += use.MemoryBytes;
        if (use.Generic.Count > 0)
        {
            // A successor that waits for this task may have been given the same named resources.
            _generic?.Return(use.Generic.Where(r => r.NamedResourceSpec is null || !_tasks.Values.Any(other => other.Generic.Contains(r))));
        }
        foreach (HostPort port in use.HostPorts)
        {
            _boundPorts -= port.Address is null ? 0 : 1;
            if (--_hostPorts![port] == 0)
            {
                _hostPorts.Remove(port);
            }
        }
        if (use.Active)
        {
            ActiveTasks--;
            int left = _activeByService![use.ServiceId] - 1;
            if (left == 0)
            {
                _activeByService.Remove(use.ServiceId);
            }
            else
            {
                _activeByService[use.ServiceId] = left;
            }
        }
        return true;
    }

    /// <summary>What is counted for a task that is here.</summary>
    internal TaskUse UseOf(string taskId) => _tasks![taskId];

    /// <summary>Counts a task.</summary>
    internal void Put(string taskId, TaskUse use)
    {
        Remove(taskId);
        Version++;
        (_tasks ??= new(StringComparer.Ordinal))[taskId] = use;
        FreeNanoCpus -= use.NanoCpus;
        FreeMemoryBytes -= use.MemoryBytes;
        TakeGeneric(use);
        CountPorts(use.HostPorts);
        if (use.Active)
        {
            CountActive(use.ServiceId, 1);
        }
    }

    private void TakeGeneric(TaskUse use)
    {
        if (use.Generic.Count > 0)
        {
            (_generic ??= new([])).Take(use.Generic);
        }
    }

    private void CountPorts(IReadOnlyList<HostPort> ports)
    {
        for (int i = 0; i < ports.Count; i++)
        {
            _hostPorts ??= [];
            _boundPorts += ports[i].Address is null ? 0 : 1;
            _hostPorts[ports[i]] = _hostPorts.GetValueOrDefault(ports[i]) + 1;
        }
    }

    private void CountActive(string serviceId, int tasks)
    {
        ActiveTasks += tasks;
        _activeByService ??= new(StringComparer.Ordinal);
        _activeByService[serviceId] = _activeByService.GetValueOrDefault(serviceId) + tasks;
    }

    /// <summary>What was counted for a task, so that exactly that amount is released.</summary>
    internal sealed record TaskUse(
        string ServiceId,
        bool Active,
        long NanoCpus,
        long MemoryBytes,
        IReadOnlyList<GenericResource> Generic,
        IReadOnlyList<HostPort> HostPorts)
    {
        public static TaskUse Of(SwarmTask task) => new(
            task.ServiceId,
            IsActive(task),
            Math.Max(0, task.Spec?.Resources?.Reservations?.NanoCpus ?? 0),
            Math.Max(0, task.Spec?.Resources?.Reservations?.MemoryBytes ?? 0),
            task.AssignedGenericResources,
            HostPort.Of(task));
    }
}
