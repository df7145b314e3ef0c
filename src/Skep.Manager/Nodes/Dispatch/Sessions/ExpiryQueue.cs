namespace Skep.Manager.Dispatch.Sessions;

/// <summary>
/// Deadlines by id, for deadlines that are often extended and rarely reached: extending one needs no heap operation. Not thread-safe.
/// </summary>
internal sealed class ExpiryQueue
{
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly PriorityQueue<(Entry Entry, int Turn), TimeSpan> _heap = new();

    /// <summary>Sets or changes the deadline of an id.</summary>
    public void Set(string id, TimeSpan deadline)
    {
        if (!_entries.TryGetValue(id, out Entry? entry))
        {
            _entries[id] = entry = new(id);
            Queue(entry, deadline);
        }
        else if (deadline < entry.QueuedAt)
        {
            Queue(entry, deadline);
        }
        entry.Deadline = deadline;
    }

    /// <summary>Removes the deadline of an id.</summary>
    public void Remove(string id)
    {
        if (_entries.TryGetValue(id, out Entry? entry))
        {
            // The entry stays in the heap until its turn comes. If the id gets a new deadline before that, the entry is reused.
            entry.Deadline = null;
        }
    }

    /// <summary>Removes all deadlines.</summary>
    public void Clear()
    {
        _entries.Clear();
        _heap.Clear();
    }

    /// <summary>Removes and returns the ids whose deadline has been reached.</summary>
    public IReadOnlyList<string> TakeExpired(TimeSpan now)
    {
        List<string>? expired = null;
        while (_heap.TryPeek(out (Entry Entry, int Turn) next, out TimeSpan queuedAt) && queuedAt <= now)
        {
            _heap.Dequeue();
            Entry entry = next.Entry;
            if (next.Turn != entry.Turn)
            {
                // The id was queued again for an earlier time, so this entry is out of date.
                continue;
            }
            if (entry.Deadline > now)
            {
                Queue(entry, entry.Deadline.Value);
                continue;
            }
            _entries.Remove(entry.Id);
            if (entry.Deadline is not null)
            {
                (expired ??= []).Add(entry.Id);
            }
        }
        return expired ?? [];
    }

    private void Queue(Entry entry, TimeSpan at)
    {
        entry.QueuedAt = at;
        _heap.Enqueue((entry, ++entry.Turn), at);
    }

    private sealed class Entry(string id)
    {
        public string Id { get; } = id;

        public TimeSpan? Deadline { get; set; }

        public TimeSpan QueuedAt { get; set; }

        /// <summary>The number of the valid heap entry.</summary>
        public int Turn { get; set; }
    }
}
