using System.Buffers.Binary;

namespace Skep.Coordination.Tree;

/// <summary>Where a node's name and data are in <see cref="Blobs"/>.</summary>
internal readonly record struct BlobPlace(int Slab, int Offset)
{
    /// <summary>Whether it refers to no data.</summary>
    public bool IsNone => Slab == 0;
}

/// <summary>
/// The names and data of nodes, stored in large arrays (slabs). The garbage collector sees one object per slab, so its pauses do not grow
/// with the tree. Slabs are append-only, so that snapshots may read them. When half of a slab is dead, <see cref="Clean"/> moves the rest
/// to another, a little with every write. One thread writes, and spans are valid only until the next write.
/// </summary>
internal sealed class Blobs
{
    public const int SlabSizeBytes = 256 * 1024;

    /// <summary>Larger entries get their own slab.</summary>
    public const int LargeSizeBytes = 16 * 1024;

    // Before each entry: the node's number and the length.
    private const int HeadSizeBytes = 8;

    /// <summary>
    /// How many bytes of half-dead slabs are scanned for each byte that dies; with a factor of two their number would never shrink.
    /// </summary>
    private const int WalkedForDead = 4;

    /// <summary>The most bytes scanned per call, so that no write waits long; the rest carries over.</summary>
    private const int MaxWalkedBytes = 64 * 1024;

    private const int MaxSpares = 4;

    private readonly List<Slab> _slabs = [default];
    private readonly Stack<int> _numbers = new();
    private readonly Stack<byte[]> _spares = new();
    private readonly Queue<int> _sparse = new();
    private readonly Stack<int> _deadLarge = new();
    private int _current;
    private int _epoch;
    private int _cursor;
    private long _owedBytes;

    private struct Slab
    {
        public byte[]? Bytes;
        public int Used;
        public int Dead;
        public int Epoch;
        public bool IsSparse;
        public bool IsLarge;
    }

    /// <summary>Preallocates slabs; null allocates them on demand.</summary>
    public MemoryAhead? Ahead { get; set; }

    /// <summary>Bytes of all slabs.</summary>
    public long SizeBytes { get; private set; }

    public ReadOnlyMemory<byte> this[BlobPlace place] => Read(_slabs[place.Slab].Bytes!, place.Offset);

    /// <summary>The first bytes of an entry.</summary>
    public ReadOnlySpan<byte> Start(BlobPlace place, int count) => _slabs[place.Slab].Bytes.AsSpan(place.Offset + HeadSizeBytes, count);

    /// <summary>The current slabs by number; their content never changes afterwards.</summary>
    public byte[]?[] Capture()
    {
        _epoch++;
        return [.. _slabs.Select(static s => s.Bytes)];
    }

    /// <summary>The entry at an offset of a captured slab.</summary>
    public static ReadOnlyMemory<byte> Read(byte[] slab, int offset) =>
        slab.AsMemory(offset + HeadSizeBytes, BinaryPrimitives.ReadInt32LittleEndian(slab.AsSpan(offset + 4)));

    /// <summary>Stores a node's name and data contiguously.</summary>
    public BlobPlace Add(int id, ReadOnlySpan<byte> name, ReadOnlySpan<byte> data)
    {
        int size = HeadSizeBytes + name.Length + data.Length;
        int number = size > LargeSizeBytes
            ? Open(size)
            : _current != 0 && _slabs[_current].Used + size <= SlabSizeBytes ? _current : Next();
        ref Slab slab = ref At(number);
        Span<byte> entry = slab.Bytes.AsSpan(slab.Used, size);
        BinaryPrimitives.WriteInt32LittleEndian(entry, id);
        BinaryPrimitives.WriteInt32LittleEndian(entry[4..], size - HeadSizeBytes);
        name.CopyTo(entry[HeadSizeBytes..]);
        data.CopyTo(entry[(HeadSizeBytes + name.Length)..]);
        var place = new BlobPlace(number, slab.Used);
        slab.Used += size;
        return place;
    }

    /// <summary>Marks an entry as unused. This can be undone until the next <see cref="Clean"/>.</summary>
    public void Release(BlobPlace place)
    {
        ref Slab slab = ref At(place.Slab);
        int size = HeadSizeBytes + this[place].Length;
        slab.Dead += size;
        if (slab.IsLarge)
        {
            _deadLarge.Push(place.Slab);
            return;
        }
        _owedBytes += WalkedForDead * (long)size;
        ConsiderSparse(place.Slab);
    }

    /// <summary>Undoes a release.</summary>
    public void TakeBack(BlobPlace place)
    {
        int size = HeadSizeBytes + this[place].Length;
        ref Slab slab = ref At(place.Slab);
        slab.Dead -= size;
        _owedBytes -= slab.IsLarge ? 0 : WalkedForDead * (long)size;
    }

    /// <summary>Moves live entries out of half-dead slabs, in proportion to the bytes released since the last call.</summary>
    public void Clean(NodePages nodes)
    {
        while (_deadLarge.TryPop(out int large))
        {
            // Unless it was taken back, or was released twice and is gone.
            if (_slabs[large] is { IsLarge: true } slab && slab.Dead == slab.Used)
            {
                Drop(large);
            }
        }
        int budget = (int)Math.Min(_owedBytes, MaxWalkedBytes);
        _owedBytes -= budget;
        while (budget > 0 && _sparse.TryPeek(out int number))
        {
            ref Slab slab = ref At(number);
            if (_cursor == 0 && slab.Dead * 2 < slab.Used)
            {
                // Some of it was taken back.
                slab.IsSparse = false;
                _sparse.Dequeue();
                continue;
            }
            if (slab.Dead < slab.Used)
            {
                Walk(number, nodes, ref budget);
            }
            if (At(number) is var walked && (_cursor == walked.Used || walked.Dead == walked.Used))
            {
                Drop(number);
                _sparse.Dequeue();
                _cursor = 0;
            }
        }
        if (_sparse.Count == 0)
        {
            _owedBytes = 0;
        }
    }

    private void Walk(int number, NodePages nodes, ref int budget)
    {
        byte[] bytes = _slabs[number].Bytes!;
        int used = _slabs[number].Used;
        while (budget > 0 && _cursor < used)
        {
            int id = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(_cursor));
            ReadOnlySpan<byte> blob = Read(bytes, _cursor).Span;
            if (nodes[id].Blob == new BlobPlace(number, _cursor))
            {
                nodes.Write(id).Blob = Add(id, blob, []);
            }
            _cursor += HeadSizeBytes + blob.Length;
            budget -= HeadSizeBytes + blob.Length;
        }
    }

    private ref Slab At(int number) => ref System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_slabs)[number];

    private void ConsiderSparse(int number)
    {
        ref Slab slab = ref At(number);
        if (number != _current && !slab.IsSparse && slab.Dead * 2 >= slab.Used)
        {
            slab.IsSparse = true;
            _sparse.Enqueue(number);
        }
    }

    private int Next()
    {
        int full = _current;
        _current = Open(SlabSizeBytes);
        if (full != 0)
        {
            ConsiderSparse(full);
        }
        return _current;
    }

    private int Open(int sizeBytes)
    {
        byte[]? bytes = sizeBytes != SlabSizeBytes ? null : _spares.TryPop(out byte[]? spare) ? spare : Ahead?.TakeSlab();
        bytes ??= GC.AllocateUninitializedArray<byte>(sizeBytes);
        var slab = new Slab { Bytes = bytes, Epoch = _epoch, IsLarge = sizeBytes != SlabSizeBytes };
        SizeBytes += sizeBytes;
        if (_numbers.TryPop(out int number))
        {
            _slabs[number] = slab;
            return number;
        }
        _slabs.Add(slab);
        return _slabs.Count - 1;
    }

    private void Drop(int number)
    {
        Slab slab = _slabs[number];
        SizeBytes -= slab.Bytes!.Length;
        if (slab.Epoch == _epoch && slab.Bytes.Length == SlabSizeBytes && _spares.Count < MaxSpares)
        {
            // No snapshot has it.
            _spares.Push(slab.Bytes);
        }
        _slabs[number] = default;
        _numbers.Push(number);
    }
}
