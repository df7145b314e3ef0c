using System.Net;
using System.Net.Sockets;

namespace Skep.Kafka.Client;

/// <summary>
/// A client for Skep's and Kafka's brokers. It connects on demand, reconnects after a failure, and sends one request at a time: it is not
/// thread-safe.
/// </summary>
/// <param name="configure">Called before the first connection, since discovering the servers may need a request itself.</param>
public sealed class KafkaClient(Func<CancellationToken, Task<KafkaClientOptions>> configure, TimeProvider time) : IDisposable
{
    private const short MetadataVersion = 12;
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<int, BrokerConnection> _brokers = [];
    private KafkaClientOptions? _options;
    private BrokerConnection? _bootstrap;

    // When the wait for leaders started. All topics share one timeout.
    private long? _waitingSince;

    // The brokers in the last metadata response: the fallback if the bootstrap servers are unreachable.
    private DnsEndPoint[] _known = [];

    public TimeProvider Time => time;

    /// <summary>A short timeout for each request. With it, a server that accepts connections but does not respond is skipped.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Lists offsets up to the high watermark.</summary>
    public OffsetLookup Offsets => field ??= new OffsetLookup(this, isolationLevel: 0);

    /// <summary>Lists offsets up to the first open transaction, which is as far as <see cref="RecordFetch"/> reads.</summary>
    public OffsetLookup StableOffsets => field ??= new OffsetLookup(this, CommittedBatches.IsolationLevel);

    /// <summary>Whether there is time left for <see cref="WaitForLeadersAsync"/>.</summary>
    public bool MayWait => _waitingSince is not { } since || time.GetElapsedTime(since) < LeaderTimeout;

    /// <summary>Sends a request to any broker.</summary>
    /// <exception cref="KafkaException">No broker is reachable.</exception>
    public async Task<TResponse> SendAsync<TResponse>(IKafkaStructure request, short version, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        bool mayRepeat = _bootstrap is not null && request is MetadataRequest or ApiVersionsRequest or DescribeTopicPartitionsRequest;
        try
        {
            return await SendOnceAsync<TResponse>(request, version, ct);
        }
        catch (IOException) when (mayRepeat)
        {
            // A broker that is cut off from the others closes the connection after it has sent metadata.
            return await SendOnceAsync<TResponse>(request, version, ct);
        }
    }

    /// <summary>Sends a request to a specific broker.</summary>
    public async Task<TResponse> SendAsync<TResponse>(int broker, IKafkaStructure request, short version, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        BrokerConnection connection = await ConnectionToAsync(broker, ct);
        try
        {
            return await connection.SendAsync<TResponse>(request, version, ct);
        }
        catch (IOException)
        {
            _brokers.Remove(broker);
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Finds a consumer group's coordinator: any broker in Skep, a specific one in Kafka.</summary>
    /// <exception cref="IOException">The coordinator is not available.</exception>
    public Task<int> CoordinatorAsync(string group, CancellationToken ct) => FindCoordinatorAsync(group, keyType: 0, ct);

    internal Task<int> TransactionCoordinatorAsync(string id, CancellationToken ct) => FindCoordinatorAsync(id, keyType: 1, ct);

    /// <param name="topics">The topics to describe; null for all.</param>
    public async Task<MetadataResponse> MetadataAsync(string[]? topics, CancellationToken ct)
    {
        MetadataResponse response = await SendAsync<MetadataResponse>(
            new MetadataRequest { Topics = topics?.Select(static t => new MetadataTopicName { Name = t }).ToArray() }, MetadataVersion, ct);
        _known =
        [
            .. response.Brokers.Where(static b => b is { Host.Length: > 0, Port: >= 0 and <= IPEndPoint.MaxPort })
                .Select(static b => new DnsEndPoint(b.Host, b.Port)),
        ];
        return response;
    }

    /// <exception cref="KafkaException">The topic does not exist, or the user may not describe it.</exception>
    public async Task<MetadataTopic> TopicAsync(string name, CancellationToken ct)
    {
        MetadataTopic topic = (await MetadataAsync([name], ct)).Topics[0];
        return topic.ErrorCode switch
        {
            0 => topic,
            KafkaError.TopicAuthorizationFailed => throw new KafkaException($"{name}: {KafkaErrors.Text(topic.ErrorCode)}"),
            _ => throw new KafkaException($"there is no topic '{name}': create it with swarmctl streams create {name}"),
        };
    }

    /// <summary>Backs off briefly, and returns the same partitions with their current leaders.</summary>
    /// <exception cref="KafkaException">The topic was deleted, or no broker is reachable.</exception>
    public async Task<MetadataTopic> WaitForLeadersAsync(MetadataTopic topic, CancellationToken ct)
    {
        _waitingSince ??= time.GetTimestamp();
        await Task.Delay(TimeSpan.FromMilliseconds(100), time, ct);
        try
        {
            MetadataTopic latest = await TopicAsync(topic.Name!, ct);
            HashSet<int> wanted = [.. topic.Partitions.Select(static p => p.Index)];
            return latest.TopicId == topic.TopicId
                ? OffsetLookup.Only(latest, wanted.Contains)
                : throw new KafkaException($"{topic.Name} was deleted and recreated in the meantime: run the command again");
        }
        catch (IOException)
        {
            // The broker that served metadata is gone too. The next call connects to another.
            return topic;
        }
    }

    /// <summary>Resets the wait after a success, so that the next leader change gets the full timeout.</summary>
    public void EndWait() => _waitingSince = null;

    public void Dispose()
    {
        _bootstrap?.Dispose();
        foreach (BrokerConnection broker in _brokers.Values)
        {
            broker.Dispose();
        }
    }

    /// <summary>Connects to a broker unless there is a connection, and checks that it responds.</summary>
    /// <exception cref="IOException">It does not. A frozen broker, or a relay to a lost one, still accepts connections.</exception>
    internal async Task ProbeAsync(int broker, CancellationToken ct)
    {
        if (_brokers.ContainsKey(broker))
        {
            return;
        }
        BrokerConnection connection = await ConnectionToAsync(broker, ct);
        TimeSpan usual = connection.Timeout;
        connection.Timeout = RequestTimeout ?? ProbeTimeout;
        await SendAsync<MetadataResponse>(broker, new MetadataRequest { Topics = [] }, MetadataVersion, ct);
        connection.Timeout = usual;
    }

    private async Task<BrokerConnection> ConnectionToAsync(int broker, CancellationToken ct)
    {
        if (!_brokers.TryGetValue(broker, out BrokerConnection? connection))
        {
            MetadataResponse metadata = await MetadataAsync([], ct);
            MetadataBroker address = metadata.Brokers.FirstOrDefault(b => b.NodeId == broker)
                ?? throw new IOException($"broker {broker} is unreachable");
            connection = await ConnectAsync(address, ct);
            connection.Timeout = RequestTimeout ?? connection.Timeout;
            _brokers[broker] = connection;
        }
        return connection;
    }

    private async Task<TResponse> SendOnceAsync<TResponse>(IKafkaStructure request, short version, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        _bootstrap ??= await BootstrapAsync(ct);
        try
        {
            return await _bootstrap.SendAsync<TResponse>(request, version, ct);
        }
        catch (IOException)
        {
            _bootstrap.Dispose();
            _bootstrap = null;
            throw;
        }
    }

    private async Task<BrokerConnection> ConnectAsync(MetadataBroker broker, CancellationToken ct)
    {
        try
        {
            return await BrokerConnection.ConnectAsync(broker.Host, broker.Port, _options!, ct);
        }
        catch (IOException e) when (e.InnerException is SocketException)
        {
            throw new IOException($"cannot connect to broker {broker.NodeId} at {broker.Host}:{broker.Port}: {e.Message}", e);
        }
    }

    private async Task<int> FindCoordinatorAsync(string key, sbyte keyType, CancellationToken ct)
    {
        FindCoordinatorResponse found =
            await SendAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = key, KeyType = keyType }, version: 2, ct);
        if (found.ErrorCode == KafkaError.CoordinatorNotAvailable)
        {
            throw new IOException($"{key}: {KafkaErrors.Text(found.ErrorCode)}");
        }
        KafkaErrors.ThrowIfError(found.ErrorCode, found.ErrorMessage, key);
        return found.NodeId;
    }

    private async Task<BrokerConnection> BootstrapAsync(CancellationToken ct)
    {
        _options ??= await configure(ct);
        string? firstFailure = null;
        foreach (DnsEndPoint server in _options.Servers.Union(_known))
        {
            BrokerConnection? connection = null;
            try
            {
                connection = await BrokerConnection.ConnectAsync(server.Host, server.Port, _options, ct);
                TimeSpan usual = RequestTimeout ?? connection.Timeout;
                if (RequestTimeout is not null || _options.Servers.Count > 1)
                {
                    // A broker that is frozen, starting or has a failed disk accepts connections but serves no requests.
                    connection.Timeout = RequestTimeout ?? ProbeTimeout;
                    await connection.SendAsync<MetadataResponse>(new MetadataRequest { Topics = [] }, MetadataVersion, ct);
                }
                connection.Timeout = usual;
                return connection;
            }
            catch (IOException e)
            {
                connection?.Dispose();
                firstFailure ??= e.Message;
            }
        }
        throw new KafkaException(_options.DescribeUnreachable(firstFailure ?? "no server is specified"));
    }
}
