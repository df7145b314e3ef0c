using System.Runtime.InteropServices;
using Skep.DataPlane.Buffers;

namespace Skep.DataPlane.Ports.Dpdk.Native;

/// <summary>Functions of librte_mempool and librte_mbuf.</summary>
internal static unsafe partial class Pools
{
    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_pktmbuf_pool_create", StringMarshalling = StringMarshalling.Utf8)]
    public static partial Mempool* Create(string name, uint count, uint cacheSize, ushort privateBytes, ushort dataRoomBytes, int socket);

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_pktmbuf_free_bulk")]
    public static partial void FreeBulk(BufferHeader** mbufs, uint count);

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_mempool_free")]
    public static partial void Free(Mempool* pool);

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_mempool_avail_count")]
    public static partial uint Available(Mempool* pool);

    /// <summary>Returns the functions for a pool's shared store.</summary>
    public static MempoolOps* Ops(Mempool* pool)
    {
        var table = (MempoolOpsTable*)DpdkLibraries.Export("rte_mempool_ops_table");
        return (uint)pool->OpsIndex < table->Count
            ? (MempoolOps*)((byte*)table + MempoolOpsTable.FirstOffset) + pool->OpsIndex
            : throw new IOException(
                $"the pool has the mempool ops index {pool->OpsIndex}, but there are only {table->Count}: DPDK's structures do not "
                + "have the expected layout");
    }
}
