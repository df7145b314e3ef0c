using System.Net;
using System.Net.Sockets;

namespace Skep.Linux;

/// <summary>Opens listening TCP sockets.</summary>
public static class ListeningSocket
{
    private const int Backlog = 1_024;

    /// <summary>Listens on an address. The IPv6 wildcard also accepts IPv4.</summary>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public static Socket Open(IPEndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            // Bind sets SO_REUSEADDR, so a restart need not wait for old connections. .NET's option ReuseAddress must stay off: it also
            // sets SO_REUSEPORT, with which a second process can listen on the same port and gets some of the clients.
            socket.Bind(address);
            socket.Listen(Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
