using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Skep.Router;

/// <summary>Opens the router's listening sockets.</summary>
public static class RouterSocket
{
    private const int Backlog = 4_096;

    /// <exception cref="IOException">The address cannot be bound.</exception>
    public static Socket Open(IPEndPoint address)
    {
        Socket? socket = null;
        try
        {
            socket = SocketTransportOptions.CreateDefaultBoundListenSocket(address);

            // Accepted sockets inherit these. They end the idle streams of clients that have disappeared, and keep NAT mappings alive.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 15);
            socket.NoDelay = true;
            socket.Listen(Backlog);
            return socket;
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            throw new IOException($"cannot listen on {address}: {e.Message}", e);
        }
    }
}
