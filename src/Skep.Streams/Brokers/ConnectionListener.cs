using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Brokers;

/// <summary>Accepts connections on an address, and serves each until it ends.</summary>
internal sealed partial class ConnectionListener : IAsyncDisposable
{
    private const int MaxConnections = 20_000;
    private static readonly TimeSpan NoHandlesPause = TimeSpan.FromMilliseconds(100);

    private readonly Func<Socket, CancellationToken, Task> _serve;
    private readonly BrokerFaults _faults;
    private readonly ILogger _logger;
    private readonly Socket _socket;
    private readonly CancellationTokenSource _ending = new();
    private readonly ConcurrentDictionary<Socket, Task> _connections = [];
    private readonly Task _accepting;

    /// <param name="serve">Serves a connection.</param>
    /// <param name="faults">Where unexpected exceptions go.</param>
    /// <exception cref="SocketException">The address cannot be listened on.</exception>
    public ConnectionListener(IPEndPoint address, Func<Socket, CancellationToken, Task> serve, BrokerFaults faults, ILogger logger)
    {
        (_serve, _faults, _logger) = (serve, faults, logger);
        _socket = ListeningSocket.Open(address);
        Endpoint = (IPEndPoint)_socket.LocalEndPoint!;
        _accepting = Task.Run(AcceptAsync);
    }

    /// <summary>Where it listens.</summary>
    public IPEndPoint Endpoint { get; }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        _socket.Dispose();
        await _accepting.Quietly();
        foreach ((Socket socket, Task serving) in _connections)
        {
            socket.Dispose();
            await serving.Quietly();
        }

        _ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_ending.IsCancellationRequested)
        {
            Socket client;
            try
            {
                client = await _socket.AcceptAsync(_ending.Token);
            }
            catch (SocketException e)
            {
                // There is no file descriptor left, or the client has gone already.
                LogNotAccepted(_logger, e.Message);
                await Task.Delay(NoHandlesPause, _ending.Token);
                continue;
            }

            if (_connections.Count >= MaxConnections)
            {
                LogNotAccepted(_logger, $"{MaxConnections} connections are open");
                client.Dispose();
                continue;
            }

            var served = new TaskCompletionSource();
            _connections[client] = served.Task;
            _ = ServeAsync(client, served);
        }
    }

    private async Task ServeAsync(Socket socket, TaskCompletionSource served)
    {
        string from = "";
        try
        {
            from = $"{socket.RemoteEndPoint}";
            socket.NoDelay = true;
            await _serve(socket, _ending.Token);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The other side went away, or this broker stops.
        }
        catch (Exception e) when (e is KafkaFormatException or AuthenticationException)
        {
            LogFormat(_logger, from, e.Message);
        }
        catch (Exception e)
        {
            _faults.Unexpected($"the connection from {from}", e);
        }
        finally
        {
            socket.Dispose();
            _connections.TryRemove(socket, out _);
            served.SetResult();
        }
    }

    [LoggerMessage(EventId = 2621, Level = LogLevel.Warning, Message = "Cannot accept a connection: {Reason}")]
    private static partial void LogNotAccepted(ILogger logger, string reason);

    [LoggerMessage(EventId = 2622, Level = LogLevel.Warning,
        Message = "The connection from {Address} is closed, because it does not follow the protocol: {Reason}")]
    private static partial void LogFormat(ILogger logger, string address, string reason);
}
