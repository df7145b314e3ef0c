namespace Skep.Manager.Endpoints.Delivery;

/// <summary>
/// Limits the complete tables that are built and in flight, because all nodes need one at once after an election. Watchers get a slot in
/// the order of their requests.
/// </summary>
internal sealed class TableSlots
{
    public const int Count = 64;

    /// <summary>How long a watcher that does not acknowledge its table keeps its slot.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    // Since when each has its slot; null if it has only been woken for it.
    private readonly Dictionary<Watcher, TimeSpan?> _holders = [];
    private readonly Dictionary<Watcher, LinkedListNode<Watcher>> _places = [];
    private readonly LinkedList<Watcher> _queue = [];

    /// <returns>False if the watcher has to wait. It is woken when it has a slot.</returns>
    public bool TryAcquire(Watcher watcher, TimeSpan now)
    {
        if (_holders.Count < Count || _holders.ContainsKey(watcher))
        {
            _holders[watcher] = now;
            return true;
        }
        if (!_places.ContainsKey(watcher))
        {
            _places[watcher] = _queue.AddLast(watcher);
        }
        return false;
    }

    /// <summary>Gives up a watcher's slot or its place in the queue, if it has one.</summary>
    public void Release(Watcher watcher)
    {
        if (_places.Remove(watcher, out LinkedListNode<Watcher>? place))
        {
            _queue.Remove(place);
        }
        if (_holders.Remove(watcher) && _queue.First?.Value is { } next)
        {
            _queue.RemoveFirst();
            _places.Remove(next);
            _holders[next] = null;
            next.Ready.Set();
        }
    }

    /// <summary>Passes on the slots that have timed out.</summary>
    public void Expire(TimeSpan now)
    {
        foreach ((Watcher watcher, TimeSpan? since) in _holders.ToList())
        {
            _holders[watcher] = since ?? now;
            if (now - since >= Timeout)
            {
                Release(watcher);
            }
        }
    }
}
