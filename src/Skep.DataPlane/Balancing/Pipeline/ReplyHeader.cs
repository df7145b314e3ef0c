using System.Buffers.Binary;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Balancing.Pipeline;

/// <summary>Writes the IP header of a reply: source and destination of the original packet are swapped.</summary>
internal static class ReplyHeader
{
    /// <summary>Writes the header; the bytes must be zero before.</summary>
    /// <param name="ip">The reply, from the IP header to the end.</param>
    /// <param name="h">The headers of the original packet.</param>
    /// <param name="protocol">The protocol after the IP header.</param>
    /// <param name="ttl">The maximum number of routers to pass.</param>
    public static void Write(Span<byte> ip, in PacketHeaders h, byte protocol, byte ttl)
    {
        if (h.Network == NetworkKind.IPv4)
        {
            ip[0] = 0x45;
            BinaryPrimitives.WriteUInt16BigEndian(ip[2..], (ushort)ip.Length);
            (ip[8], ip[9]) = (ttl, protocol);
            h.Destination.Write(ip[12..]);
            h.Source.Write(ip[16..]);
            BinaryPrimitives.WriteUInt16BigEndian(ip[10..], Checksum.Of(ip[..IpParser.V4Bytes]));
            return;
        }
        ip[0] = 0x60;
        BinaryPrimitives.WriteUInt16BigEndian(ip[4..], (ushort)(ip.Length - IpParser.V6Bytes));
        (ip[6], ip[7]) = (protocol, ttl);
        h.Destination.Write(ip[8..]);
        h.Source.Write(ip[24..]);
    }
}
