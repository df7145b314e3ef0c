using System.Net.Sockets;
using System.Text;

namespace Skep.Node;

/// <summary>Notifies the service manager that the daemon is ready, like systemd's <c>sd_notify</c>.</summary>
public static class ReadyNotice
{
    /// <summary>The environment variable with the path of the socket that waits for the notice.</summary>
    public const string SocketVariable = "NOTIFY_SOCKET";

    /// <summary>The line that signals readiness.</summary>
    public const string Ready = "READY=1";

    /// <summary>Sends the notification if a socket is configured.</summary>
    /// <param name="status">The status text for users.</param>
    public static void Send(string status) => Notify($"{Ready}\nSTATUS={status}\n");

    /// <summary>Asks the service manager not to kill the daemon, which is stopping, within that time.</summary>
    public static void ExtendStop(TimeSpan time, string status) =>
        Notify($"EXTEND_TIMEOUT_USEC={(long)time.TotalMicroseconds}\nSTATUS={status}\n");

    private static void Notify(string lines)
    {
        if (Environment.GetEnvironmentVariable(SocketVariable) is not { Length: > 1 } path)
        {
            return;
        }

        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            // A leading @ denotes an abstract socket.
            socket.Connect(new UnixDomainSocketEndPoint(path[0] == '@' ? '\0' + path[1..] : path));
            socket.Send(Encoding.UTF8.GetBytes(lines));
        }
        catch (SocketException)
        {
            // The listener is gone.
        }
    }
}
