using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Identity.Tls;
using Skep.Linux;
using Skep.Node.Addresses;
using Skep.Streams;
using Skep.Streams.Brokers;

namespace Skep.Node.Services.Streams;

/// <summary>The broker that <c>--streams</c> enables, on a manager or a worker.</summary>
internal sealed partial class BrokerOnNode(NodeContext node, IPEndPoint listen) : INodeService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = node.Logger<BrokerOnNode>();
    private readonly CancellationTokenSource _stopping = new();
    private Task _retrying = Task.CompletedTask;
    private (StreamsBroker Broker, IDisposable Metrics)? _running;

    // A failed disk is not a failure of the node: nothing else depends on the broker's disk.
    public Task Failure => _retrying;

    public Task StartAsync(ConnectManager connect, CancellationToken ct)
    {
        StreamsBrokerOptions options = ReadOptions(connect);
        try
        {
            Open(options);
        }
        catch (IOException e) when ((e is DiskException disk ? disk.Errno : e.HResult) is Libc.ENOSPC or Libc.EDQUOT or Libc.EIO)
        {
            _retrying = RetryAsync(options, e);
        }
        catch (SocketException e)
        {
            throw new NodeStartException(
                $"--streams {listen} and --streams-peers {options.ListenPeers}: {e.Message}; choose another port, or stop the process that "
                + "uses it",
                e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new NodeStartException($"--streams-dir {options.Directory}: {e.Message}", e);
        }
        return Task.CompletedTask;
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

    private StreamsBrokerOptions ReadOptions(ConnectManager connect)
    {
        ParseResult flags = node.Options.ServiceFlags;
        IPEndPoint peers = StreamsFlags.ListenPeers(flags);
        var tls = new ServerTls(node.Identity);
        (string? advertisedHost, int? advertisedPort) = StreamsFlags.Advertised(flags);
        return new StreamsBrokerOptions
        {
            Directory = Path.GetFullPath(flags.GetValue(StreamsFlags.Directory) ?? Path.Combine(node.Options.StateDirectory, "streams")),
            Listen = listen,
            AdvertisedHost = advertisedHost ?? (IPAddress.IsLoopback(listen.Address) ? null : HostOf(listen)),
            AdvertisedPort = advertisedPort,
            IsAdvertisedExplicitly = advertisedHost is not null,
            ListenPeers = peers,
            PeersHost = HostOf(peers),
            Rack = flags.GetValue(StreamsFlags.Rack) ?? "",
            CompactionBytesPerSecond = StreamsFlags.CompactionBytesPerSecond(flags),
            MoveBytesPerSecond = StreamsFlags.MoveBytesPerSecond(flags),
            ScrubBytesPerSecond = StreamsFlags.ScrubBytesPerSecond(flags),
            Tls = StreamsFlags.Listener.Tls(flags, _ => tls.ForClients()),
            MustLogIn = flags.GetValue(StreamsFlags.Login),
            ConnectManagers = lastResponded =>
            {
                GrpcChannel channel = connect(lastResponded);
                return (channel.CreateCallInvoker(), channel);
            },
            DialPeer = async (nodeId, address, ct) => await BrokerStream.DialAsync(node.Identity, nodeId, address, ct),
            AcceptPeer = (stream, ct) => BrokerStream.AcceptAsync(tls, stream, ct),
        };
    }

    private void Open(StreamsBrokerOptions options)
    {
        var broker = new StreamsBroker(options, node.Time, node.Logs);
        _running = (broker, broker.StartMetrics());
        string advertised = options.AdvertisedHost is { } host
            ? $"advertised as {host}:{options.AdvertisedPort ?? broker.Endpoint.Port}"
            : "local clients only";
        LogServes(_logger, broker.Endpoint, advertised);
    }

    private async Task RetryAsync(StreamsBrokerOptions options, Exception error)
    {
        while (true)
        {
            bool isFull = error is DiskException { IsFull: true } or IOException { HResult: Libc.ENOSPC or Libc.EDQUOT };
            LogNotStarted(_logger, options.Directory, error.Message, isFull ? "Free some space" : "Fix that, and restart swarmd");
            await Task.Delay(isFull ? RetryDelay : Timeout.InfiniteTimeSpan, node.Time, _stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                if (!_stopping.IsCancellationRequested)
                {
                    Open(options);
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

    [LoggerMessage(EventId = 2631, Level = LogLevel.Information, Message = "Serving Kafka clients on {Address}; {Advertised}")]
    private static partial void LogServes(ILogger logger, IPEndPoint address, string advertised);
}
