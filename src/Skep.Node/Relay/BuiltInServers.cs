using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Skep.Identity.Tls;
using Skep.Linux;
using Skep.Networking.Model;
using Skep.Specs.Labels;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Node.Relay;

/// <summary>
/// Connects to the managers and brokers that serve built-in services. Records never pass through a manager,
/// and the list of brokers is fetched only when none of the known ones responds, so streams work while no manager is reachable.
/// </summary>
/// <param name="managers">Returns the managers' current addresses.</param>
[SuppressMessage("Reliability", "CA1001", Justification = "A semaphore without a wait handle needs no disposal.")]
internal sealed class BuiltInServers(RelayDialer dialer, Func<IReadOnlyList<string>> managers, Random random, TimeProvider time)
{
    private const int MaxListBytes = 4 * 1024 * 1024;
    private static readonly TimeSpan MinRefreshPeriod = TimeSpan.FromSeconds(1);
    private static readonly RelayHello Hello = new(BuiltInService.Streams.Host, Reserved.BuiltInAddress, Destination.BrokerBasePort);

    private readonly Failover _toCoordination = new(new Random(random.Next()), time);
    private readonly Failover _toEngineApi = new(new Random(random.Next()), time);
    private readonly Failover _toLists = new(new Random(random.Next()), time);
    private readonly Failover _toBrokers = new(new Random(random.Next()), time);
    private readonly SemaphoreSlim _refreshing = new(1);
    private volatile StreamsRecords _brokers = new();
    private (long At, IOException? Error)? _refresh;

    /// <summary>Opens a stream that carries the bytes of a task's connection.</summary>
    /// <exception cref="IOException">No server accepts it; the message says why.</exception>
    public async Task<Stream> ConnectAsync(Destination to, string taskId, CancellationToken ct)
    {
        if (to.Service != BuiltInService.Streams)
        {
            return await ConnectManagerAsync(_toCoordination, to.Service.Name, taskId, ct);
        }

        StreamsRecords known = _brokers;
        try
        {
            return await ConnectBrokerAsync(known, to.Broker, ct);
        }
        catch (IOException e)
        {
            if (await RefreshAsync(taskId, ct) is { } error)
            {
                string reasons = known.Records.Count == 0 ? error.Message : $"{e.Message}; {error.Message}";
                throw e is EarlierServerException || error.InnerException is EarlierServerException
                    ? new EarlierServerException(reasons)
                    : new IOException(reasons, e);
            }

            if (_brokers.Equals(known))
            {
                throw;
            }
        }

        return await ConnectBrokerAsync(_brokers, to.Broker, ct);
    }

    /// <summary>Opens a stream to a manager's read-only Engine API.</summary>
    /// <exception cref="IOException">No manager accepts it; the message says why.</exception>
    public Task<Stream> ConnectEngineApiAsync(CancellationToken ct) => ConnectManagerAsync(_toEngineApi, RelayProtocol.EngineApi, "", ct);

    // Disposes the stream unless its start succeeds.
    private static async Task<Stream> StartAsync(SocketSslStream stream, Func<Stream, Task> start)
    {
        try
        {
            await start(stream);

            // A broker stops reading from a producer while its disk is busy.
            SilentPeers.Tolerate(stream.Socket);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private Task<Stream> ConnectManagerAsync(Failover failover, string service, string taskId, CancellationToken ct)
    {
        return managers() is { Count: > 0 } addresses
            ? failover.ConnectAsync(addresses.Select(a => new Failover.Server($"manager {a}", token => RequestAsync(a, token))), ct)
            : throw new IOException("no manager is known yet");

        async Task<Stream> RequestAsync(string address, CancellationToken token) => await StartAsync(
            await dialer.Manager(address, token), stream => RelayProtocol.RequestAsync(stream, service, taskId, token));
    }

    private Task<Stream> ConnectBrokerAsync(StreamsRecords brokers, int? id, CancellationToken ct)
    {
        Failover.Server[] servers =
        [
            .. brokers.Records.Select(static r => r.Broker).Where(b => b?.Start is not null && (id is null || b.Id == id))
                .Select(b => new Failover.Server($"broker {b.Id}", token => DialAsync(b, token))),
        ];
        return servers.Length > 0
            ? _toBrokers.ConnectAsync(servers, ct)
            : throw new IOException(id is null ? "no broker is running" : $"broker {id} is not running");
    }

    private async Task<Stream> DialAsync(BrokerInfo broker, CancellationToken ct) => broker.Start.Level < StreamsLevel.Second
        ? throw new IOException($"it does not support skep.uses; upgrade node {broker.NodeId} to Skep 0.3 or later")
        : await StartAsync(
            await dialer.Broker(broker.NodeId, broker.Start.PeersAddress, ct), stream => Hello.SendAsync(stream, ct));

    // Returns why it failed, or null. Callers within one period share the result.
    private async Task<IOException?> RefreshAsync(string taskId, CancellationToken ct)
    {
        await _refreshing.WaitAsync(ct);
        try
        {
            if (_refresh is not { } last || time.GetElapsedTime(last.At) >= MinRefreshPeriod)
            {
                IOException? error = await FetchAsync(taskId, ct);
                _refresh = last = (time.GetTimestamp(), error);
            }

            return last.Error;
        }
        finally
        {
            _refreshing.Release();
        }
    }

    private async Task<IOException?> FetchAsync(string taskId, CancellationToken ct)
    {
        try
        {
            await using Stream manager = await ConnectManagerAsync(_toLists, BuiltInService.Streams.Name, taskId, ct);
            _brokers = StreamsRecords.Parser.ParseFrom(await RelayProtocol.ReadAsync(manager, MaxListBytes, ct));
            return null;
        }
        catch (Exception e) when (e is IOException or InvalidProtocolBufferException)
        {
            return new IOException($"cannot get the list of brokers: {e.Message}", e);
        }
    }
}
