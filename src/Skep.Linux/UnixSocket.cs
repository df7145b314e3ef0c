using System.Net.Sockets;

namespace Skep.Linux;

/// <summary>Connections to other processes of the machine, by a socket that is a file.</summary>
public static class UnixSocket
{
    /// <summary>The longest path that a socket can have, in bytes: what sockaddr_un holds, less the closing zero.</summary>
    public const int MaxPathBytes = 107;

    /// <summary>Connects to who listens at a path.</summary>
    /// <exception cref="SocketException">Nobody listens there, or this user may not connect.</exception>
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
