using System.Collections.Concurrent;

namespace Skep.Coordination.Tree;

/// <summary>
/// Allocates the memory of a large tree ahead of the thread that fills it, on threads of its own: the system takes longer to provide memory
/// than reading a snapshot into it takes.
/// </summary>
internal sealed class MemoryAhead : IDisposable
{
    private readonly Line<Node[]> _pages = new(32, static () => new Node[NodePages.PageNodes]);
    private readonly Line<byte[]> _slabs = new(4, static () =>
    {
        byte[] slab = GC.AllocateUninitializedArray<byte>(Blobs.SlabSizeBytes);
        for (int i = 0; i < slab.Length; i += Environment.SystemPageSize)
        {
            // The system provides a page when it is first written to.
            slab[i] = 0;
        }
        return slab;
    });

    public Node[] TakePage() => _pages.Take();

    public byte[] TakeSlab() => _slabs.Take();

    public void Dispose()
    {
        _pages.Dispose();
        _slabs.Dispose();
    }

    private sealed class Line<T> : IDisposable
    {
        private readonly Func<T> _make;
        private readonly BlockingCollection<T> _made;
        private readonly CancellationTokenSource _stop = new();
        private readonly Thread _maker;

        public Line(int ahead, Func<T> make)
        {
            _make = make;
            _made = new(ahead);
            _maker = new Thread(() =>
            {
                try
                {
                    while (true)
                    {
                        _made.Add(make(), _stop.Token);
                    }
                }
                catch (Exception e) when (e is OperationCanceledException or OutOfMemoryException)
                {
                    // The tree needs no more memory, or will fail when it allocates.
                    _made.CompleteAdding();
                }
            })
            { IsBackground = true, Name = "snapshot memory" };
            _maker.Start();
        }

        public T Take() => _made.TryTake(out T? made, Timeout.Infinite) ? made : _make();

        public void Dispose()
        {
            _stop.Cancel();
            _maker.Join();
            _stop.Dispose();
            _made.Dispose();
        }
    }
}
