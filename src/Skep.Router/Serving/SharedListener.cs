using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Skep.Router.Serving;

/// <summary>
/// Accepts connections on a socket that another process may share. Kestrel's own listener closes its socket while an accept is pending,
/// which also breaks it for the other process.
/// </summary>
internal sealed class SharedListener(Socket socket, SocketConnectionContextFactory connections) : IConnectionListener
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _unbinding = new();

    public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (!_unbinding.IsCancellationRequested)
        {
            Socket? client = null;
            try
            {
                client = await socket.AcceptAsync(_unbinding.Token);
                return connections.Create(client);
            }
            catch (SocketException)
            {
                // The client has already disconnected, or the process is out of file descriptors.
                client?.Dispose();
                await Task.Delay(RetryDelay, CancellationToken.None);
            }
            catch (OperationCanceledException)
            {
                break;
            }
        }
        socket.Dispose();
        return null;
    }

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default) => await _unbinding.CancelAsync();

    public ValueTask DisposeAsync()
    {
        connections.Dispose();
        _unbinding.Dispose();
        return default;
    }
}
