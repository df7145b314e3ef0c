using Google.Protobuf;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// Entries that nodes subscribe to as a whole, in the order of their last change. All subscribers share that order, and each keeps only its
/// position in it, so a slow subscriber needs no queue.
/// </summary>
/// <param name="name">See <see cref="EndpointTopics"/>.</param>
internal sealed class Topic(string name)
{
    // The rows are compressed in fixed ranges of positions, so that subscribers at different positions share the result.
    private const int PositionsPerBlock = 64;

    private readonly TopicDigests _digests = new();
    private readonly Dictionary<long, ByteString?> _blocks = [];
    private readonly Dictionary<string, LinkedListNode<Row>> _byKey = new(StringComparer.Ordinal);
    private readonly LinkedList<Row> _rows = [];
    private readonly Queue<Row> _removals = new();

    public string Name => name;

    public ByteString Digest => _digests.Current;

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
            _blocks.Remove(old.Value.Block);
        }
        Position++;
        Count += (entry is null ? 0 : 1) - (old?.Value.Entry is null ? 0 : 1);
        byte[] encoded = entry?.ToByteArray() ?? [];
        UInt128 hash = entry is null ? 0 : TopicDigests.HashOf(encoded);
        var row = new Row(key, entry, encoded.Length, hash, old?.Value.Added ?? Position, Position);
        _digests.Replace(old?.Value.Hash ?? 0, hash);
        _blocks.Remove(row.Block);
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

    /// <summary>The position from which a node with this digest can continue; null if it needs the whole topic.</summary>
    public long? PositionOf(ByteString digest)
    {
        long? position = Position - _digests.ChangesSince(digest);
        return position >= OldestPosition ? position : null;
    }

    /// <summary>The compressed entries of a row's <see cref="Row.Block"/>; null if they are sent as they are.</summary>
    public ByteString? BlockOf(Row row)
    {
        // The size of a compressed block would tell the author of one route about the password hashes in another.
        if (name == EndpointTopics.Routes)
        {
            return null;
        }
        if (!_blocks.TryGetValue(row.Block, out ByteString? block))
        {
            _blocks[row.Block] = block = EndpointBlocks.TryEncode(RowsAround(row).Select(static r => r.Entry).OfType<EndpointEntry>());
        }
        return block;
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

    private IEnumerable<Row> RowsAround(Row row)
    {
        LinkedListNode<Row> first = _byKey[row.Key];
        while (first.Previous is { } previous && previous.Value.Block == row.Block)
        {
            first = previous;
        }
        for (LinkedListNode<Row>? node = first; node is not null && node.Value.Block == row.Block; node = node.Next)
        {
            yield return node.Value;
        }
    }

    /// <param name="Entry">Null if it was removed. All subscribers share it, so it never changes.</param>
    /// <param name="Added">The position at which the key first appeared.</param>
    /// <param name="Changed">The position of its last change.</param>
    internal sealed record Row(string Key, EndpointEntry? Entry, int SizeBytes, UInt128 Hash, long Added, long Changed)
    {
        public long Block => Changed / PositionsPerBlock;
    }
}
