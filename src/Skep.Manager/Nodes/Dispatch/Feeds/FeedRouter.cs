using Docker.Swarmkit.V1;
using Skep.Manager.Dispatch.Assignments;
using Skep.Store;

namespace Skep.Manager.Dispatch.Feeds;

/// <summary>
/// Passes each change of the store to the streams of the affected nodes, so that one subscription serves thousands of streams.
/// </summary>
internal sealed class FeedRouter(FeedInterest interest, int batch)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<NodeFeed>> _feeds = new(StringComparer.Ordinal);
    private readonly HashSet<NodeFeed> _touched = [];
    private readonly AssignmentPacer _pacer = new();

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _feeds.Count == 0;
            }
        }
    }

    /// <summary>Opens a feed. Read the store after this call, so that no change is missed.</summary>
    public NodeFeed Open(string nodeId)
    {
        var feed = new NodeFeed(this, nodeId, batch);
        lock (_gate)
        {
            if (!_feeds.TryGetValue(nodeId, out List<NodeFeed>? ofNode))
            {
                _feeds[nodeId] = ofNode = [];
            }
            ofNode.Add(feed);
        }
        return feed;
    }

    public void Close(NodeFeed feed)
    {
        lock (_gate)
        {
            if (_feeds.TryGetValue(feed.NodeId, out List<NodeFeed>? ofNode) && ofNode.Remove(feed) && ofNode.Count == 0)
            {
                _feeds.Remove(feed.NodeId);
            }
        }
    }

    /// <summary>Wakes the streams that a commit affects, each of them once. It may leave new tasks to <see cref="WakeDue"/>.</summary>
    public void Route(StoreCommit commit, TimeSpan now)
    {
        lock (_gate)
        {
            _pacer.Begin(commit, now);
            foreach (StoreChange change in commit.Changes)
            {
                switch (change.Object)
                {
                    case SwarmTask task when interest == FeedInterest.Tasks && !StableTask.IsOwnProgress(change.Old as SwarmTask, task):
                        Note(task.NodeId, change);
                        if (change.Old is SwarmTask old && old.NodeId != task.NodeId)
                        {
                            Note(old.NodeId, change);
                        }
                        break;
                    case Node node when interest == FeedInterest.Session:
                        _touched.UnionWith(_feeds.GetValueOrDefault(node.Id) ?? []);
                        break;
                }
            }
            foreach (NodeFeed feed in _touched)
            {
                feed.Wake();
            }
            _touched.Clear();
        }
    }

    /// <summary>Wakes the streams whose delay has ended.</summary>
    /// <returns>The time until the next delay ends; null if there is none.</returns>
    public TimeSpan? WakeDue(TimeSpan now)
    {
        lock (_gate)
        {
            _pacer.TakeDue(now).ForEach(static feed => feed.Wake());
            return _pacer.NextDue - now;
        }
    }

    /// <summary>Makes every stream read the store again.</summary>
    public void ResyncAll()
    {
        lock (_gate)
        {
            foreach (NodeFeed feed in _feeds.Values.SelectMany(f => f))
            {
                feed.NoteEverything();
            }
        }
    }

    private void Note(string nodeId, StoreChange change)
    {
        if (nodeId.Length == 0 || !_feeds.TryGetValue(nodeId, out List<NodeFeed>? ofNode))
        {
            return;
        }
        foreach (NodeFeed feed in ofNode)
        {
            feed.Note(change.Object.Id);
            bool isDelayed = _pacer.TryDelay(change, feed, _feeds.Count);
            if (!isDelayed)
            {
                _touched.Add(feed);
            }
        }
    }
}
