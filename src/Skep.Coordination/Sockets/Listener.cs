using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Coordination.Serving;
using Skep.Jute;
using Skep.Linux;

namespace Skep.Coordination.Sockets;

/// <summary>Accepts clients on an address, with or without TLS, up to the connection limits.</summary>
internal sealed partial class Listener : IAsyncDisposable
{
    private const int MaxConnections = 50_000;

    /// <summary>Up to this many connections are served on the socket's I/O thread; more use the thread pool.</summary>
    private const int FewConnections = 16;
    private static readonly TimeSpan NoHandlesPause = TimeSpan.FromMilliseconds(100);

    private readonly CoordinationOptions _options;
    private readonly Member _member;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly Socket _socket;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<ClientSocket, Task> _clients = [];
    private readonly ConcurrentDictionary<IPAddress, int> _perAddress = [];
    private readonly Task _accepting;
    private int _count;

    /// <exception cref="SocketException">The address cannot be listened on.</exception>
    public Listener(CoordinationOptions options, Member member, TimeProvider time, ILogger logger)
    {
        (_options, _member, _time, _logger) = (options, member, time, logger);
        _socket = ListeningSocket.Open(
            options.Listen ?? throw new ArgumentException("no address to listen on was given", nameof(options)));
        Endpoint = (IPEndPoint)_socket.LocalEndPoint!;
        _accepting = Task.Run(AcceptAsync);
    }

    /// <summary>Where it listens.</summary>
    public IPEndPoint Endpoint { get; }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _socket.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach ((ClientSocket client, Task serving) in _clients)
        {
            client.Abort();
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            Socket client;
            try
            {
                client = await _socket.AcceptAsync(_stop.Token);
            }
            catch (SocketException e)
            {
                // There is no file descriptor left, or the client has gone already.
                LogNotAccepted(_logger, e.Message);
                await Task.Delay(NoHandlesPause, _time, _stop.Token);
                continue;
            }
            IPAddress address = AddressOf(client);
            if (Refusal(address) is ({ } wrong, { } remedy))
            {
                _member.Refused();
                _member.Refusals.Tell($"{address}", EndpointOf(client, address), wrong, remedy);
                client.Dispose();
                continue;
            }
            _ = ServeAsync(client, address);
        }
    }

    private async Task ServeAsync(Socket socket, IPAddress address)
    {
        try
        {
            socket.NoDelay = true;
            string endpoint = EndpointOf(socket, address);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            var identities = new List<AclId> { new("ip", address.ToString()) };
            if (_options.Tls is { } tls)
            {
                try
                {
                    stream = await SecureAsync(socket, stream, tls, identities);
                }
                catch (TurnedAwayException e)
                {
                    _member.Refusals.Tell($"{address}", endpoint, e.Message, e.Remedy);
                    socket.Dispose();
                    return;
                }
            }
            bool mayProve = _options.Tls is not null || _options.AllowPasswordsInClear || IPAddress.IsLoopback(address);
            var peer = new ConnectionPeer(address.ToString(), endpoint, identities, mayProve);
            var client = new ClientSocket(_member, socket, stream, peer, isOneOfFew: Volatile.Read(ref _count) <= FewConnections);
            Task serving = client.RunAsync();
            _clients[client] = serving;
            try
            {
                await serving;
            }
            finally
            {
                _clients.TryRemove(client, out _);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The client went away, or this member stops.
            socket.Dispose();
        }
        catch (Exception e)
        {
            // A bug in Skep; the other clients are still served.
            LogFailed(_logger, address, e);
            socket.Dispose();
        }
        finally
        {
            Uncount(address);
        }
    }

    // Counts a new connection and returns null, or returns why it is rejected without counting it.
    private (string Wrong, string Remedy)? Refusal(IPAddress address)
    {
        int all = Interlocked.Increment(ref _count);
        int max = _options.MaxConnectionsPerAddress;
        bool isOneTooMany = _perAddress.AddOrUpdate(address, 1, static (_, n) => n + 1) > max && max > 0;
        if (all <= MaxConnections && !isOneTooMany)
        {
            return null;
        }
        Uncount(address);
        return all > MaxConnections
            ? ($"{MaxConnections} clients are connected, the limit for one manager", "connect to another manager")
            : ($"its address already has {max} connections, the limit for one address",
                "share connections between the clients there, or start swarmd with a higher "
                + "--coordination-max-connections-per-address (0 for no limit)");
    }

    private void Uncount(IPAddress address)
    {
        Interlocked.Decrement(ref _count);
        if (_perAddress.AddOrUpdate(address, 0, static (_, n) => n - 1) <= 0)
        {
            _perAddress.TryRemove(new KeyValuePair<IPAddress, int>(address, 0));
        }
    }

    private static string EndpointOf(Socket socket, IPAddress address) =>
        socket.RemoteEndPoint is IPEndPoint remote ? new IPEndPoint(address, remote.Port).ToString() : address.ToString();

    private static IPAddress AddressOf(Socket socket) => Plain((socket.RemoteEndPoint as IPEndPoint)?.Address);

    private static IPAddress Plain(IPAddress? address) =>
        address is null ? IPAddress.None : address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    [LoggerMessage(EventId = 2401, Level = LogLevel.Warning, Message = "Cannot accept a coordination client: {Reason}")]
    private static partial void LogNotAccepted(ILogger logger, string reason);

    [LoggerMessage(EventId = 2403, Level = LogLevel.Error, Message = "The connection of the coordination client at {Address} failed")]
    private static partial void LogFailed(ILogger logger, IPAddress address, Exception error);
}
