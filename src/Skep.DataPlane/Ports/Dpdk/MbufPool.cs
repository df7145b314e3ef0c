using Skep.DataPlane.Buffers;
using Skep.DataPlane.Ports.Dpdk.Native;

namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>
/// A pool of DPDK's mbufs, so that its ports receive and send without copying. A worker with a <see cref="DpdkPort"/> uses such a pool for
/// all its ports. Threads may share the pool; each has its own cache of free mbufs.
/// </summary>
public sealed unsafe class MbufPool : PacketPool
{
    private const int MaxBufferBytes = ushort.MaxValue - Mbuf.HeadroomBytes;
    private static int _s_made;
    private readonly MempoolOps* _ops;
    private Mempool* _pool;
    private int _devices;

    /// <summary>Creates a pool. Call <see cref="DpdkEal.Start"/> before.</summary>
    /// <param name="buffers">
    /// The number of mbufs. Each thread that uses the pool keeps up to 384 of them in its cache, and each device as many as it has
    /// descriptors.
    /// </param>
    /// <param name="bufferBytes">The maximum length of a frame.</param>
    /// <exception cref="ArgumentOutOfRangeException">
    /// There are fewer than 32 mbufs, or their size is below 128 or above 65,407 bytes.
    /// </exception>
    /// <exception cref="InvalidOperationException">DPDK was not started.</exception>
    /// <exception cref="IOException">There is not enough memory, or DPDK's structures have an unexpected layout.</exception>
    public MbufPool(int buffers, int bufferBytes = 2048)
        : base(buffers, bufferBytes, MaxBufferBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(buffers, 32);
        DpdkEal.RequireStarted();
        lock (DpdkEal.Control)
        {
            EalLog.Begin();
            // DPDK needs at least 1.5 times as many mbufs as a cache can hold.
            uint cache = (uint)Math.Min(256, buffers / 2);
            _pool = Pools.Create(
                $"skep{Interlocked.Increment(ref _s_made)}", (uint)buffers, cache, 0, (ushort)(bufferBytes + Mbuf.HeadroomBytes), -1);
            if (_pool == null)
            {
                throw new IOException(
                    $"{buffers} packet buffers of {bufferBytes} bytes are not available ({Eal.Text(Eal.Error)}): {EalLog.Read()}");
            }
            _ops = Pools.Ops(_pool);
            LayoutCheck.Require(_pool, _ops, (uint)buffers, cache, bufferBytes + Mbuf.HeadroomBytes);
        }
    }

    public override int Available => _pool == null ? 0 : (int)Pools.Available(_pool);

    public override bool IsEmpty
    {
        get
        {
            if (_pool == null)
            {
                return true;
            }
            MempoolCache* cache = Cache();
            return (cache == null || cache->Length == 0) && Available == 0;
        }
    }

    /// <summary>DPDK's pool.</summary>
    internal Mempool* Native => _pool;

    public override bool TryRent(int lengthBytes, out Packet packet)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)lengthBytes, (uint)BufferBytes, nameof(lengthBytes));
        ObjectDisposedException.ThrowIf(_pool == null, this);
        if (!MempoolCalls.TryGet(_pool, _ops, Cache(), out void* taken))
        {
            packet = default;
            return false;
        }
        var mbuf = (BufferHeader*)taken;
        (mbuf->Rearm, mbuf->Flags) = (Mbuf.Fresh, 0);
        packet = new Packet(mbuf, Mbuf.HeadroomBytes, lengthBytes);
        return true;
    }

    public override void Return(Packet packet)
    {
        BufferHeader* mbuf = packet.Header;
        // The mbuf is shared, chained, attached, or belongs to another pool: leave it to DPDK.
        if (mbuf->Pool != _pool || mbuf->References != 1 || mbuf->Segments != 1 || (mbuf->Flags & Mbuf.Attached) != 0)
        {
            RequireMbuf(packet);
            Pools.FreeBulk(&mbuf, 1);
            return;
        }
        MempoolCalls.Put(_pool, _ops, Cache(), mbuf);
    }

    /// <summary>Checks that a packet is an mbuf.</summary>
    /// <exception cref="InvalidOperationException">The packet belongs to another kind of pool.</exception>
    internal static void RequireMbuf(Packet packet)
    {
        if (packet.Header->Pool == null)
        {
            throw new InvalidOperationException(
                "a packet from another pool was passed to a port with mbufs: all ports of a worker must use the same pool");
        }
    }

    /// <summary>Records that a device starts or stops using the pool.</summary>
    internal void Use(bool begins) => Interlocked.Add(ref _devices, begins ? 1 : -1);

    // The memory is kept as long as mbufs are in use or a device could take some, if necessary until the process ends.
    private protected override void Free()
    {
        if (_pool != null && _devices == 0 && Available == Buffers)
        {
            lock (DpdkEal.Control)
            {
                Pools.Free(_pool);
            }
        }
        _pool = null;
    }

    private MempoolCache* Cache() => DpdkThread.Lcore is var lcore and >= 0 ? _pool->CacheOf(lcore) : null;
}
