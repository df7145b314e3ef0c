using System.Buffers.Binary;

namespace Skep.DataPlane.Ports.AfPacket;

/// <summary>
/// The work that a sender has left to the hardware (struct virtio_net_hdr, in the machine's byte order). Packets from veth devices and
/// virtual machines have it, because memory does not corrupt packets.
/// </summary>
/// <param name="Flags">Whether a checksum must be completed.</param>
/// <param name="Kind">Whether the frame must be split, and for which protocol.</param>
/// <param name="SegmentBytes">The payload size of each segment.</param>
/// <param name="ChecksumStart">The beginning of the bytes that the checksum covers.</param>
/// <param name="ChecksumOffset">The position of the checksum, relative to <paramref name="ChecksumStart"/>.</param>
internal readonly record struct OffloadHeader(byte Flags, byte Kind, ushort SegmentBytes, ushort ChecksumStart, ushort ChecksumOffset)
{
    public const int SizeBytes = 10;
    public const byte NeedsChecksum = 1;
    public const byte KindNone = 0;
    public const byte KindTcpV4 = 1;
    public const byte KindTcpV6 = 4;
    public const byte KindUdp = 5;
    public const byte KindEcn = 0x80;

    /// <summary>Whether the frame must be split.</summary>
    public bool IsLarge => (Kind & ~KindEcn) != KindNone;

    public static OffloadHeader Read(ReadOnlySpan<byte> bytes) => new(
        bytes[0],
        bytes[1],
        BinaryPrimitives.ReadUInt16LittleEndian(bytes[4..]),
        BinaryPrimitives.ReadUInt16LittleEndian(bytes[6..]),
        BinaryPrimitives.ReadUInt16LittleEndian(bytes[8..]));
}
