using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Skep.Linux;

/// <summary>Connects to Unix domain sockets.</summary>
public static partial class UnixSocket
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
            var endpoint = new UnixDomainSocketEndPoint(path);

            // A failed ConnectAsync formats a stack trace, for which a native binary builds a table of all its methods.
            if (IsMissing(path))
            {
                throw new SocketException((int)SocketError.AddressNotAvailable);
            }
            await socket.ConnectAsync(endpoint, ct);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The process and the user that the other end had when it connected; null if the kernel does not tell.</summary>
    /// <remarks>The process is 0 if it is in a PID namespace that this one cannot see.</remarks>
    public static (int ProcessId, uint UserId)? PeerOf(Socket socket)
    {
        const int SocketLevel = 1, PeerCredentials = 17;
        Span<int> credentials = stackalloc int[3];
        Span<byte> bytes = MemoryMarshal.AsBytes(credentials);
        return socket.GetRawSocketOption(SocketLevel, PeerCredentials, bytes) == bytes.Length
            ? (credentials[0], (uint)credentials[1])
            : null;
    }

    /// <summary>Creates two sockets that are connected to each other.</summary>
    /// <exception cref="IOException">The process has too many open files.</exception>
    public static (Socket, Socket) Pair()
    {
        const int Unix = 1, StreamCloseOnExec = 1 | 0x80000;
        Span<int> ends = stackalloc int[2];
        return SocketPair(Unix, StreamCloseOnExec, 0, ends) == 0
            ? (new Socket(new SafeSocketHandle(ends[0], ownsHandle: true)), new Socket(new SafeSocketHandle(ends[1], ownsHandle: true)))
            : throw new IOException($"socketpair: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    // An abstract socket's name starts with a zero, and has no file.
    private static bool IsMissing(string path) => path[0] != '\0' && Access(path, 0) != 0 && Marshal.GetLastPInvokeError() == Libc.ENOENT;

    [LibraryImport("libc", EntryPoint = "access", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "socketpair", SetLastError = true)]
    private static partial int SocketPair(int domain, int type, int protocol, Span<int> ends);
}
