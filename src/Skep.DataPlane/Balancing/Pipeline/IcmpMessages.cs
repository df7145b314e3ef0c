using System.Buffers.Binary;
using Skep.DataPlane.Buffers;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Balancing.Pipeline;

/// <summary>
/// Sends ICMP errors to the senders of packets: that a packet is too long, with the maximum size ("fragmentation needed", RFC 1191; "packet
/// too big", RFC 4443), or that no backend serves the port. The message has the address of the packet's destination as its source, because
/// the sender accepts it from there. At most one message is sent each millisecond, because routers limit such messages, too.
/// </summary>
internal sealed class IcmpMessages
{
    private const int IcmpBytes = 8, V4MessageBytes = 576, V6MessageBytes = 1280;
    private const byte Ttl = 64;
    private const int DontFragment = 0x4000;
    private static readonly (byte Type, byte Code) FragmentationNeeded =
        (3, 4), PortUnreachableV4 = (3, 3), PacketTooBig = (2, 0), PortUnreachableV6 = (1, 4);
    private long _lastMs = long.MinValue;

    /// <summary>Turns a packet into the message that it was too long.</summary>
    /// <param name="packet">The original packet.</param>
    /// <param name="h">Its headers.</param>
    /// <param name="ours">The address of the port where it arrived, and from which the message is sent.</param>
    /// <param name="mtuBytes">The maximum size.</param>
    /// <returns>
    /// False if no message should be sent: the packet may be fragmented, or another message was sent in this millisecond.
    /// </returns>
    public bool TryReplyTooBig(ref Packet packet, in PacketHeaders h, MacAddress ours, int mtuBytes, long nowMs)
    {
        bool v4 = h.Network == NetworkKind.IPv4;
        return (!v4 || (BinaryPrimitives.ReadUInt16BigEndian(packet.Bytes[(h.NetworkOffset + 6)..]) & DontFragment) != 0)
            && TryMake(ref packet, h, ours, v4 ? FragmentationNeeded : PacketTooBig, (uint)mtuBytes, h.End, nowMs);
    }

    /// <summary>Turns a datagram into the message that no backend serves its port.</summary>
    /// <inheritdoc cref="TryReplyTooBig"/>
    /// <returns>False if another message was sent in this millisecond.</returns>
    public bool TryReplyUnreachable(ref Packet packet, in PacketHeaders h, MacAddress ours, long nowMs) =>
        TryMake(ref packet, h, ours, h.Network == NetworkKind.IPv4 ? PortUnreachableV4 : PortUnreachableV6, 0, packet.RoomBytes, nowMs);

    private bool TryMake(
        ref Packet packet, in PacketHeaders h, MacAddress ours, (byte Type, byte Code) kind, uint detail, int longestBytes, long nowMs)
    {
        Span<byte> frame = packet.Bytes;
        bool v4 = h.Network == NetworkKind.IPv4;
        int ipBytes = v4 ? IpParser.V4Bytes : IpParser.V6Bytes;
        int transport = h.NetworkOffset + ipBytes;
        int quoteBytes = Math.Min(
            Math.Min(h.End - h.NetworkOffset, longestBytes - transport - IcmpBytes),
            (v4 ? V4MessageBytes : V6MessageBytes) - ipBytes - IcmpBytes);
        if (quoteBytes < h.TransportOffset - h.NetworkOffset + IcmpBytes || nowMs == _lastMs)
        {
            return false;
        }
        _lastMs = nowMs;
        packet.SetLength(Math.Max(frame.Length, transport + IcmpBytes + quoteBytes));
        frame = packet.Bytes;
        frame.Slice(h.NetworkOffset, quoteBytes).CopyTo(frame[(transport + IcmpBytes)..]);
        packet.SetLength(transport + IcmpBytes + quoteBytes);
        frame = packet.Bytes;
        Rewriter.SetLink(frame, MacAddress.Read(frame[MacAddress.SizeBytes..]), ours);
        Span<byte> ip = frame[h.NetworkOffset..];
        ip[..(ipBytes + IcmpBytes)].Clear();
        ReplyHeader.Write(ip, h, v4 ? IpProtocol.Icmp : IpProtocol.IcmpV6, Ttl);
        Span<byte> message = ip[ipBytes..];
        (message[0], message[1]) = kind;
        BinaryPrimitives.WriteUInt32BigEndian(message[4..], detail);
        PacketHeaders sealing = h;
        (sealing.TransportOffset, sealing.End) = ((ushort)transport, (ushort)packet.Length);
        Rewriter.SealIcmp(frame, sealing, h.Destination, h.Source);
        return true;
    }
}
