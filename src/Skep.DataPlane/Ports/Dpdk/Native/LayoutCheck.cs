using System.Runtime.InteropServices;
using Skep.DataPlane.Buffers;

namespace Skep.DataPlane.Ports.Dpdk.Native;

/// <summary>
/// Checks that DPDK's structures have the expected layout in memory. With another build of DPDK, the fields may be elsewhere, and packets
/// would be overwritten.
/// </summary>
internal static unsafe class LayoutCheck
{
    private const string UsualStore = "ring_mp_mc";

    /// <summary>Checks a new pool, its caches and one of its mbufs.</summary>
    /// <exception cref="IOException">A field is not at the expected place.</exception>
    public static void Require(Mempool* pool, MempoolOps* ops, uint buffers, uint cache, int roomBytes)
    {
        Hold(pool->Size == buffers && pool->Populated == buffers, "rte_mempool.size");
        Hold(pool->CacheSize == cache, "rte_mempool.cache_size");
        Hold(pool->ElementBytes == Mbuf.SizeBytes + roomBytes, "rte_mempool.elt_size");
        Hold(pool->LocalCaches != null, "rte_mempool.local_cache");
        // Checks two consecutive caches, so that the size of a cache is checked, too.
        for (int i = 0; i < 2; i++)
        {
            Hold(pool->CacheOf(i)->Size == cache && pool->CacheOf(i)->Length == 0
                && pool->CacheOf(i)->FlushThreshold == cache * 3 / 2, "rte_mempool_cache");
        }
        Hold(Marshal.PtrToStringUTF8((nint)ops->Name) == UsualStore, "rte_mempool_ops.name");
        Hold(ops->Enqueue != null && ops->Dequeue != null, "rte_mempool_ops.enqueue");
        Hold(MempoolCalls.TryGet(pool, ops, null, out void* taken), "rte_mempool_ops.dequeue");
        var mbuf = (BufferHeader*)taken;
        Hold(mbuf->Room == (byte*)mbuf + Mbuf.SizeBytes, "rte_mbuf.buf_addr");
        Hold(mbuf->Rearm == Mbuf.Fresh, "rte_mbuf.data_off");
        Hold(mbuf->RoomBytes == roomBytes, "rte_mbuf.buf_len");
        Hold(mbuf->Pool == pool, "rte_mbuf.pool");
        Hold(*(void**)((byte*)mbuf + Mbuf.NextOffset) == null, "rte_mbuf.next");
        MempoolCalls.Put(pool, ops, null, mbuf);
    }

    private static void Hold(bool condition, string what)
    {
        if (!condition)
        {
            throw new IOException($"DPDK's {what} is not at the expected offset: this build of DPDK cannot be used");
        }
    }
}
