namespace Skep.DataPlane.Buffers;

/// <summary>
/// A frame in a buffer of a <see cref="PacketPool"/>. Only one place may own it at a time; the last owner returns the buffer, and must not
/// touch the bytes afterwards. It is a single pointer, so a burst of packets is the same as an array of mbufs in DPDK.
/// </summary>
public readonly unsafe struct Packet
{
    internal Packet(BufferHeader* header, ushort offset, int lengthBytes)
    {
        Header = header;
        header->Offset = offset;
        SetLengthUnchecked(lengthBytes);
    }

    internal BufferHeader* Header { get; }

    /// <summary>The length of the frame, in bytes.</summary>
    public int Length => Header->Length;

    /// <summary>The bytes of the frame.</summary>
    public Span<byte> Bytes => new(Start, Header->Length);

    /// <summary>The address of its first byte.</summary>
    internal byte* Start => Header->Room + Header->Offset;

    /// <summary>The index of the buffer in its pool; an mbuf has none.</summary>
    internal int Buffer => Header->Number;

    /// <summary>The maximum length of the frame.</summary>
    internal int RoomBytes => Header->RoomBytes - Header->Offset;

    /// <summary>Changes the length of the frame.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The buffer is too small.</exception>
    internal void SetLength(int lengthBytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)lengthBytes, (uint)(Header->RoomBytes - Header->Offset), nameof(lengthBytes));
        SetLengthUnchecked(lengthBytes);
    }

    private void SetLengthUnchecked(int lengthBytes)
    {
        Header->WholeLength = (uint)lengthBytes;
        Header->Length = (ushort)lengthBytes;
    }
}
