using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Skep.Linux.Netlink;

/// <summary>Queries links and addresses over rtnetlink(7), for what .NET does not report.</summary>
public static class RouteNetlink
{
    private const ushort GetLink = 18, GetAddress = 22;
    private const int LinkHeaderBytes = 16, AddressHeaderBytes = 8;
    private const ushort AddressLocal = 2, AddressCacheInfo = 6, LinkXdp = 43, FirstXdpId = 4, LastXdpId = 7;

    /// <summary>The machine's IPv4 addresses. A leased address, such as one from DHCP, has a finite lifetime.</summary>
    /// <exception cref="IOException">The request failed.</exception>
    public static IEnumerable<(IPAddress Address, bool IsLeased)> Addresses() =>
        NetlinkSocket.Request(NetlinkSocket.Route, GetAddress, NetlinkSocket.Dump, [(byte)AddressFamily.InterNetwork, 0, 0, 0, 0, 0, 0, 0])
            .Select(ReadAddress).OfType<(IPAddress, bool)>();

    /// <summary>The ID of the XDP program on a link; null if there is none.</summary>
    /// <exception cref="IOException">The link does not exist, or the request failed.</exception>
    public static uint? XdpProgram(int linkIndex)
    {
        byte[] link = new byte[LinkHeaderBytes];
        MemoryMarshal.Write(link.AsSpan(4), linkIndex);
        return NetlinkSocket.Request(NetlinkSocket.Route, GetLink, 0, link).Select(ReadXdpProgram).FirstOrDefault();
    }

    /// <summary>Reads the payload of RTM_NEWADDR; null if it has no local IPv4 address.</summary>
    public static (IPAddress Address, bool IsLeased)? ReadAddress(byte[] payload)
    {
        ReadOnlySpan<byte> attributes = payload.AsSpan(AddressHeaderBytes);
        ReadOnlySpan<byte> lifetimes = NetlinkAttributes.Find(attributes, AddressCacheInfo);
        return NetlinkAttributes.Find(attributes, AddressLocal) is { Length: 4 } address
            ? (new IPAddress(address), lifetimes.Length >= 8 && MemoryMarshal.Read<uint>(lifetimes[4..]) != uint.MaxValue)
            : null;
    }

    /// <summary>Reads the payload of RTM_NEWLINK. Each XDP mode has its own attribute for the program's ID.</summary>
    public static uint? ReadXdpProgram(byte[] payload)
    {
        ReadOnlySpan<byte> xdp = NetlinkAttributes.Find(payload.AsSpan(LinkHeaderBytes), LinkXdp);
        for (ushort type = FirstXdpId; type <= LastXdpId; type++)
        {
            if (MemoryMarshal.TryRead(NetlinkAttributes.Find(xdp, type), out uint id) && id != 0)
            {
                return id;
            }
        }
        return null;
    }
}
