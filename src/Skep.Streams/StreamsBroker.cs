using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Clients;
using Skep.Streams.Metadata;
using Skep.Streams.Mirrors;
using Skep.Streams.Mirrors.Copying;
using Skep.Streams.Mirrors.Source;

namespace Skep.Streams;

/// <summary>A node's broker: it keeps records, replicates them with other brokers, and serves clients of Kafka's protocol.</summary>
public sealed class StreamsBroker : IAsyncDisposable
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    // Connections are closed after 10 idle minutes, as in Kafka. Otherwise those of vanished clients would count towards the limit.
    private const int MaxIdleChecks = 10;
    private static readonly TimeSpan IdleCheckPeriod = TimeSpan.FromMinutes(1);

    private readonly StreamsBrokerOptions _options;
    private readonly LocalBroker _broker;
    private readonly RequestRouter _router;
    private readonly MirrorLoop _mirrors;
    private readonly TcpServer _peers;
    private readonly TcpServer _clients;
    private readonly RelayedClients _relayed;
    private readonly OtherMachines _others;
    private readonly Authenticator _authenticator;
    private readonly ILogger _logger;
    private readonly ITimer _idleCheck;
    private readonly TaskCompletionSource _stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _clientsClosed;
    private readonly ConcurrentDictionary<ClientConnection, LoginCalls> _connected = [];

    /// <exception cref="IOException">The data directory cannot be used.</exception>
    /// <exception cref="InvalidDataException">The data directory is corrupt, or from a later version.</exception>
    /// <exception cref="SocketException">An address cannot be listened on.</exception>
    public StreamsBroker(StreamsBrokerOptions options, TimeProvider time, ILoggerFactory logs)
    {
        ILogger logger = logs.CreateLogger<StreamsBroker>();
        (_options, _logger) = (options, logger);
        _broker = new LocalBroker(options, time, logger);
        _authenticator = new Authenticator(() => _broker.Metadata.Access, _broker.WaitUntilServingAsync, time, logger);
        _router = new RequestRouter(_broker);
        _relayed = ConnectionListener.LimitRelayed(logger);
        _peers = ConnectionListener.Open(options.ListenPeers, ServePeerAsync, _broker.Faults, logger);
        _clients = ConnectionListener.Open(options.Listen, ServeClientAsync, _broker.Faults, logger);
        _clientsClosed = CloseClientsAsync();
        _others = new OtherMachines(_broker, ServeClientAsync, logger);
        if (IPAddress.IsLoopback(options.Listen.Address))
        {
            _broker.OnBrokers += metadata => _others.Listen(metadata, _clients.Endpoint.Port);
        }

        _broker.OnBrokers += EndRemoved;
        _broker.OnBrokers += _ => _router.ReserveProducerIds();
        _idleCheck = time.CreateTimer(static me => ((StreamsBroker)me!).CloseIdle(), this, IdleCheckPeriod, IdleCheckPeriod);
        _mirrors = MirrorCopier.Start(_broker, SourceConnection.OpenAsync);

        _broker.Start(options.AdvertisedPort ?? _clients.Endpoint.Port, _peers.Endpoint.Port);
    }

    /// <summary>Where clients are served.</summary>
    public IPEndPoint Endpoint => _clients.Endpoint;

    /// <summary>Faults when the disk fails: the broker then stops serving, and the node continues.</summary>
    public Task Failure => _broker.Failure;

    /// <summary>Publishes the broker's metrics until the result is disposed of.</summary>
    public IDisposable StartMetrics() => new BrokerMetrics(_broker);

    public async ValueTask DisposeAsync()
    {
        await _mirrors.DisposeAsync();

        // Leaderships are handed over first. Clients learn of it from their responses.
        await _broker.DisposeAsync();
        await _idleCheck.DisposeAsync();
        _stopping.TrySetResult();
        await _clientsClosed;
        await _others.DisposeAsync();
        await _peers.DisposeAsync();
        _relayed.Dispose();
        _authenticator.Dispose();
    }

    // librdkafka keeps using a broker that accepts connections, and tries the others only when it is refused.
    private async Task CloseClientsAsync()
    {
        await ((Task)Task.WhenAny(_broker.Failure, _stopping.Task)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await _relayed.CloseAsync();
        await _clients.DisposeAsync();
    }

    private async Task ServePeerAsync(Socket socket, CancellationToken ct)
    {
        SilentPeers.Fail(socket);
        (Stream accepted, string nodeId) = await _options.AcceptPeer(new NetworkStream(socket, ownsSocket: true), ct);
        using Stream stream = accepted;
        await _broker.ServePeerAsync(
            stream,
            nodeId,
            (client, frames) => ServeAsync(stream, client, frames, ct),
            relay => _relayed.ServeAsync(token => ServeRelayAsync(socket, stream, relay, token), ct),
            ct);
    }

    // The client counts as its node, as behind NAT, but never as the loopback. It is in plaintext only within that node.
    private async Task ServeRelayAsync(Socket socket, Stream stream, RelayHello relay, CancellationToken ct)
    {
        // A consumer may stop reading while it processes records.
        SilentPeers.Tolerate(socket);
        var from = (IPEndPoint)socket.RemoteEndPoint!;
        string host = IsLoopback(from.Address) ? relay.Address.ToString() : Text(from);
        var peer = new ClientPeer(host, new IPEndPoint(relay.Address, relay.BasePort), IsPrivate: true, Certificate: "") { Relay = relay };
        await stream.WriteAsync(RelayHello.Accepted, ct);
        await ServeClientAsync(stream, peer, ct);
    }

    private Task ServeClientAsync(Socket socket, CancellationToken ct)
    {
        var from = (IPEndPoint)socket.RemoteEndPoint!;
        var peer = new ClientPeer(Text(from), (IPEndPoint)socket.LocalEndPoint!, IsLoopback(from.Address), Certificate: "")
        {
            GetsAdvertised = AddressBook.GetsAdvertised(_options, IsLoopback(from.Address)),
        };
        return ServeClientAsync(new NetworkStream(socket, ownsSocket: true), peer, ct);
    }

    private async Task ServeClientAsync(Stream stream, ClientPeer peer, CancellationToken ct)
    {
        if (_options.Tls is { } tls)
        {
            SslStream secured = await SecureAsync(stream, tls(peer.CameTo.Address), ct);
            peer = peer with { IsPrivate = true, Certificate = NameIn(secured.RemoteCertificate) };
            stream = secured;
        }

        using (stream)
        {
            if (peer.Relay is null && Loopback.BrokerAt(peer.CameTo.Address) is { } other)
            {
                await _others.PassAsync(stream, peer with { CameTo = _clients.Endpoint }, other, ct);
                return;
            }

            using var frames = new FrameReader(stream, ClientConnection.MaxFrameBytes);
            await ServeAsync(stream, peer, frames, ct);
        }
    }

    private async Task ServeAsync(Stream stream, ClientPeer peer, FrameReader frames, CancellationToken ct)
    {
        var login = new LoginCalls(_authenticator, peer, _options.MustLogIn, _logger);
        var connection = new ClientConnection(stream, peer, _router, login)
        {
            OnUnexpected = e => _broker.Faults.Unexpected($"the connection from {peer.Host}", e),
        };
        _connected[connection] = login;
        try
        {
            await connection.RunAsync(frames, ct);
        }
        finally
        {
            _connected.TryRemove(connection, out _);
        }
    }

    private void CloseIdle()
    {
        foreach ((ClientConnection connection, _) in _connected)
        {
            if (connection.CheckIdle() > MaxIdleChecks)
            {
                connection.Close();
            }
        }
    }

    // Even a fetch that is already waiting must not return records to a removed user.
    private void EndRemoved(StreamsMetadata metadata)
    {
        if (ReferenceEquals(metadata.Access.Users, _broker.Metadata.Access.Users))
        {
            return;
        }

        foreach ((ClientConnection connection, LoginCalls login) in _connected)
        {
            if (login.LastUser is { } user && !metadata.Access.Users.ContainsKey(user))
            {
                connection.Close();
            }
        }
    }

    private static async Task<SslStream> SecureAsync(Stream stream, SslServerAuthenticationOptions options, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(HandshakeTimeout);
        var secured = new SslStream(stream);
        try
        {
            await secured.AuthenticateAsServerAsync(options, timeout.Token);
            return secured;
        }
        catch (AuthenticationException e)
        {
            await secured.DisposeAsync();
            throw new KafkaFormatException($"its TLS handshake failed ({e.GetBaseException().Message}); this port requires TLS");
        }
    }

    private static string NameIn(X509Certificate? certificate)
    {
        const string CommonName = "2.5.4.3";
        return certificate is X509Certificate2 shown && shown.SubjectName.EnumerateRelativeDistinguishedNames().FirstOrDefault(
            static part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName) is { } name
            ? name.GetSingleElementValue() ?? "" : "";
    }

    private static bool IsLoopback(IPAddress address) =>
        IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    private static string Text(IPEndPoint endpoint) =>
        (endpoint.Address.IsIPv4MappedToIPv6 ? endpoint.Address.MapToIPv4() : endpoint.Address).ToString();
}
