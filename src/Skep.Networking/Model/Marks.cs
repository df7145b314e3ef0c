using System.Net.Sockets;
using System.Text;

namespace Skep.Networking.Model;

/// <summary>The connection marks and packet marks. Their bits are disjoint from those of Kubernetes, Tailscale and Docker.</summary>
public static class Marks
{
    /// <summary>A connection that Skep's rules allow; as a packet mark, a packet of the daemon or of a tunnel.</summary>
    internal const uint Allowed = 0x5000_0000;

    /// <summary>A connection from an overlay network to the outside.</summary>
    internal const uint Egress = Allowed + 1;

    /// <summary>A connection to a published port. All marks from this one up are such connections.</summary>
    internal const uint Published = 0x5100_0000;

    /// <summary>A connection from a local container to a published port.</summary>
    internal const uint PublishedInside = Published + 1;

    /// <summary>
    /// With a number added: the backend that was picked for a connection's first packet. It is never a connection's mark.
    /// </summary>
    internal const uint FirstSlot = 0x5200_0000;

    /// <summary>
    /// With a peer's number added: a connection that arrived through that peer or that a router opened to it, and the routing table that
    /// leads to the peer.
    /// </summary>
    internal const uint ViaPeer = 0x5300_0000, ViaPeerMask = 0xff00_0000;

    /// <summary>Selects the bits that all of these marks share with <see cref="Allowed"/>.</summary>
    internal const uint AnyMask = 0xfc00_0000;

    private const int SocketLevel = 1, MarkOption = 36, BindToDeviceOption = 25;

    /// <summary>
    /// Lets one of the daemon's sockets reach overlay networks, which the host's other processes cannot. Call it before connecting.
    /// </summary>
    /// <remarks>A refusal applies to all sockets of the process, so it is logged once: see <see cref="WhyRefused"/>.</remarks>
    public static Socket AllowOverlay(this Socket socket)
    {
        _ = Mark(socket);
        return socket;
    }

    /// <summary>Sends a socket's packets to a peer, whatever their destination is, and never through another link.</summary>
    /// <exception cref="SocketException">The transit link is missing, or the process lacks the capability.</exception>
    internal static Socket RouteToPeer(this Socket socket, uint peerMark)
    {
        socket.SetRawSocketOption(SocketLevel, MarkOption, BitConverter.GetBytes(peerMark));
        socket.SetRawSocketOption(SocketLevel, BindToDeviceOption, Encoding.ASCII.GetBytes(Reserved.TransitLink));
        return socket;
    }

    /// <summary>Why the kernel does not let this process mark its sockets; null if it does.</summary>
    internal static string? WhyRefused()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        return Mark(socket);
    }

    private static string? Mark(Socket socket)
    {
        try
        {
            socket.SetRawSocketOption(SocketLevel, MarkOption, BitConverter.GetBytes(Allowed));
            return null;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AccessDenied)
        {
            return e.Message;
        }
    }
}
