using System.Net.Sockets;

namespace Skep.Linux;

/// <summary>Connects to Unix domain sockets.</summary>
public static class UnixSocket
{
    /// <summary>The longest path that a socket can have, in bytes: the size of sun_path without the terminating zero.</summary>
    public const int MaxPathBytes = 107;

    /// <summary>Connects to the socket at a path.</summary>
    /// <exception cref="SocketException">Nothing listens there, or permission is denied.</exception>
    /// <exception cref="ArgumentException">The path is longer than <see cref="MaxPathBytes"/>.</exception>
    public static async Task<Socket> ConnectAsync(string path, CancellationToken ct)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), ct);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
