using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Logs;

/// <summary>
/// Connects clients that read logs with the agents that have them. It runs only on the leader; otherwise it rejects every call. It also
/// watches the store, because a followed service gets new tasks, and nodes may go down.
/// </summary>
public sealed partial class LogHub(ClusterStore store, TimeProvider time, ILogger<LogHub> logger) : ManagerLoop(time, logger)
{
    private const int MaxSubscriptions = 1_000;
    private static readonly Status NotRunning = new(StatusCode.Unavailable, "broker is not running");

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LogSubscription> _subscriptions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<LogListener>> _listeners = new(StringComparer.Ordinal);
    private CancellationTokenSource? _open;

    /// <summary>Whether waiting for a node is useless. One that became unresponsive with most others stays UNKNOWN for minutes.</summary>
    internal static bool IsSilent(Node? node) => LostTasks.IsDown(node) || NodeMessages.IsHeld(node);

    /// <summary>Returns a token that is cancelled when the hub stops.</summary>
    /// <exception cref="RpcException">The hub is not running.</exception>
    internal CancellationToken EnsureRunning()
    {
        lock (_gate)
        {
            return _open?.Token ?? throw new RpcException(NotRunning);
        }
    }

    /// <summary>Opens a subscription and informs the affected agents.</summary>
    /// <exception cref="RpcException">There are too many subscriptions.</exception>
    internal LogSubscription Subscribe(LogSelector selector, LogSubscriptionOptions? options)
    {
        var subscription = new LogSubscription(new() { Id = Ids.New(), Selector = selector, Options = options ?? new() });
        lock (_gate)
        {
            if (_subscriptions.Count >= MaxSubscriptions)
            {
                throw new RpcException(new Status(
                    StatusCode.ResourceExhausted, $"{MaxSubscriptions} log subscriptions are already open; close some and try again"));
            }

            // Add the subscription first: then either the read below or the loop sees each task that is assigned from here on.
            _subscriptions[subscription.Id] = subscription;
        }
        Match(subscription);
        lock (_gate)
        {
            foreach (string nodeId in subscription.Nodes)
            {
                // The stream of an unresponsive node may stay open for a while, but nothing comes through it.
                if (_listeners.ContainsKey(nodeId) && !IsSilent(NodeOf(nodeId)))
                {
                    Wake(nodeId);
                }
                else
                {
                    subscription.Done(nodeId, $"node {NameOf(nodeId)} is not available");
                }
            }
        }
        subscription.CompleteWhenDone();
        return subscription;
    }

    internal void Unsubscribe(LogSubscription subscription)
    {
        subscription.Close();
        lock (_gate)
        {
            _subscriptions.Remove(subscription.Id);
            foreach (string nodeId in subscription.Nodes)
            {
                Wake(nodeId);
            }
        }
    }

    internal LogSubscription? Find(string subscriptionId)
    {
        lock (_gate)
        {
            return _subscriptions.GetValueOrDefault(subscriptionId);
        }
    }

    /// <summary>The name of a node for an error; its id if it was removed.</summary>
    internal string NameOf(string nodeId) => NodeOf(nodeId) is { } node ? ObjectNames.Of(node) : nodeId;

    internal LogListener Listen(string nodeId)
    {
        var listener = new LogListener(nodeId);
        lock (_gate)
        {
            if (!_listeners.TryGetValue(nodeId, out List<LogListener>? ofNode))
            {
                _listeners[nodeId] = ofNode = [];
            }
            ofNode.Add(listener);
        }
        listener.Wake();
        return listener;
    }

    internal List<SubscriptionMessage> Next(LogListener listener)
    {
        lock (_gate)
        {
            return listener.Next(_subscriptions.Values);
        }
    }

    internal void Leave(LogListener listener)
    {
        lock (_gate)
        {
            if (!_listeners.TryGetValue(listener.NodeId, out List<LogListener>? ofNode) || !ofNode.Remove(listener) || ofNode.Count > 0)
            {
                return;
            }
            _listeners.Remove(listener.NodeId);
            GiveUp(listener.NodeId, $"node {NameOf(listener.NodeId)} disconnected unexpectedly");
        }
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        using StoreSubscription changes = store.Subscribe();
        changes.Filter = static change => change.Object is SwarmTask or Node or Service;
        using var running = CancellationTokenSource.CreateLinkedTokenSource(ct);
        lock (_gate)
        {
            _open = running;
            foreach (LogSubscription subscription in _subscriptions.Values.Where(s => s.Follows))
            {
                Match(subscription);
                subscription.Nodes.ToList().ForEach(Wake);
            }
        }
        try
        {
            await foreach (StoreCommit commit in changes.Commits.ReadAllAsync(ct))
            {
                Route(commit);
            }
        }
        finally
        {
            lock (_gate)
            {
                _open = null;
            }
            await running.CancelAsync();
        }
    }

    private void Route(StoreCommit commit)
    {
        lock (_gate)
        {
            if (_subscriptions.Count == 0)
            {
                return;
            }
            foreach (StoreChange change in commit.Changes)
            {
                if (change is { Object: SwarmTask task, Kind: not StoreChangeKind.Remove })
                {
                    foreach (LogSubscription s in _subscriptions.Values)
                    {
                        if (s.Follows && s.Wants(task) && s.AddTask(task) is { } nodeId)
                        {
                            Wake(nodeId);
                        }
                    }
                }
                else if (change.Object is Node node
                    && (change.Kind == StoreChangeKind.Remove || IsSilent(node)))
                {
                    GiveUp(node.Id, $"node {ObjectNames.Of(node)} is not available");
                }
            }
        }
    }

    private void Match(LogSubscription subscription)
    {
        LogSelector selector = subscription.Message.Selector;
        foreach (string nodeId in selector.NodeIds)
        {
            subscription.AddNode(nodeId);
        }

        // A task that does not run yet has no logs; a follower gets them when it does.
        foreach (SwarmTask task in store.Read(view => selector.TaskIds.Select(view.Get<SwarmTask>).OfType<SwarmTask>()
            .Concat(selector.ServiceIds.SelectMany(view.TasksByService)
                .Where(t => subscription.Follows || t.Status?.State >= TaskState.Running)).ToList()))
        {
            subscription.AddTask(task);
        }
    }

    private Node? NodeOf(string nodeId) => store.Read(view => view.Get<Node>(nodeId));

    private void Wake(string nodeId)
    {
        foreach (LogListener listener in _listeners.GetValueOrDefault(nodeId) ?? [])
        {
            listener.Wake();
        }
    }

    private void GiveUp(string nodeId, string error)
    {
        foreach (LogSubscription subscription in _subscriptions.Values)
        {
            subscription.Done(nodeId, error);
        }
    }
}
