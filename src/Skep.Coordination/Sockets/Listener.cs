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

    private static readonly AclId Manager = new("super", "manager");

    private readonly CoordinationOptions _options;
    private readonly Member _member;
    private readonly ConcurrentDictionary<IPAddress, int> _perAddress = [];
    private readonly TcpServer _server;
    private int _count;

    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public Listener(CoordinationOptions options, Member member, ILogger logger)
    {
        (_options, _member) = (options, member);
        _server = new TcpServer(
            options.Listen ?? throw new ArgumentException("no listen address was given", nameof(options)),
            maxConnections: int.MaxValue, // ServeAsync applies the limits, and counts the refusals.
            ServeAsync,
            reason => LogNotAccepted(logger, reason),
            (from, e) => LogFailed(logger, from, e));
    }

    /// <summary>The bound address.</summary>
    public IPEndPoint Endpoint => _server.Endpoint;

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    /// <summary>Serves a client that a node relays. Its bytes were encrypted between the nodes, so it may send passwords.</summary>
    public Task ServeRelayedAsync(Socket socket, IPEndPoint from) =>
        _server.AdoptAsync(socket, (_, ct) => ServeAsync(socket, from.Address, from.ToString(), isPrivate: true, ct));

    /// <summary>Serves a client in this process as a superuser, without TLS. It does not count toward the limits.</summary>
    public Task ServeOwnAsync(Socket socket) => _server.AdoptAsync(socket, (_, _) =>
    {
        string address = IPAddress.Loopback.ToString();
        var peer = new ConnectionPeer(address, $"{address}:0", [new("ip", address), Manager], MayProveByPassword: true);
        return new ClientSocket(_member, socket, new NetworkStream(socket, ownsSocket: true), peer, isOneOfFew: false).RunAsync();
    });

    private Task ServeAsync(Socket socket, CancellationToken ct)
    {
        IPAddress address = AddressOf(socket);
        return ServeAsync(socket, address, EndpointOf(socket, address), IPAddress.IsLoopback(address), ct);
    }

    private async Task ServeAsync(Socket socket, IPAddress address, string endpoint, bool isPrivate, CancellationToken ct)
    {
        if (Refusal(address) is ({ } wrong, { } remedy))
        {
            _member.Refused();
            _member.Refusals.Report($"{address}", endpoint, wrong, remedy);
            return;
        }
        try
        {
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            var identities = new List<AclId> { new("ip", address.ToString()) };
            if (_options.Tls is { } tls)
            {
                stream = await SecureAsync(socket, stream, tls, identities, ct);
            }
            bool mayProve = _options.Tls is not null || _options.AllowPasswordsInClear || isPrivate;
            var peer = new ConnectionPeer(address.ToString(), endpoint, identities, mayProve);
            await new ClientSocket(_member, socket, stream, peer, isOneOfFew: Volatile.Read(ref _count) <= FewConnections).RunAsync();
        }
        catch (ClientRejectedException e)
        {
            _member.Refusals.Report($"{address}", endpoint, e.Message, e.Remedy);
        }
        finally
        {
            Uncount(address);
        }
    }

    // Counts a new connection and returns null, or returns why it is rejected.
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
    private static partial void LogFailed(ILogger logger, EndPoint? address, Exception error);
}
