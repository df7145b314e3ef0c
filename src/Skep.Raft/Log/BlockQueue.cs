namespace Skep.Raft.Log;

/// <summary>
/// A queue from which items are removed at both ends. It stores them in blocks of fixed size. A single array would have to be copied when
/// it is full, which takes long with millions of items, and it would be in the large object heap, where a few new megabytes already start a
/// full garbage collection.
/// </summary>
internal sealed class BlockQueue<T>
{
    private const int BlockSize = 1024;

    private readonly List<T[]> _blocks = [];
    private int _begin;

    public int Count { get; private set; }

    public ref T this[int i] => ref _blocks[(_begin + i) / BlockSize][(_begin + i) % BlockSize];

    public void Add(in T item)
    {
        if (_begin + Count == _blocks.Count * BlockSize)
        {
            _blocks.Add(new T[BlockSize]);
        }

        Count++;
        this[Count - 1] = item;
    }

    public void RemoveFirst(int count)
    {
        Count -= count;
        _begin += count;
        _blocks.RemoveRange(0, _begin / BlockSize);
        _begin %= BlockSize;
    }

    /// <summary>Keeps only the first items, as many as given.</summary>
    public void Keep(int count)
    {
        Count = count;
        int blocks = (_begin + count + BlockSize - 1) / BlockSize;
        _blocks.RemoveRange(blocks, _blocks.Count - blocks);
    }
}
