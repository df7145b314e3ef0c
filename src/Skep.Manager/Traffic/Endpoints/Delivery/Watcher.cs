using Google.Protobuf;
using Grpc.Core;
using Skep.Manager.Dispatch.Feeds;
using Skep.Manager.Endpoints.Table;
using Skep.V1;

namespace Skep.Manager.Endpoints.Delivery;

/// <summary>
/// One node's call: how much of each topic it was sent, and what it has acknowledged. It has at most one update in flight, and all changes
/// in the meantime form the next one.
/// </summary>
/// <param name="subscriptions">Shared by all watchers. A watcher adds and removes itself.</param>
/// <param name="slots">Shared by all watchers. A watcher needs a slot for a complete table.</param>
internal sealed class Watcher(string nodeId, Subscriptions subscriptions, TableSlots slots)
{
    /// <summary>How long a node may take to acknowledge an update, or wait for a slot, before it counts as lagging.</summary>
    public static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<Status> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Null for a topic of which nothing was sent yet.
    private readonly Dictionary<Topic, long?> _positions = [];
    private readonly HashSet<Topic> _leaving = [];
    private Batch _next = new();
    private Batch _inFlight = new();
    private TimeSpan? _sentAt;
    private TimeSpan? _queuedAt;
    private ulong _sequence;
    private bool _isCompact;
    private IDictionary<string, ByteString>? _digestsOfNode;

    public string NodeId => nodeId;

    /// <summary>Set when <see cref="Take"/> may have an update.</summary>
    public Signal Ready { get; } = new();

    /// <summary>Completes with the status that the call must end with.</summary>
    public Task<Status> Ended => _ended.Task;

    public bool IsLagging(TimeSpan now) => now - (_sentAt ?? _queuedAt) >= AckTimeout;

    /// <summary>The position up to which a topic was sent; null if nothing was.</summary>
    public long? PositionIn(Topic topic) => _positions[topic];

    /// <summary>Takes the first message of the call. It has no effect after the first update.</summary>
    public void Resume(EndpointAck first)
    {
        if (_sequence == 0 && first.IsCompact)
        {
            (_isCompact, _digestsOfNode) = (true, first.Digests);
        }
    }

    /// <summary>Sets the topics that the node gets.</summary>
    public void Subscribe(HashSet<Topic> topics)
    {
        foreach (Topic topic in _positions.Keys.Where(t => !topics.Contains(t)).ToList())
        {
            if (_positions[topic] is null)
            {
                Unsubscribe(topic);
            }
            else if (_leaving.Add(topic))
            {
                NoteChange(topic);
            }
        }
        _leaving.ExceptWith(topics);
        foreach (Topic topic in topics.Where(t => _positions.TryAdd(t, null)))
        {
            subscriptions.Add(topic, this);
            NoteChange(topic);
        }
    }

    public void NoteChange(Topic topic)
    {
        if (_next.Topics.Add(topic) && _sentAt is null)
        {
            Ready.Set();
        }
    }

    /// <summary>
    /// The messages of the next update; none if nothing has changed, the previous update is still in flight, or a complete table has to
    /// wait for a slot.
    /// </summary>
    public List<EndpointUpdate> Take(EndpointVersion version, TimeSpan now)
    {
        if (_sentAt is not null || Ended.IsCompleted)
        {
            return [];
        }
        bool isComplete = _sequence == 0 || _next.Topics.Any(t => _positions[t] < t.OldestPosition);
        if (isComplete && !slots.TryAcquire(this, now))
        {
            _queuedAt ??= now;
            return [];
        }
        _queuedAt = null;
        var update = new UpdateParts(_sequence + 1, version, isComplete, _isCompact);
        HashSet<string> removed = [];
        List<Topic> left = [.. _leaving];
        foreach (Topic topic in left)
        {
            long sent = _positions[topic]!.Value;
            removed.UnionWith(isComplete ? [] : topic.After(0)
                .Where(row => row.Added <= sent && (row.Entry is not null || row.Changed > sent)).Select(static row => row.Key));
            Unsubscribe(topic);
        }
        if (isComplete)
        {
            _next.Topics.UnionWith(_positions.Keys);
        }
        foreach (Topic topic in _next.Topics)
        {
            long? sent = isComplete ? FindKeptPosition(topic) : _positions[topic];
            if (isComplete && sent is not null)
            {
                update.Keep(topic);
            }
            Collect(topic, sent ?? 0, update, removed);
            _positions[topic] = topic.Position;
            subscriptions.MarkUpToDate(topic, this);
        }
        foreach (string key in removed)
        {
            update.Remove(key);
        }
        if (update.Parts.Count == 0)
        {
            _next.Clear(isApplied: true);
            return [];
        }
        left.ForEach(topic => update.SetDigest(topic, ByteString.Empty));
        foreach (Topic topic in _next.Topics)
        {
            update.SetDigest(topic, topic.Digest);
        }
        _digestsOfNode = null;
        (_inFlight, _next, _sentAt, _sequence) = (_next, _inFlight, now, update.Parts[^1].Sequence);
        return update.Parts;
    }

    /// <returns>False if no such message was sent.</returns>
    public bool Acknowledge(ulong sequence)
    {
        if (sequence == _sequence && _sentAt is not null)
        {
            _sentAt = null;
            slots.Release(this);
            _inFlight.Clear(isApplied: true);
            if (_next.Topics.Count + _next.Withdrawals.Count > 0)
            {
                Ready.Set();
            }
        }
        return sequence <= _sequence;
    }

    /// <summary>Makes a withdrawal wait until the node has applied all changes so far, unless it already has or is lagging.</summary>
    public void Await(Withdrawal withdrawal, TimeSpan now)
    {
        if ((_next.Has(withdrawal.Topics) ? _next : _inFlight.Has(withdrawal.Topics) ? _inFlight : null) is { } batch)
        {
            withdrawal.Add(isAwaited: !IsLagging(now));
            if (!IsLagging(now))
            {
                batch.Withdrawals.Add(withdrawal);
            }
        }
    }

    /// <summary>Ends the call.</summary>
    /// <param name="successor">The node's next call, which takes over the withdrawals that wait for this one.</param>
    public void End(Status status, Watcher? successor = null)
    {
        foreach (Topic topic in _positions.Keys.ToList())
        {
            Unsubscribe(topic);
        }
        foreach (Batch batch in (Batch[])[_inFlight, _next])
        {
            if (successor is not null)
            {
                successor._next.Withdrawals.AddRange(batch.Withdrawals);
                batch.Withdrawals.Clear();
            }
            batch.Clear(isApplied: false);
        }
        slots.Release(this);
        _ended.TrySetResult(status);
    }

    private static void Collect(Topic topic, long sent, UpdateParts update, HashSet<string> removed)
    {
        List<Topic.Row> ofBlock = [];
        foreach (Topic.Row row in topic.After(sent))
        {
            if (ofBlock.Count > 0 && ofBlock[0].Block != row.Block)
            {
                update.Put(topic, ofBlock);
                ofBlock.Clear();
            }
            if (row.Entry is not null)
            {
                // A network that lost all its entries and got new ones has a new topic with the same keys.
                removed.Remove(row.Key);
                ofBlock.Add(row);
            }
            else if (row.Added <= sent)
            {
                removed.Add(row.Key);
            }
        }
        update.Put(topic, ofBlock);
    }

    private long? FindKeptPosition(Topic topic) =>
        _digestsOfNode is not null && _digestsOfNode.TryGetValue(topic.Name, out ByteString? digest) ? topic.PositionOf(digest) : null;

    private void Unsubscribe(Topic topic)
    {
        _positions.Remove(topic);
        _leaving.Remove(topic);
        _next.Topics.Remove(topic);
        subscriptions.Remove(topic, this);
    }

    // The topics that an update covers, and the withdrawals that wait for its acknowledgment.
    private sealed class Batch
    {
        public HashSet<Topic> Topics { get; } = [];

        public List<Withdrawal> Withdrawals { get; } = [];

        public bool Has(HashSet<Topic> topics) => topics.Count == 0 ? Topics.Count > 0 : Topics.Overlaps(topics);

        public void Clear(bool isApplied)
        {
            Withdrawals.ForEach(withdrawal => withdrawal.Release(isApplied));
            Withdrawals.Clear();
            Topics.Clear();
        }
    }
}
