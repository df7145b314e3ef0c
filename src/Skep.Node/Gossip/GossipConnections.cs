using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Skep.Node.Gossip;

/// <summary>
/// Accepts gossip connections from engines and relays each, unchanged, to the same port of another engine. The traffic is encrypted.
/// </summary>
internal sealed partial class GossipConnections : IAsyncDisposable
{
    // An engine exchanges its full state in one transfer: about 100 KB with 1,000 engines, after which both sides close.
    private const int MaxConnections = 64;
    private const int MaxConnectionsOfOne = 4;
    private const long MaxBytes = 32 * 1024 * 1024;
    private const int EnginesTried = 3;
    private const int BufferBytes = 16 * 1024;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxConnectionAge = TimeSpan.FromSeconds(30);

    private readonly EngineAddresses _engines;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Socket _listener;
    private readonly int _port;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<Task, IPAddress> _connections = new();
    private readonly Task _accepting;

    /// <summary>Listens.</summary>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public GossipConnections(EngineAddresses engines, IPEndPoint endPoint, TimeProvider time, ILogger logger)
    {
        (_engines, _time, _logger, _port) = (engines, time, logger, endPoint.Port);
        _listener = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endPoint.Address.Equals(IPAddress.IPv6Any))
            {
                _listener.DualMode = true;
            }
            _listener.Bind(endPoint);
            _listener.Listen(MaxConnections);
        }
        catch
        {
            _listener.Dispose();
            throw;
        }
        _accepting = Task.Run(AcceptAsync);
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _stopping.CancelAsync();
        await _accepting;
        await Task.WhenAll(_connections.Keys);
        _stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            Socket socket;
            try
            {
                socket = await _listener.AcceptAsync(_stopping.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException || _stopping.IsCancellationRequested)
            {
                return;
            }
            catch (SocketException)
            {
                // The client disconnected, or file descriptors ran out. Keep accepting.
                await Task.Delay(TimeSpan.FromMilliseconds(100), _time, _stopping.Token).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }
            Take(socket);
        }
    }

    private void Take(Socket socket)
    {
        IPAddress caller;
        try
        {
            caller = ((IPEndPoint)socket.RemoteEndPoint!).Address;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return;
        }
        caller = caller.IsIPv4MappedToIPv6 ? caller.MapToIPv4() : caller;
        if (!_engines.Contains(caller) || _connections.Count >= MaxConnections
            || _connections.Values.Count(caller.Equals) >= MaxConnectionsOfOne)
        {
            LogRefused(_logger, caller);
            socket.Dispose();
            return;
        }
        Task connection = ServeAsync(socket, caller);
        _connections[connection] = caller;
        _ = connection.ContinueWith(
            ended => _connections.TryRemove(ended, out _),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private async Task ServeAsync(Socket socket, IPAddress caller)
    {
        await Task.Yield();
        using Socket from = socket;
        using var deadline = new CancellationTokenSource(MaxConnectionAge, _time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token, deadline.Token);
        try
        {
            using Socket? to = await ReachAsync(caller, end.Token);
            if (to is not null)
            {
                await Task.WhenAll(CopyAsync(from, to, end), CopyAsync(to, from, end));
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // Engines retry on their own.
        }
    }

    private async Task<Socket?> ReachAsync(IPAddress caller, CancellationToken ct)
    {
        foreach (IPAddress engine in _engines.OthersThan(caller, EnginesTried, Random.Shared))
        {
            var socket = new Socket(engine.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            using var timeout = new CancellationTokenSource(ConnectTimeout, _time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
            try
            {
                await socket.ConnectAsync(new IPEndPoint(engine, _port), either.Token);
                LogHandedOn(_logger, caller, engine);
                return socket;
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                socket.Dispose();
                ct.ThrowIfCancellationRequested();
            }
        }
        return null;
    }

    // Relays one direction. An error also ends the other.
    private static async Task CopyAsync(Socket from, Socket to, CancellationTokenSource end)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            for (long copied = 0; ;)
            {
                int read = await from.ReceiveAsync(buffer.AsMemory(), SocketFlags.None, end.Token);
                copied += read;
                if (read == 0)
                {
                    to.Shutdown(SocketShutdown.Send);
                    return;
                }
                if (copied > MaxBytes)
                {
                    await end.CancelAsync();
                    return;
                }
                for (int sent = 0; sent < read;)
                {
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent), SocketFlags.None, end.Token);
                }
            }
        }
        catch (SocketException)
        {
            await end.CancelAsync();
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    [LoggerMessage(EventId = 2254, Level = LogLevel.Debug, Message = "Relaying gossip from the engine at {Caller} to {Engine}")]
    private static partial void LogHandedOn(ILogger logger, IPAddress caller, IPAddress engine);

    [LoggerMessage(
        EventId = 2255,
        Level = LogLevel.Debug,
        Message = "Rejected a gossip connection from {Caller}: not an engine of this cluster, or too many connections")]
    private static partial void LogRefused(ILogger logger, IPAddress caller);
}
