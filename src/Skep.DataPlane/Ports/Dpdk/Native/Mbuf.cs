using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using Skep.DataPlane.Buffers;

namespace Skep.DataPlane.Ports.Dpdk.Native;

/// <summary>The parts of <c>struct rte_mbuf</c> that are not in its first cache line, the <see cref="BufferHeader"/>.</summary>
internal static unsafe class Mbuf
{
    public const int SizeBytes = 128;

    /// <summary>RTE_PKTMBUF_HEADROOM: the free bytes before a frame.</summary>
    public const int HeadroomBytes = 128;

    /// <summary>
    /// The flags of an mbuf whose data is not its own, because it is attached to another mbuf or to memory outside of any pool.
    /// </summary>
    public const ulong Attached = 3ul << 61;

    /// <summary>The values of data_off, refcnt, nb_segs and port in a new mbuf.</summary>
    public const ulong Fresh = HeadroomBytes | 1ul << 16 | 1ul << 32 | 0xFFFFul << 48;

    /// <summary>The offset of the pointer to the next segment, which is null in the last one.</summary>
    public const int NextOffset = 64;

    /// <summary>RTE_MBUF_F_RX_VLAN_STRIPPED: the driver has removed a VLAN tag and stored it separately.</summary>
    public const ulong TagTakenOff = 1UL << 6;

    private const int StateOffset = 16;

    // The bits that are only set with an unusual headroom, or with several segments.
    private const ulong UnusualRearm = (0xFFFFul ^ HeadroomBytes) | 0xFFFEul << 32;

    /// <summary>Whether a frame is in a single segment, with space for a short reply.</summary>
    public static bool IsWhole(BufferHeader* mbuf) =>
        mbuf->Segments == 1 && mbuf->Offset + Math.Max((int)mbuf->Length, PacketPool.MinBufferBytes) <= mbuf->RoomBytes;

    /// <summary>
    /// Returns how many packets at the beginning are of the usual kind: one segment, the usual headroom at most (so that a reply has
    /// space), and no removed tag. The next ones may be usual, too. A separate method, because beside a call to a driver the compiler would
    /// keep the loop's variables in memory.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int CountUsual(Packet* packets, int count)
    {
        const int atOnce = 8;
        var unusual = Vector128.Create(UnusualRearm, TagTakenOff);
        Packet* at = packets, last = packets + (count - atOnce);
        // One load and one OR for each packet, and one comparison for eight of them.
        for (; at <= last; at += atOnce)
        {
            Vector128<ulong> all =
                State(at[0]) | State(at[1]) | State(at[2]) | State(at[3]) | State(at[4]) | State(at[5]) | State(at[6]) | State(at[7]);
            if ((all & unusual) != Vector128<ulong>.Zero)
            {
                break;
            }
        }
        return (int)(at - packets);
    }

    // Reads data_off, refcnt, nb_segs and port together with ol_flags, which follow each other. A numeric offset avoids the null check that
    // the compiler would add for a field's address.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<ulong> State(Packet packet) => Vector128.LoadAligned((ulong*)((byte*)packet.Header + StateOffset));
}
