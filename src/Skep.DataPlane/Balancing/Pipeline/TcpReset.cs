using System.Buffers.Binary;
using Skep.DataPlane.Buffers;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Balancing.Pipeline;

/// <summary>
/// Refuses a new TCP connection with a reset, like a host without a listener on that port (RFC 9293, 3.10.7.1). Existing connections are
/// not reset, because their backend may only have failed its health checks for a moment.
/// </summary>
internal static class TcpReset
{
    private const int HeaderBytes = 20;
    private const byte Ttl = 64;

    /// <summary>Turns a segment that opens a connection into the reset for it.</summary>
    /// <param name="packet">The original segment.</param>
    /// <param name="h">Its headers.</param>
    /// <param name="ours">The address of the port where it arrived, and from which the reset is sent.</param>
    /// <returns>False if no reset should be sent.</returns>
    public static bool TryMake(ref Packet packet, in PacketHeaders h, MacAddress ours)
    {
        if ((h.Flags & (TcpFlags.Syn | TcpFlags.Ack | TcpFlags.Rst)) != TcpFlags.Syn || h.Fragment != FragmentKind.Whole)
        {
            return false;
        }
        Span<byte> frame = packet.Bytes;
        uint sequence = BinaryPrimitives.ReadUInt32BigEndian(frame[(h.TransportOffset + 4)..]);
        uint length = (uint)(h.End - h.PayloadOffset) + 1;

        int transport = h.NetworkOffset + (h.Network == NetworkKind.IPv4 ? IpParser.V4Bytes : IpParser.V6Bytes);
        packet.SetLength(transport + HeaderBytes);
        frame = packet.Bytes;
        Rewriter.SetLink(frame, MacAddress.Read(frame[MacAddress.SizeBytes..]), ours);
        frame[h.NetworkOffset..].Clear();
        ReplyHeader.Write(frame[h.NetworkOffset..], h, IpProtocol.Tcp, Ttl);
        Span<byte> tcp = frame[transport..];
        BinaryPrimitives.WriteUInt16BigEndian(tcp, h.DestinationPort);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[2..], h.SourcePort);
        BinaryPrimitives.WriteUInt32BigEndian(tcp[8..], sequence + length);
        tcp[12] = HeaderBytes / 4 << 4;
        tcp[13] = (byte)(TcpFlags.Rst | TcpFlags.Ack);
        ulong sum = Checksum.PseudoHeader(h.Destination, h.Source, IpProtocol.Tcp, HeaderBytes);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[16..], Checksum.Finish(Checksum.Add(sum, tcp)));
        return true;
    }
}
