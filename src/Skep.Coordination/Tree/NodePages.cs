namespace Skep.Coordination.Tree;

/// <summary>
/// The nodes by their number, in pages. A page is copied when it is first written to after a snapshot was taken, so a snapshot costs a list
/// of pages, and does not block writes. Numbers of removed nodes are used again. One thread writes.
/// </summary>
internal sealed class NodePages
{
    /// <summary>Nodes in a page: small enough to stay out of the large-object heap.</summary>
    public const int PageNodes = 256;

    private readonly List<(Node[] Nodes, int Epoch)> _pages = [];
    private readonly Blobs _blobs = new();
    private int _epoch;
    private int _free;
    private int _used = 1;

    /// <summary>All allocated numbers are below this; 0 means no node.</summary>
    public int End => _used;

    public ref readonly Node this[int id] => ref _pages[id / PageNodes].Nodes[id % PageNodes];

    /// <summary>Preallocates memory; null allocates it on demand.</summary>
    public MemoryAhead? Ahead
    {
        get => _blobs.Ahead;
        set => _blobs.Ahead = value;
    }

    /// <summary>Name and data of the nodes.</summary>
    public Blobs Blobs => _blobs;

    /// <summary>A node's name; not to be kept beyond the next write.</summary>
    public ReadOnlySpan<byte> NameOf(int id)
    {
        ref readonly Node node = ref this[id];
        return _blobs.Start(node.Blob, node.NameSizeBytes);
    }

    /// <summary>A node's data; not to be kept beyond the next write.</summary>
    public ReadOnlyMemory<byte>? DataOf(int id) => this[id].DataIn(_blobs[this[id].Blob]);

    /// <summary>Bytes of a node's name and data.</summary>
    public int SizeOf(int id) => _blobs[this[id].Blob].Length;

    /// <summary>Sets a node's name and data; the caller releases the old ones.</summary>
    public void SetBlob(int id, ReadOnlySpan<byte> name, ReadOnlyMemory<byte>? data)
    {
        BlobPlace blob = _blobs.Add(id, name, data.GetValueOrDefault().Span);
        ref Node node = ref Write(id);
        (node.Blob, node.NameLength) = (blob, data is null ? ~name.Length : name.Length);
    }

    /// <summary>Returns the node for writing, after copying its page if a snapshot shares it.</summary>
    public ref Node Write(int id)
    {
        (Node[] nodes, int epoch) = _pages[id / PageNodes];
        if (epoch != _epoch)
        {
            nodes = (Node[])nodes.Clone();
            _pages[id / PageNodes] = (nodes, _epoch);
        }
        return ref nodes[id % PageNodes];
    }

    public int Allocate()
    {
        if (_free != 0)
        {
            int id = _free;
            _free = this[id].Next;
            Write(id) = default;
            return id;
        }
        Grow(_used + 1);
        return _used++;
    }

    public void Release(int id)
    {
        Write(id) = new Node { Next = _free };
        _free = id;
    }

    /// <summary>Takes the numbers as a snapshot has them; those that no node has are free.</summary>
    public void Restore(int end)
    {
        Grow(end);
        _used = end;
    }

    /// <summary>To be called when all nodes of a snapshot are in their places.</summary>
    public void CollectFree()
    {
        for (int id = _used - 1; id > 0; id--)
        {
            if (this[id].Blob.IsNone)
            {
                Release(id);
            }
        }
    }

    /// <summary>Pages and slabs as they are now; they never change afterwards.</summary>
    public (Node[][] Pages, byte[]?[] Slabs) Capture()
    {
        _epoch++;
        return ([.. _pages.Select(p => p.Nodes)], _blobs.Capture());
    }

    private void Grow(int end)
    {
        while (_pages.Count * PageNodes < end)
        {
            _pages.Add((Ahead?.TakePage() ?? new Node[PageNodes], _epoch));
        }
    }
}
