using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Endpoints.Table;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Endpoints.Delivery;

/// <summary>Delivers one table to the nodes that watch it. It has no lock, clock or I/O of its own.</summary>
internal sealed class Watchers(EndpointTable table, ulong epoch)
{
    // A withdrawal visits every affected watcher, so the more there are, the longer it stays open for further tasks.
    private const int WatchersPerGatherMillisecond = 20;
    private const int MaxGatherMilliseconds = 500;

    private static readonly Status Replaced = new(StatusCode.Aborted, "this node has started another watch of the endpoint table");
    private static readonly Status Removed = new(StatusCode.NotFound, "this node was removed from the cluster");

    private readonly Dictionary<string, Watcher> _byNode = new(StringComparer.Ordinal);
    private readonly Subscriptions _subscriptions = new();
    private readonly TableSlots _slots = new();
    private readonly Dictionary<HashSet<Topic>, Withdrawal> _gathering = new(HashSet<Topic>.CreateSetComparer());
    private readonly HashSet<Topic> _withRemovals = [];
    private (bool Ports, bool Routers) _had = (table.HasPorts, table.HasRouters);

    public EndpointTable Table => table;

    /// <summary>Until then, the nodes of the previous leader may still come with the digest of an earlier state.</summary>
    public TimeSpan KeepsRemovalsUntil { get; init; }

    public int Count => _byNode.Count;

    /// <summary>The nodes that lagged at the last <see cref="Sweep"/>. The set is replaced, never changed.</summary>
    public IReadOnlySet<string> Lagging { get; private set; } = new HashSet<string>();

    /// <summary>Starts a node's watch, and ends its previous one.</summary>
    public Watcher Open(string nodeId)
    {
        var watcher = new Watcher(nodeId, _subscriptions, _slots);
        _byNode.GetValueOrDefault(nodeId)?.End(Replaced, watcher);
        _byNode[nodeId] = watcher;
        watcher.Subscribe([.. table.TopicsOf(nodeId)]);
        return watcher;
    }

    /// <summary>Ends a watch, unless it has already ended.</summary>
    public void Close(Watcher watcher, Status status)
    {
        if (_byNode.GetValueOrDefault(watcher.NodeId) == watcher)
        {
            _byNode.Remove(watcher.NodeId);
            watcher.End(status);
        }
    }

    public void CloseAll(Status status) => _byNode.Values.ToList().ForEach(watcher => Close(watcher, status));

    /// <summary>Applies commits, and then notifies each affected watcher once.</summary>
    public void Apply(IEnumerable<StoreCommit> commits)
    {
        foreach (StoreCommit commit in commits)
        {
            table.Apply(commit);
            foreach (StoreChange change in commit.Changes)
            {
                if (change is { Kind: StoreChangeKind.Remove, Object: Node node } && _byNode.TryGetValue(node.Id, out Watcher? watcher))
                {
                    Close(watcher, Removed);
                }
            }
        }
        Notify();
    }

    /// <inheritdoc cref="Watcher.Take"/>
    public List<EndpointUpdate> Take(Watcher watcher, TimeSpan now) => watcher.Take(new() { Epoch = epoch, Index = table.Index }, now);

    /// <summary>
    /// Marks a task as not serving, and returns the wait for the watchers that may still send it traffic. Concurrent tasks with the same
    /// topics share one. If its <see cref="Withdrawal.StartsAt"/> is in the future, the caller must <see cref="Start"/> it then.
    /// </summary>
    /// <param name="task">Null for a task that has left the store; its removal may be on its way to any watcher.</param>
    public Withdrawal Withdraw(SwarmTask? task, TimeSpan now)
    {
        if (task is not null)
        {
            table.Withdraw(task.Id);
            Notify();
        }
        HashSet<Topic> topics = task is null ? [] : [.. table.TopicsOf(task)];
        if (task is not null && topics.Count == 0)
        {
            var unneeded = new Withdrawal(topics, now);
            unneeded.Start();
            return unneeded;
        }
        var gather = TimeSpan.FromMilliseconds(Math.Min(Count / WatchersPerGatherMillisecond, MaxGatherMilliseconds));
        Withdrawal withdrawal = _gathering.GetValueOrDefault(topics) ?? (_gathering[topics] = new(topics, now + gather));
        if (withdrawal.StartsAt <= now)
        {
            Start(withdrawal, now);
        }
        return withdrawal;
    }

    /// <summary>Closes a withdrawal to further tasks and finds the watchers that it waits for, unless that was already done.</summary>
    public void Start(Withdrawal withdrawal, TimeSpan now)
    {
        HashSet<Topic> topics = withdrawal.Topics;
        if (_gathering.GetValueOrDefault(topics) != withdrawal)
        {
            return;
        }
        _gathering.Remove(topics);
        IEnumerable<Watcher> affected =
            topics.Count == 0 || topics.Contains(table.Topics.Ports) ? _byNode.Values : topics.SelectMany(_subscriptions.Of).Distinct();
        foreach (Watcher watcher in affected)
        {
            watcher.Await(withdrawal, now);
        }
        withdrawal.Start();
    }

    /// <summary>
    /// Discards the removals that were sent. Lagging watchers do not hold them back: one that misses a removal gets a complete table.
    /// Also frees the slots of watchers that are slow to acknowledge such a table.
    /// </summary>
    /// <returns>The nodes that have started to lag.</returns>
    public List<string> Sweep(TimeSpan now)
    {
        _slots.Expire(now);
        IReadOnlySet<string> before = Lagging;
        Lagging = _byNode.Values.Where(w => w.IsLagging(now)).Select(static w => w.NodeId).ToHashSet(StringComparer.Ordinal);
        foreach (Topic topic in now < KeepsRemovalsUntil ? [] : _withRemovals)
        {
            topic.Compact(_subscriptions.Of(topic).Where(w => !w.IsLagging(now)).Min(w => w.PositionIn(topic)) ?? topic.Position);
        }
        _withRemovals.RemoveWhere(static topic => !topic.HasRemovals);
        return [.. Lagging.Where(id => !before.Contains(id))];
    }

    private void Notify()
    {
        (bool, bool) has = (table.HasPorts, table.HasRouters);
        foreach (string nodeId in has == _had ? table.ChangedNodes : (IEnumerable<string>)_byNode.Keys)
        {
            _byNode.GetValueOrDefault(nodeId)?.Subscribe([.. table.TopicsOf(nodeId)]);
        }
        foreach (Topic topic in table.Topics.Changed)
        {
            _subscriptions.NoteChange(topic);
            if (topic.HasRemovals)
            {
                _withRemovals.Add(topic);
            }
        }
        _had = has;
        table.ChangedNodes.Clear();
        table.Topics.Changed.Clear();
    }
}
