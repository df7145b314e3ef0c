using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// Entries that nodes subscribe to as a whole, in the order of their last change. All subscribers share that order, and each keeps only its
/// position in it, so a slow subscriber needs no queue.
/// </summary>
internal sealed class Topic
{
    private readonly Dictionary<string, LinkedListNode<Row>> _byKey = new(StringComparer.Ordinal);
    private readonly LinkedList<Row> _rows = [];
    private readonly Queue<Row> _removals = new();

    /// <summary>The position of the latest change. Changes are numbered from 1.</summary>
    public long Position { get; private set; }

    /// <summary>The oldest position from which <see cref="After"/> has all removals.</summary>
    public long OldestPosition { get; private set; }

    /// <summary>The number of entries.</summary>
    public int Count { get; private set; }

    /// <summary>Whether it has removals for <see cref="Compact"/> to discard.</summary>
    public bool HasRemovals => _removals.Count > 0;

    /// <summary>Adds or replaces an entry, or removes it if it is null.</summary>
    /// <returns>Whether that is a change.</returns>
    public bool Set(string key, EndpointEntry? entry)
    {
        entry?.Key = key;
        LinkedListNode<Row>? old = _byKey.GetValueOrDefault(key);
        if (Equals(old?.Value.Entry, entry))
        {
            return false;
        }
        if (old is not null)
        {
            _rows.Remove(old);
        }
        Position++;
        Count += (entry is null ? 0 : 1) - (old?.Value.Entry is null ? 0 : 1);
        var row = new Row(key, entry, entry?.CalculateSize() ?? 0, old?.Value.Added ?? Position, Position);
        _byKey[key] = _rows.AddLast(row);
        if (entry is null)
        {
            _removals.Enqueue(row);
        }
        return true;
    }

    /// <summary>The rows that changed after a position, newest first.</summary>
    public IEnumerable<Row> After(long position)
    {
        for (LinkedListNode<Row>? node = _rows.Last; node is not null && node.Value.Changed > position; node = node.Previous)
        {
            yield return node.Value;
        }
    }

    /// <summary>Discards the removals up to a position.</summary>
    public void Compact(long position)
    {
        while (_removals.TryPeek(out Row? removal) && removal.Changed <= position)
        {
            _removals.Dequeue();
            if (_byKey[removal.Key] is var node && node.Value.Changed == removal.Changed)
            {
                _byKey.Remove(removal.Key);
                _rows.Remove(node);
                OldestPosition = removal.Changed;
            }
        }
    }

    /// <param name="Entry">Null if it was removed. All subscribers share it, so it never changes.</param>
    /// <param name="Added">The position at which the key first appeared.</param>
    /// <param name="Changed">The position of its last change.</param>
    internal sealed record Row(string Key, EndpointEntry? Entry, int SizeBytes, long Added, long Changed);
}
