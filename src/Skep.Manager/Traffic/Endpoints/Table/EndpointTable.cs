using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// Derives the endpoint table from the store, one change at a time, and decides which topics each node gets. The cost of a change does not
/// depend on the size of the table. Pure.
/// </summary>
internal sealed class EndpointTable
{
    private readonly NodeEntries _nodeEntries;
    private readonly ServiceEntries _serviceEntries;
    private readonly TaskEntries _taskEntries;
    private readonly PortEntries _portEntries;
    private readonly RouteEntries _routeEntries;
    private readonly HashSet<string> _withdrawn;

    // Only nodes with a data path.
    private readonly Dictionary<string, (bool IsDown, NodeDescription? Description)> _nodes = new(StringComparer.Ordinal);

    // Tasks on any node and of any service, because a node may get a data path later, and a service a route.
    private readonly Dictionary<string, (SwarmTask Task, ActiveTask? Active)> _tasks = new(StringComparer.Ordinal);
    private readonly Counts<string> _tasksOfNode = new();
    private readonly Counts<string> _networksOfNode = new();

    /// <param name="index">The store's index at which the objects were captured.</param>
    /// <param name="withdrawn">The tasks that were withdrawn from an earlier table.</param>
    public EndpointTable(IStoreLists objects, ulong index, IEnumerable<string> withdrawn)
    {
        _nodeEntries = new(Topics, objects, ChangedNodes);
        _nodeEntries.SetSettings(Encryption.StoredEncryption.Among(objects));
        _portEntries = new(Topics);
        _serviceEntries = new(Topics, _portEntries);
        _taskEntries = new(Topics);
        _routeEntries = new(Topics, objects, ChangedNodes);
        _withdrawn = [.. withdrawn];
        IEnumerable<IStoreObject>[] all =
            [objects.List<Node>(), objects.List<Network>(), objects.List<Service>(), objects.List<SwarmTask>()];
        foreach (IStoreObject stored in all.SelectMany(static list => list))
        {
            Set(stored, exists: true);
        }
        _routeEntries.PublishRoutes();
        _withdrawn.IntersectWith(_tasks.Keys);
        Index = index;
    }

    /// <summary>The store's index that the entries reflect.</summary>
    public ulong Index { get; private set; }

    public Topics Topics { get; } = new();

    /// <summary>The nodes whose topics have changed since the reader last cleared this set.</summary>
    public HashSet<string> ChangedNodes { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether any port is published, in which case every node needs to know its peers.</summary>
    public bool HasPorts => Topics.Ports.Count > 0;

    /// <summary>Whether any router is allowed, in which case nodes need to know their routed tasks.</summary>
    public bool HasRouters => _routeEntries.HasRouters;

    /// <summary>The withdrawn tasks that have not ended.</summary>
    public IReadOnlyCollection<string> Withdrawn => _withdrawn;

    public void Apply(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            Set(change.Object, exists: change.Kind != StoreChangeKind.Remove);
        }
        _routeEntries.PublishRoutes();
        Index = commit.Version;
    }

    /// <summary>Marks a task as not serving until it ends.</summary>
    public void Withdraw(string taskId)
    {
        if (_tasks.TryGetValue(taskId, out (SwarmTask Task, ActiveTask? Active) known) && _withdrawn.Add(taskId))
        {
            SetTask(taskId, known.Task);
        }
    }

    /// <summary>The topics that a node gets.</summary>
    public IEnumerable<Topic> TopicsOf(string nodeId)
    {
        IReadOnlyCollection<string> networks = _networksOfNode.Of(nodeId);
        Topic[] routes = _routeEntries.TopicOf(nodeId) is { } topic ? [topic] : [];
        Topic[] always = _nodeEntries.Phase is null ? [Topics.Ports] : [Topics.Ports, Topics.Encryption];
        if (networks.Count + routes.Length == 0 && !HasPorts && _nodeEntries.Phase is null or EncryptionPhase.Off)
        {
            return always;
        }
        Topic[] peers = _nodeEntries.MustNotKnowPeers(nodeId) ? [] : [Topics.Nodes, .. routes];
        return [.. always, .. peers, .. networks.Select(id => Topics.OfNetwork(id)!)];
    }

    /// <summary>The topics whose entries may send traffic to a task.</summary>
    public IEnumerable<Topic> TopicsOf(SwarmTask task) => task.Networks.Select(a => Topics.OfNetwork(a.Network?.Id ?? ""))
        .Append(IngressPort.Of(task.Endpoint).Length > 0 ? Topics.Ports : null)
        .Append(_routeEntries.WasRouted(task.Id) ? Topics.Routes : null).OfType<Topic>();

    private static bool IsRelevant(SwarmTask task) =>
        task.NodeId.Length > 0 && task.Observed() is >= TaskState.Assigned and <= TaskState.Running
        && (task.ServiceId.Length > 0 || task.Networks.Count > 0 || task.Endpoint is { Ports.Count: > 0 });

    private void Set(IStoreObject stored, bool exists)
    {
        _routeEntries.Set(stored, exists);
        switch (stored)
        {
            case SwarmTask task:
                SetTask(task.Id, exists && IsRelevant(task) ? task : null);
                break;
            case Node node:
                SetNode(node, hasDataPath: _nodeEntries.SetNode(node, exists));
                break;
            case Resource resource:
                _nodeEntries.SetResource(resource, exists);
                break;
            case Service service:
                _serviceEntries.SetService(service.Id, exists ? service : null);
                break;
            case Network network:
                _serviceEntries.SetNetwork(network.Id, exists ? network : null);
                break;
        }
    }

    private void SetNode(Node node, bool hasDataPath)
    {
        (string id, bool isDown) = (node.Id, TaskFacts.IsUnreachable(node));
        bool hadDataPath = _nodes.Remove(id, out (bool IsDown, NodeDescription?) old);
        if (hasDataPath)
        {
            _nodes[id] = (isDown, node.Description);
        }
        if (hadDataPath != hasDataPath || (hasDataPath && old.IsDown != isDown))
        {
            foreach (string taskId in _tasksOfNode.Of(id).ToArray())
            {
                SetTask(taskId, _tasks[taskId].Task);
            }
        }
    }

    private void SetTask(string id, SwarmTask? task)
    {
        if (!_tasks.Remove(id, out (SwarmTask Task, ActiveTask? Active) old) && task is null)
        {
            return;
        }
        ActiveTask? next = null;
        if (task is null)
        {
            _withdrawn.Remove(id);
        }
        else
        {
            if (_nodes.TryGetValue(task.NodeId, out (bool IsDown, NodeDescription? Description) node))
            {
                bool isServing = task.Observed() == TaskState.Running && task.IsWanted() && !node.IsDown && !_withdrawn.Contains(id)
                    && !task.IsStoppingWithMachine();
                next = new(task, node.IsDown, isServing) { Hostname = TaskHostnames.Of(task, node.Description) };
            }
            _tasks[id] = (task, next);
            _tasksOfNode.Add(task.NodeId, id);
        }
        if (old.Task is not null)
        {
            _tasksOfNode.Remove(old.Task.NodeId, id);
        }
        _routeEntries.SetTask(id, task, _withdrawn.Contains(id));
        _taskEntries.Replace(old.Active, next);
        _serviceEntries.Replace(old.Active, next);
        _portEntries.Replace(old.Active, next);
        CountNetworks(next, _networksOfNode.Add);
        CountNetworks(old.Active, _networksOfNode.Remove);
    }

    private void CountNetworks(ActiveTask? active, Func<string, string, bool> count)
    {
        foreach (NetworkAttachment attachment in active?.Networks ?? [])
        {
            if (count(active!.Task.NodeId, attachment.Network.Id))
            {
                ChangedNodes.Add(active.Task.NodeId);
            }
        }
    }
}
