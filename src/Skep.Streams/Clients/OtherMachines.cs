using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;

namespace Skep.Streams.Clients;

/// <summary>
/// Lets local clients reach brokers that listen only on their own machine's loopback. Each such broker gets its own loopback address here,
/// and connections to it are proxied.
/// </summary>
/// <param name="serve">Serves a connection that a client has made.</param>
internal sealed partial class OtherMachines(LocalBroker broker, Func<Socket, CancellationToken, Task> serve, ILogger logger)
    : IAsyncDisposable
{
    private readonly ConcurrentDictionary<int, TcpServer?> _listeners = [];

    /// <summary>Listens for all remote brokers that serve only their own machine.</summary>
    /// <param name="port">The port at which this broker serves its clients.</param>
    public void Listen(StreamsMetadata metadata, int port)
    {
        foreach (Metadata.Broker other in metadata.Brokers.Values)
        {
            if (other.Start.ClientsHost.Length == 0 && other.Start.Loopback != Loopback.Id && !_listeners.ContainsKey(other.Id))
            {
                _listeners[other.Id] = Open(new IPEndPoint(Loopback.AddressOf(other.Id), port), other.Id);
            }
        }
    }

    /// <summary>Proxies a client's connection to another broker until either side closes it.</summary>
    public async Task PassAsync(Stream client, ClientPeer peer, int other, CancellationToken ct)
    {
        if (broker.Self is not { } self)
        {
            return;
        }

        using Stream there = await broker.DialAsync(other, ct);
        var hello = new KafkaWriter();
        int frame = hello.BeginFrame();
        PeerMessages.WriteHello(hello, self, peer);
        hello.EndFrame(frame);
        await there.WriteAsync(hello.Written, ct);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] ways = [client.CopyToAsync(there, ending.Token), there.CopyToAsync(client, ending.Token)];
        await Task.WhenAny(ways);
        await ending.CancelAsync();
        await Task.WhenAll(ways).Quietly();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TcpServer? listener in _listeners.Values)
        {
            if (listener is not null)
            {
                await listener.DisposeAsync();
            }
        }
    }

    private TcpServer? Open(IPEndPoint address, int other)
    {
        try
        {
            return ConnectionListener.Open(address, serve, broker.Faults, logger);
        }
        catch (SocketException e)
        {
            LogUnreachable(logger, other, address, e.Message);
            return null;
        }
    }

    [LoggerMessage(EventId = 2618, Level = LogLevel.Warning,
        Message = "Local clients cannot reach broker {Other}: cannot listen on {Address}: {Reason}")]
    private static partial void LogUnreachable(ILogger logger, int other, IPEndPoint address, string reason);
}
