using System.Net;
using System.Net.Sockets;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Tls;
using Skep.Node.Addresses;
using Skep.Streams;
using Skep.Streams.Brokers;

namespace Skep.Node.Services.Streams;

/// <summary>The broker on this node, where <c>--streams</c> asks for one. Any node can have one, manager or not.</summary>
internal sealed partial class BrokerOnNode : IAsyncDisposable
{
    private readonly StreamsBroker _broker;
    private readonly IDisposable _metrics;

    private BrokerOnNode(StreamsBroker broker) => (_broker, _metrics) = (broker, broker.StartMetrics());

    /// <summary>Starts the broker.</summary>
    /// <returns>null where the flags ask for none.</returns>
    /// <exception cref="NodeStartException">It cannot start, for a reason that the user can mend.</exception>
    public static BrokerOnNode? Start(
        NodeOptions options, NodeIdentitySource identity, Func<bool, GrpcChannel> connectManager, ILoggerFactory logs, TimeProvider time)
    {
        if (StreamsFlags.Listen(options.ServiceFlags) is not { } listen)
        {
            return null;
        }

        IPEndPoint peers = ListenAddress.Parse(options.ServiceFlags.GetValue(StreamsFlags.Peers)!, StreamsFlags.Peers.Name);
        var tls = new ServerTls(identity);
        string folder = options.ServiceFlags.GetValue(StreamsFlags.Folder) is { } given
            ? Path.GetFullPath(given)
            : Path.Combine(options.StateDirectory, "streams");
        (string? advertisedHost, int? advertisedPort) = StreamsFlags.Advertised(options.ServiceFlags);
        var how = new StreamsBrokerOptions
        {
            Folder = folder,
            Listen = listen,
            AdvertisedHost = advertisedHost ?? (IPAddress.IsLoopback(listen.Address) ? null : HostOf(listen)),
            AdvertisedPort = advertisedPort,
            IsAdvertisedExplicitly = advertisedHost is not null,
            ListenPeers = peers,
            PeersHost = HostOf(peers),
            Rack = options.ServiceFlags.GetValue(StreamsFlags.Rack) ?? "",
            MoveBytesPerSecond = StreamsFlags.MoveBytesPerSecond(options.ServiceFlags),
            ScrubBytesPerSecond = StreamsFlags.ScrubBytesPerSecond(options.ServiceFlags),
            Tls = StreamsFlags.OwnTls(options.ServiceFlags)
                ?? (options.ServiceFlags.GetValue(StreamsFlags.Tls) ? _ => tls.ForClients() : null),
            MustLogIn = StreamsFlags.ClientsMustLogIn(options.ServiceFlags),
            ConnectManagers = wasGood =>
            {
                GrpcChannel channel = connectManager(wasGood);
                return (channel.CreateCallInvoker(), channel);
            },
            DialPeer = (nodeId, address, ct) => BrokerStream.DialAsync(identity, nodeId, address, ct),
            AcceptPeer = (stream, ct) => BrokerStream.AcceptAsync(tls, stream, ct),
        };
        try
        {
            var broker = new StreamsBroker(how, time, logs);
            ILogger logger = logs.CreateLogger<BrokerOnNode>();
            string advertised = how.AdvertisedHost is { } host
                ? $"clients on other machines are told {host}:{advertisedPort ?? broker.Endpoint.Port}"
                : "only this machine's clients reach it";
            LogServes(logger, broker.Endpoint, advertised);
            return new BrokerOnNode(broker);
        }
        catch (SocketException e)
        {
            throw new NodeStartException(
                $"--streams {listen} and --streams-peers {peers}: {e.Message}; choose another port, or stop what listens there", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new NodeStartException($"--streams-dir {folder}: {e.Message}", e);
        }
    }

    public ValueTask DisposeAsync()
    {
        _metrics.Dispose();
        return _broker.DisposeAsync();
    }

    private static string HostOf(IPEndPoint listen)
    {
        string advertised = LocalAddress.Advertise(listen);
        return advertised[..advertised.LastIndexOf(':')];
    }

    [LoggerMessage(EventId = 2631, Level = LogLevel.Information, Message = "Kafka clients are served on {Address}; {Advertised}")]
    private static partial void LogServes(ILogger logger, IPEndPoint address, string advertised);
}
