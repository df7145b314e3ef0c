using System.Runtime.InteropServices;

namespace Skep.DataPlane.Ports.Dpdk.Native;

/// <summary>The used part of <c>struct rte_mempool</c> (rte_mempool.h), built without statistics, as in Debian.</summary>
[StructLayout(LayoutKind.Explicit, Size = 192)]
internal unsafe struct Mempool
{
    [FieldOffset(64)] public uint Size;
    [FieldOffset(68)] public uint CacheSize;
    [FieldOffset(72)] public uint ElementBytes;
    [FieldOffset(88)] public int OpsIndex;
    [FieldOffset(96)] public MempoolCache* LocalCaches;
    [FieldOffset(104)] public uint Populated;

    public readonly MempoolCache* CacheOf(int lcore) => (MempoolCache*)((byte*)LocalCaches + (nint)lcore * MempoolCache.SizeBytes);
}

/// <summary><c>struct rte_mempool_cache</c>: the free objects of one lcore, which need no lock.</summary>
[StructLayout(LayoutKind.Explicit)]
internal unsafe struct MempoolCache
{
    public const int MaxSize = 512;

    /// <summary>One cache line, which has 128 bytes in DPDK's generic build for arm64.</summary>
    public static int ObjectsOffset => RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 128 : 64;

    public static int SizeBytes => ObjectsOffset + 2 * MaxSize * 8;
    [FieldOffset(0)] public uint Size;
    [FieldOffset(4)] public uint FlushThreshold;
    [FieldOffset(8)] public uint Length;
}

/// <summary><c>struct rte_mempool_ops</c>: the functions for a pool's shared store.</summary>
[StructLayout(LayoutKind.Explicit, Size = 128)]
internal unsafe struct MempoolOps
{
    public const int NameBytes = 32;
    [FieldOffset(0)] public fixed byte Name[NameBytes];
    [FieldOffset(48)] public delegate* unmanaged<Mempool*, void**, uint, int> Enqueue;
    [FieldOffset(56)] public delegate* unmanaged<Mempool*, void**, uint, int> Dequeue;
}

/// <summary><c>struct rte_mempool_ops_table</c>: all available kinds of stores.</summary>
[StructLayout(LayoutKind.Explicit)]
internal unsafe struct MempoolOpsTable
{
    public static int FirstOffset => MempoolCache.ObjectsOffset;
    [FieldOffset(4)] public uint Count;
}
