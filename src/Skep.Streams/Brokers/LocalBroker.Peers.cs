using Microsoft.Extensions.Logging;
using Skep.Streams.Metadata;

namespace Skep.Streams.Brokers;

/// <summary>Connections to and from other brokers.</summary>
internal sealed partial class LocalBroker
{
    private static readonly TimeSpan RegistrationCheckPeriod = TimeSpan.FromMilliseconds(20);

    /// <summary>Connects to another broker.</summary>
    /// <exception cref="IOException">It cannot be reached.</exception>
    public Task<Stream> DialAsync(int broker, CancellationToken ct) => Metadata.Brokers.TryGetValue(broker, out Metadata.Broker? known)
        ? _options.DialPeer(known.NodeId, known.Start.PeersAddress, ct)
        : throw new IOException($"broker {broker} is not known here yet");

    /// <summary>Serves a connection from another broker until it ends.</summary>
    /// <param name="nodeId">The node in the connection's certificate; empty for a relay, which is never a broker.</param>
    /// <param name="serveClient">Serves a client that the other broker proxies.</param>
    /// <param name="serveRelay">Serves a client that a node relays.</param>
    public async Task ServePeerAsync(
        Stream stream,
        string nodeId,
        Func<ClientPeer, FrameReader, Task> serveClient,
        Func<RelayHello, Task> serveRelay,
        CancellationToken ct)
    {
        using var frames = new FrameReader(stream, PeerMessages.MaxFrameBytes);
        if (await frames.NextAsync(ct) is not { } hello || Self is not { } self)
        {
            return;
        }

        if (RelayHello.Read(hello) is { } relay)
        {
            await serveRelay(relay);
            return;
        }

        (int broker, long epoch, PeerPurpose purpose, ClientPeer? client) = PeerMessages.ReadHello(hello, self.ClusterId);
        if (!await IsRegisteredAsync(broker, nodeId, ct))
        {
            return;
        }

        await (client is not null ? serveClient(client, frames)
            : purpose == PeerPurpose.Repair ? RepairLink.ServeAsync(stream, frames, Find, ct)
            : new FollowerLink(stream, frames, Find, broker, epoch)
            {
                OnUnexpected = e => Faults.Unexpected($"the connection from broker {broker}", e),
            }.RunAsync(purpose, ct));
    }

    // Replication bypasses the ACLs, and a proxy names its client's certificate, so a node's certificate alone is not enough.
    private async Task<bool> IsRegisteredAsync(int broker, string nodeId, CancellationToken ct)
    {
        bool IsIn(StreamsMetadata metadata) => metadata.Brokers.GetValueOrDefault(broker)?.NodeId == nodeId;

        // A broker that has just registered may be faster than the metadata.
        for (TimeSpan end = Now + ServingTimeout; !IsIn(Metadata) && Now < end;)
        {
            await Task.Delay(RegistrationCheckPeriod, Time, ct);
        }

        StreamsMetadata known = Metadata;
        if (!IsIn(known) && !known.Brokers.IsEmpty)
        {
            LogNotRegistered(_logger, nodeId, broker);
        }

        return IsIn(known);
    }

    [LoggerMessage(
        EventId = 7400,
        Level = LogLevel.Warning,
        Message = "Refused a connection from node {Node}, which is not registered as broker {Broker}; see swarmctl streams brokers")]
    private static partial void LogNotRegistered(ILogger logger, string node, int broker);
}
