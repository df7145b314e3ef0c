namespace Skep.Store.Watching;

/// <summary>
/// Hands each commit to every subscription, and keeps the newest ones for those that resume. Guarded by its owner's lock.
/// </summary>
internal sealed class CommitHub(int keptCommits, long keptBytes)
{
    private readonly Queue<StoreCommit> _kept = new();
    private readonly List<StoreSubscription> _subscriptions = [];
    private readonly Lock _gate = new();
    private ulong _droppedUpTo;
    private long _bytes;

    public void Publish(StoreCommit commit)
    {
        lock (_gate)
        {
            _kept.Enqueue(commit);
            _bytes += commit.SizeBytes;
            while (_kept.Count > keptCommits || _bytes > keptBytes)
            {
                StoreCommit dropped = _kept.Dequeue();
                _bytes -= dropped.SizeBytes;
                _droppedUpTo = dropped.Version;
            }
            _subscriptions.RemoveAll(s => !s.Offer(commit));
        }
    }

    public StoreSubscription Subscribe(int capacity)
    {
        lock (_gate)
        {
            var subscription = new StoreSubscription(capacity, Unsubscribe);
            _subscriptions.Add(subscription);
            return subscription;
        }
    }

    public StoreSubscription? SubscribeFrom(ulong version, int capacity)
    {
        lock (_gate)
        {
            if (version < _droppedUpTo)
            {
                return null;
            }
            StoreCommit[] missed = [.. _kept.Where(c => c.Version > version)];
            StoreSubscription subscription = Subscribe(Math.Max(capacity, missed.Length + 1));
            foreach (StoreCommit commit in missed)
            {
                subscription.Offer(commit);
            }
            return subscription;
        }
    }

    public StoreSubscription SubscribeFromOldest(int capacity) => SubscribeFrom(_droppedUpTo, capacity)!;

    /// <summary>A restored snapshot has another history: no subscriber can resume, and all must read again.</summary>
    public void Reset(ulong version)
    {
        lock (_gate)
        {
            _kept.Clear();
            _bytes = 0;
            _droppedUpTo = version;
            foreach (StoreSubscription subscription in _subscriptions)
            {
                subscription.End();
            }
            _subscriptions.Clear();
        }
    }

    private void Unsubscribe(StoreSubscription subscription)
    {
        lock (_gate)
        {
            _subscriptions.Remove(subscription);
        }
    }
}
