using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Routing;
using Skep.Manager.Routing.Claims;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// Maintains the entries of HTTP routes and of their services' tasks, and knows which nodes get them. A task's entry follows the present
/// routes of its service, whichever spec it was created with.
/// </summary>
/// <param name="changedNodes">Gets the nodes whose topics change.</param>
internal sealed class RouteEntries(Topics topics, IStoreLists objects, HashSet<string> changedNodes)
{
    private readonly RouteIndex _index = new(objects);
    private readonly RoutedPorts _ports = new();
    private readonly Dictionary<string, Node> _nodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _routers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (SwarmTask Task, bool IsWithdrawn)> _tasks = new(StringComparer.Ordinal);
    private readonly Counts<string> _tasksOfService = new();
    private readonly Counts<string> _routedOnNode = new();
    private readonly HashSet<string> _everRouted = new(StringComparer.Ordinal);

    public bool HasRouters => _routers.Count > 0;

    /// <summary>The topic with the entries that a node gets; null if it gets none.</summary>
    public Topic? TopicOf(string nodeId) => _routers.Contains(nodeId) ? topics.Routes : HasRouters ? topics.RoutedOn(nodeId) : null;

    /// <summary>Whether a task has or had an entry. A router may not have applied its removal yet.</summary>
    public bool WasRouted(string taskId) => _everRouted.Contains(taskId);

    /// <summary>Takes note of any object but a task. Changed routes wait for <see cref="PublishRoutes"/>.</summary>
    public void Set(IStoreObject stored, bool exists)
    {
        RoutingSettings settings = _index.Settings;
        _index.Set(stored, exists);
        if (stored is Node node)
        {
            SetNode(node.Id, exists ? node : null);
        }
        else if (!ReferenceEquals(settings, _index.Settings))
        {
            foreach (string id in settings.RouterNodeIds.Union(_index.Settings.RouterNodeIds))
            {
                CheckRouter(id);
            }
        }
    }

    /// <summary>Adds or replaces a task, or removes it if it is null.</summary>
    public void SetTask(string id, SwarmTask? task, bool isWithdrawn)
    {
        if (_tasks.Remove(id, out (SwarmTask Task, bool) old))
        {
            _tasksOfService.Remove(old.Task.ServiceId, id);
            if (old.Task.NodeId != task?.NodeId)
            {
                SetEntry(old.Task, null);
            }
        }
        if (task is null)
        {
            _everRouted.Remove(id);
            return;
        }
        _tasks[id] = (task, isWithdrawn);
        _tasksOfService.Add(task.ServiceId, id);
        PublishTask(id);
    }

    /// <summary>Updates the entries of the services whose routes may have changed. It visits tasks only if the ports have.</summary>
    public void PublishRoutes()
    {
        foreach (string id in _index.TakeChanged())
        {
            HttpRoute[] routes = PublishedRoutesOf(id);
            topics.Set(topics.Routes, $"routes/{id}", routes.Length == 0 ? null : new() { Routes = EntryOf(id, routes) });
            foreach (string taskId in _ports.Set(id, routes).SelectMany(_tasksOfService.Of))
            {
                PublishTask(taskId);
            }
        }
    }

    private static bool Overlap(HttpRoute held, HttpRoute other) => held.Host == other.Host
        && (other.Path.StartsWith(held.Path, StringComparison.Ordinal)
            || (other.Condition is not null && held.Path.StartsWith(other.Path, StringComparison.Ordinal)));

    private static bool IsGuard(HttpMiddleware step) =>
        step.BasicAuth is not null || step.ForwardAuth is not null || step.AllowList is not null || step.RateLimit is not null;

    private static (bool IsDown, string Address) StateOf(Node? node) => (TaskFacts.IsUnreachable(node), AddressOf(node));

    // A router of an earlier release ignores conditions. It must refuse such a route if that has middlewares, and not see it otherwise.
    private RoutesEntry EntryOf(string id, HttpRoute[] routes)
    {
        var entry = new RoutesEntry { ServiceId = id, ServiceName = _index.Services[id].Spec.Annotations.Name };
        foreach (HttpRoute route in routes)
        {
            bool isHidden = route is { Condition: not null, Middlewares.Count: 0, Problem: "" };
            if (route.Condition is not null && !isHidden)
            {
                route.Middlewares.Add(new HttpMiddleware { NeedsCondition = true });
            }
            (isHidden ? entry.ConditionalRoutes : entry.Routes).Add(route);
        }
        return entry;
    }

    // A route with a login stays without its claim if it overlaps one that the service holds, which would otherwise serve its path.
    private HttpRoute[] PublishedRoutesOf(string id)
    {
        ILookup<bool, HttpRoute> byClaim = _index.RoutesOf(id).Routes.Select(static r => r.Route).ToLookup(r => _index.HoldsClaim(id, r));
        return
        [
            .. byClaim[true],
            .. byClaim[false].Where(r => (r.Problem != "" || r.Middlewares.Any(IsGuard))
                && byClaim[true].Any(held => Overlap(held, r))),
        ];
    }

    // The agent of a manager may have connected over the loopback, so the address that a manager advertises comes first.
    private static string AddressOf(Node? node) =>
        (IPEndPoint.TryParse(node?.ManagerStatus?.Addr ?? "", out IPEndPoint? own) ? EntryAddresses.Unicast(own.Address) : null)
        ?? (IPAddress.TryParse(node?.Status?.Addr, out IPAddress? seen) ? EntryAddresses.Unicast(seen) : null) ?? "";

    private void SetNode(string id, Node? node)
    {
        _nodes.Remove(id, out Node? old);
        if (node is not null)
        {
            _nodes[id] = node;
        }
        CheckRouter(id);
        foreach (string taskId in StateOf(old) == StateOf(node) ? [] : _routedOnNode.Of(id).ToArray())
        {
            PublishTask(taskId);
        }
    }

    private void CheckRouter(string id)
    {
        bool routes = _nodes.TryGetValue(id, out Node? node) && RouterLabel.IsRouter(node) && RouterLabel.IsAllowed(node, _index.Settings);
        if (routes ? _routers.Add(id) : _routers.Remove(id))
        {
            changedNodes.Add(id);
        }
    }

    private void PublishTask(string id)
    {
        (SwarmTask task, bool isWithdrawn) = _tasks[id];
        Node? node = _nodes.GetValueOrDefault(task.NodeId);
        SetEntry(task, _ports.Of(task.ServiceId) is not [_, ..] ports ? null : new()
        {
            TaskId = id,
            ServiceId = task.ServiceId,
            NodeId = task.NodeId,
            Name = ObjectNames.Of(task),
            Ports = { ports },
            Serving = RoutedTasks.IsServing(task, node) && !isWithdrawn,
            HostAddress = RoutedTasks.IsOnHostNetwork(task) ? AddressOf(node) : "",
            IsNodeDown = TaskFacts.IsUnreachable(node),
        });
    }

    private void SetEntry(SwarmTask task, RouteTaskEntry? entry)
    {
        bool isListed = _routedOnNode[task.NodeId, task.Id] > 0;
        if (entry is null && !isListed)
        {
            return;
        }
        if (entry is null)
        {
            _routedOnNode.Remove(task.NodeId, task.Id);
        }
        else if (!isListed)
        {
            _routedOnNode.Add(task.NodeId, task.Id);
            _everRouted.Add(task.Id);
        }
        if (topics.SetRouted(task.NodeId, $"route-task/{task.Id}", entry is null ? null : new() { RouteTask = entry }))
        {
            changedNodes.Add(task.NodeId);
        }
    }
}
