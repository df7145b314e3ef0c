using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;

namespace Skep.Node.Listeners;

/// <summary>
/// The buffers of a manager's connections. With Kestrel's own, each 4 KiB of a stream cost a system call and a TLS record. Only a bounded
/// number are large, because thousands of connections may each hold one.
/// </summary>
internal sealed class ConnectionBuffers : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    private const int SmallBytes = 4 * 1024, LargeBytes = 64 * 1024, MaxLarge = 128;

    private readonly ConcurrentQueue<LargeBuffer> _free = new();
    private int _created;

    public override int MaxBufferSize => SmallBytes;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, SmallBytes);
        if (_free.TryDequeue(out LargeBuffer? free))
        {
            return free;
        }
        int number = Volatile.Read(ref _created) < MaxLarge ? Interlocked.Increment(ref _created) : int.MaxValue;
        return number <= MaxLarge ? new LargeBuffer(_free) : Shared.Rent(SmallBytes);
    }

    protected override void Dispose(bool disposing)
    {
        // The listeners share this pool, which has only managed memory.
    }

    private sealed class LargeBuffer(ConcurrentQueue<LargeBuffer> free) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } = GC.AllocateUninitializedArray<byte>(LargeBytes, pinned: true);

        public void Dispose() => free.Enqueue(this);
    }
}
