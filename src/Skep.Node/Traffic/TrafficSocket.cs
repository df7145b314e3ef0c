using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

namespace Skep.Node.Traffic;

/// <summary>
/// The traffic process's socket in the state directory. A new process listens under another name until it has taken over. A process whose
/// socket is replaced or deleted drains and exits, so none is left that no daemon can find.
/// </summary>
internal static class TrafficSocket
{
    public const string FileName = "traffic.sock", NextFileName = "traffic.next.sock";

    /// <summary>Connects to a process; null if none listens.</summary>
    public static async Task<Socket?> TryConnectAsync(string stateDirectory, string name, CancellationToken ct)
    {
        using SafeFileHandle directory = Descriptors.OpenPath(stateDirectory);
        try
        {
            return await UnixSocket.ConnectAsync(ShortPath(directory, name), ct);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.ConnectionRefused)
        {
            return null;
        }
        catch (SocketException e)
        {
            throw new IOException($"cannot connect to {Path.Combine(stateDirectory, name)}: {e.Message}", e);
        }
    }

    /// <summary>Listens as the next process, and returns a handle that shows when the socket's file is gone.</summary>
    public static (Socket Listener, SafeFileHandle File) Listen(string stateDirectory)
    {
        using SafeFileHandle directory = Descriptors.OpenPath(stateDirectory);
        string path = ShortPath(directory, NextFileName);
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        SafeFileHandle file = Descriptors.OpenPath(path);
        listener.Listen();
        return (listener, file);
    }

    // The state directory's own path may be too long for a socket's address.
    private static string ShortPath(SafeFileHandle directory, string name) => $"/proc/self/fd/{directory.DangerousGetHandle()}/{name}";
}
