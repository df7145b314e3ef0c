using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Skep.Linux;

/// <summary>Accepts TCP connections and serves each until it ends. Disposing closes all of them and waits for their handlers.</summary>
public sealed class TcpServer : IAsyncDisposable
{
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly Func<Socket, CancellationToken, Task> _serve;
    private readonly Action<string> _notAccepted;
    private readonly Action<EndPoint?, Exception> _failed;
    private readonly Socket _socket;
    private readonly CancellationTokenSource _stopping = new(), _unlistening = new();
    private readonly CancellationToken _stopped;
    private readonly ConcurrentDictionary<Socket, Task> _connections = [];
    private readonly Task _accepting;

    /// <param name="serve">Serves a connection. The socket is closed afterward.</param>
    /// <param name="notAccepted">Receives the reason why a connection was not accepted.</param>
    /// <param name="failed">Receives the exceptions of a handler, except for disconnects and cancellation.</param>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public TcpServer(
        IPEndPoint address,
        int maxConnections,
        Func<Socket, CancellationToken, Task> serve,
        Action<string> notAccepted,
        Action<EndPoint?, Exception> failed)
        : this(ListeningSocket.Open(address), maxConnections, serve, notAccepted, failed)
    {
    }

    /// <summary>The same for a socket that is already listening. The server takes ownership of it.</summary>
    public TcpServer(
        Socket listening,
        int maxConnections,
        Func<Socket, CancellationToken, Task> serve,
        Action<string> notAccepted,
        Action<EndPoint?, Exception> failed)
    {
        (_serve, _notAccepted, _failed, _socket) = (serve, notAccepted, failed, listening);
        Endpoint = (IPEndPoint)_socket.LocalEndPoint!;
        _stopped = _stopping.Token;
        CancellationToken unlistened = _unlistening.Token;
        _accepting = Task.Run(() => AcceptAsync(maxConnections, unlistened));
    }

    /// <summary>The bound address.</summary>
    public IPEndPoint Endpoint { get; }

    /// <summary>Serves a connection that has arrived in another way, such as a Unix socket. It is closed like the others.</summary>
    public Task AdoptAsync(Socket socket, Func<Socket, CancellationToken, Task> serve) => ServeAsync(socket, serve, _stopped);

    /// <summary>Closes the listening socket, which another process may share, and waits until the open connections have ended.</summary>
    public async Task DrainAsync(CancellationToken ct)
    {
        await StopListeningAsync();
        await Task.WhenAll(_connections.Values).WaitAsync(ct);
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        await StopListeningAsync();
        await _stopping.CancelAsync();
        foreach ((Socket socket, Task serving) in _connections)
        {
            socket.Dispose();
            await serving;
        }
        _stopping.Dispose();
        _unlistening.Dispose();
    }

    private async Task StopListeningAsync()
    {
        await _unlistening.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _socket.Dispose();
    }

    private async Task AcceptAsync(int maxConnections, CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            try
            {
                Socket client = await _socket.AcceptAsync(ct);
                if (_connections.Count < maxConnections)
                {
                    _ = ServeAsync(client, ServeAcceptedAsync, _stopped);
                    continue;
                }
                _notAccepted($"the limit of {maxConnections} connections is reached");
                client.Dispose();
            }
            catch (SocketException e)
            {
                // Out of file descriptors, or the client has already disconnected.
                _notAccepted(e.Message);
                await Task.Delay(AcceptRetryDelay, ct);
            }
        }
    }

    private Task ServeAcceptedAsync(Socket socket, CancellationToken ct)
    {
        socket.NoDelay = true;
        return _serve(socket, ct);
    }

    private async Task ServeAsync(Socket socket, Func<Socket, CancellationToken, Task> serve, CancellationToken ct)
    {
        var served = new TaskCompletionSource();
        _connections[socket] = served.Task;
        EndPoint? from = null;
        try
        {
            ct.ThrowIfCancellationRequested();
            from = socket.RemoteEndPoint;
            await serve(socket, ct);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The client disconnected, or the server is stopping.
        }
        catch (Exception e)
        {
            _failed(from, e);
        }
        finally
        {
            _connections.TryRemove(socket, out _);
            socket.Dispose();
            served.SetResult();
        }
    }
}
