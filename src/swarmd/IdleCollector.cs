namespace Swarmd;

/// <summary>
/// Returns the garbage of an idle daemon to the system. The runtime collects only when the young generation is full, and keeps its
/// pages, which are a quarter of an idle node's memory.
/// </summary>
internal sealed class IdleCollector : IDisposable
{
    private const long MaxIdleBytesPerCheck = 1 << 20, MaxGarbageBytes = 2 << 20;

    // A full collection stops all threads. For a heap of this size, that is far shorter than an election timeout.
    private const long MaxHeapBytes = 48 << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(4);

    private readonly ITimer _timer;
    private long _allocatedAtCheck, _allocatedAtCollection;
    private int _collections = -1;

    public IdleCollector(TimeProvider time) => _timer = time.CreateTimer(_ => Check(), null, CheckInterval, CheckInterval);

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        long allocated = GC.GetTotalAllocatedBytes();
        bool isIdle = allocated - _allocatedAtCheck < MaxIdleBytesPerCheck;
        _allocatedAtCheck = allocated;
        if (!isIdle || allocated - _allocatedAtCollection < MaxGarbageBytes || GC.GetTotalMemory(forceFullCollection: false) > MaxHeapBytes)
        {
            return;
        }
        bool hasBeenBusy = GC.CollectionCount(0) != _collections;
        if (hasBeenBusy)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
        else
        {
            GC.Collect(0);
        }
        (_allocatedAtCollection, _collections) = (allocated, GC.CollectionCount(0));
    }
}
