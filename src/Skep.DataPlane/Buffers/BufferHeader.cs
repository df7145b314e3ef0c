using System.Runtime.InteropServices;

namespace Skep.DataPlane.Buffers;

/// <summary>
/// The header of a packet buffer: the first cache line of DPDK's <c>struct rte_mbuf</c> (rte_mbuf_core.h, with physical addresses,
/// as Debian builds it). So DPDK's drivers can use these buffers directly.
/// </summary>
[StructLayout(LayoutKind.Explicit, Size = SizeBytes)]
internal unsafe struct BufferHeader
{
    public const int SizeBytes = 64;

    /// <summary>buf_addr: the start of the data room.</summary>
    [FieldOffset(0)] public byte* Room;

    /// <summary>buf_iova: in a pool that is not DPDK's, the beginning of the pool's memory.</summary>
    [FieldOffset(8)] public void* Owner;

    /// <summary>data_off, refcnt, nb_segs and port, which drivers write together.</summary>
    [FieldOffset(16)] public ulong Rearm;

    /// <summary>data_off: the offset of the frame in the data room.</summary>
    [FieldOffset(16)] public ushort Offset;

    /// <summary>refcnt.</summary>
    [FieldOffset(18)] public ushort References;

    /// <summary>nb_segs.</summary>
    [FieldOffset(20)] public ushort Segments;

    /// <summary>ol_flags: properties of the frame that a driver reports, or work that it should do.</summary>
    [FieldOffset(24)] public ulong Flags;

    /// <summary>pkt_len: the length of the frame, including all segments.</summary>
    [FieldOffset(36)] public uint WholeLength;

    /// <summary>data_len: the length of this segment.</summary>
    [FieldOffset(40)] public ushort Length;

    /// <summary>hash: in a pool that is not DPDK's, the index of the buffer.</summary>
    [FieldOffset(44)] public int Number;

    /// <summary>buf_len: the size of the data room.</summary>
    [FieldOffset(54)] public ushort RoomBytes;

    /// <summary>pool: DPDK's pool; null in other pools.</summary>
    [FieldOffset(56)] public void* Pool;
}
