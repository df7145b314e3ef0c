using System.Net;
using System.Net.Sockets;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Tls;
using Skep.Linux;
using Skep.Node.Addresses;
using Skep.Streams;
using Skep.Streams.Brokers;

namespace Skep.Node.Services.Streams;

/// <summary>The broker on this node, where <c>--streams</c> asks for one. Any node can have one, manager or not.</summary>
internal sealed partial class BrokerOnNode : IAsyncDisposable
{
    private const int EIO = 5;
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private readonly StreamsBrokerOptions _options;
    private readonly ILoggerFactory _logs;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _retrying = Task.CompletedTask;
    private (StreamsBroker Broker, IDisposable Metrics)? _running;

    private BrokerOnNode(StreamsBrokerOptions options, ILoggerFactory logs, TimeProvider time)
    {
        (_options, _logs, _logger, _time) = (options, logs, logs.CreateLogger<BrokerOnNode>(), time);
        try
        {
            Open();
        }
        catch (IOException e) when ((e is DiskException disk ? disk.Errno : e.HResult) is Libc.ENOSPC or Libc.EDQUOT or EIO)
        {
            // The rest of the node does not depend on this disk.
            _retrying = RetryAsync(e);
        }
    }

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
        string folder = options.ServiceFlags.GetValue(StreamsFlags.Directory) is { } given
            ? Path.GetFullPath(given)
            : Path.Combine(options.StateDirectory, "streams");
        (string? advertisedHost, int? advertisedPort) = StreamsFlags.Advertised(options.ServiceFlags);
        var how = new StreamsBrokerOptions
        {
            Directory = folder,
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
            return new BrokerOnNode(how, logs, time);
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

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _retrying;
        _stopping.Dispose();
        if (_running is var (broker, metrics))
        {
            metrics.Dispose();
            await broker.DisposeAsync();
        }
    }

    private void Open()
    {
        var broker = new StreamsBroker(_options, _time, _logs);
        _running = (broker, broker.StartMetrics());
        string advertised = _options.AdvertisedHost is { } host
            ? $"clients on other machines are told {host}:{_options.AdvertisedPort ?? broker.Endpoint.Port}"
            : "only this machine's clients reach it";
        LogServes(_logger, broker.Endpoint, advertised);
    }

    private async Task RetryAsync(Exception error)
    {
        while (true)
        {
            bool isFull = error is DiskException { IsFull: true } or IOException { HResult: Libc.ENOSPC or Libc.EDQUOT };
            LogNotStarted(_logger, _options.Directory, error.Message, isFull ? "Free some space" : "Fix that, and restart swarmd");
            await Task.Delay(isFull ? RetryPause : Timeout.InfiniteTimeSpan, _time, _stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                if (!_stopping.IsCancellationRequested)
                {
                    Open();
                }

                return;
            }
            catch (Exception e)
            {
                error = e;
            }
        }
    }

    private static string HostOf(IPEndPoint listen)
    {
        string advertised = LocalAddress.Advertise(listen);
        return advertised[..advertised.LastIndexOf(':')];
    }

    [LoggerMessage(EventId = 2632, Level = LogLevel.Error, Message = "The broker cannot start in {Directory}: {Reason}. {Advice}")]
    private static partial void LogNotStarted(ILogger logger, string directory, string reason, string advice);

    [LoggerMessage(EventId = 2631, Level = LogLevel.Information, Message = "Kafka clients are served on {Address}; {Advertised}")]
    private static partial void LogServes(ILogger logger, IPEndPoint address, string advertised);
}
