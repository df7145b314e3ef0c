using System.Net.Sockets;

namespace Swarmctl.Connection;

/// <summary>Opens connections to coordination servers.</summary>
internal static class ServerConnection
{
    /// <param name="via">The machine from which ssh connects; null to connect from this one.</param>
    /// <param name="host">The host, as that machine names it.</param>
    public static async Task<Stream> OpenAsync(SshMachine? via, string host, int port, CancellationToken ct)
    {
        if (via is not null)
        {
            return SshConnection.Forward(via, host, port);
        }
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(host, port, ct);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
