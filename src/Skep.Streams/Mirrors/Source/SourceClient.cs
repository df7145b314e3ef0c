using System.Net;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.V1;

namespace Skep.Streams.Mirrors.Source;

/// <summary>
/// Sends requests to a mirror's source, one at a time. It connects on demand. Every failure of the source is an
/// <see cref="IOException"/>.
/// </summary>
internal sealed class SourceClient(MirrorSource source, SourceDialer dial, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // Long enough for a full response on a link of 5 Mbit/s.
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(30);

    // Kafka 3.1 is the first that fetches by topic id, which keeps a recreated topic's records out of the copy.
    private static readonly Dictionary<KafkaApi, short> Versions = new()
    {
        [FetchResponse.Api] = 13,
        [MetadataResponse.Api] = 12,
        [ListOffsetsResponse.Api] = 6,
        [OffsetForLeaderEpochResponse.Api] = 4,
        [DescribeConfigsResponse.Api] = 4,
        [ListGroupsResponse.Api] = 4,
        [OffsetFetchResponse.Api] = 8,
    };

    private readonly Dictionary<DnsEndPoint, ISourceConnection> _connections = [];
    private DnsEndPoint[] _known = [];

    /// <summary>The broker that sent the last metadata.</summary>
    public DnsEndPoint? Contact { get; private set; }

    /// <summary>Describes an error of the source, without advice that applies only to this cluster.</summary>
    public static string Describe(short error) => error switch
    {
        KafkaError.TopicAuthorizationFailed => "the mirror's user needs Read and DescribeConfigs on the topic",
        KafkaError.GroupAuthorizationFailed => "the mirror's user needs Describe on the group",
        KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator => "the group coordinator is not available",
        KafkaError.FencedLeaderEpoch or KafkaError.UnknownLeaderEpoch => "the partition's leader is changing",
        KafkaError.UnknownTopicId => "the topic was deleted",
        _ => KafkaErrors.Text(error),
    };

    public static Dictionary<int, DnsEndPoint> BrokersOf(MetadataResponse metadata) => metadata.Brokers
        .Where(static b => b is { Host.Length: > 0, Port: > 0 and <= IPEndPoint.MaxPort })
        .DistinctBy(static b => b.NodeId)
        .ToDictionary(static b => b.NodeId, static b => new DnsEndPoint(b.Host, b.Port));

    /// <summary>Requests metadata from the first broker that responds.</summary>
    /// <param name="topics">null for all.</param>
    public async Task<MetadataResponse> MetadataAsync(IEnumerable<string>? topics, CancellationToken ct)
    {
        var request = new MetadataRequest { Topics = topics?.Select(static t => new MetadataTopicName { Name = t }).ToArray() };
        IOException? firstFailure = null;

        // The brokers take turns, because one that is cut off from its controller serves stale metadata indefinitely.
        foreach (DnsEndPoint broker in _known.SkipWhile(b => !b.Equals(Contact)).Skip(1).Union(_known)
            .Union(source.Servers.Select(SourceConnection.ParseServer).OfType<DnsEndPoint>()))
        {
            try
            {
                MetadataResponse response = await SendAsync<MetadataResponse>(broker, request, ct);
                (Contact, _known) = (broker, [.. BrokersOf(response).OrderBy(static b => b.Key).Select(static b => b.Value)]);
                Array.ForEach([.. _connections.Keys.Except([broker, .. _known])], Close);
                return response;
            }
            catch (IOException e)
            {
                firstFailure ??= e;
            }
        }

        throw firstFailure!;
    }

    public async Task<TResponse> SendAsync<TResponse>(DnsEndPoint broker, IKafkaStructure request, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        bool wasConnected = _connections.ContainsKey(broker);
        try
        {
            return await SendOnceAsync<TResponse>(broker, request, ct);
        }
        catch (IOException e) when (wasConnected && e.InnerException is IOException)
        {
            // Kafka closes a connection that is idle, or whose SASL session has expired. All requests only read, so they can be repeated.
            return await SendOnceAsync<TResponse>(broker, request, ct);
        }
    }

    public void Dispose() => Array.ForEach([.. _connections.Keys], Close);

    private async Task<TResponse> SendOnceAsync<TResponse>(DnsEndPoint broker, IKafkaStructure request, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        TimeSpan limit = request is FetchRequest ? FetchTimeout : Timeout;
        using var timeout = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            if (!_connections.TryGetValue(broker, out ISourceConnection? connection))
            {
                _connections[broker] = connection = await dial(source, broker, either.Token);
                RequireVersions(await connection.SendAsync<ApiVersionsResponse>(new ApiVersionsRequest(), version: 0, either.Token));
            }

            return await connection.SendAsync<TResponse>(request, Versions[TResponse.Api], either.Token);
        }
        catch (Exception e) when (e is IOException or KafkaException or KafkaFormatException or OperationCanceledException)
        {
            Close(broker);
            ct.ThrowIfCancellationRequested();
            string reason = e is OperationCanceledException ? $"no response within {limit.TotalSeconds:0} seconds" : e.Message;
            throw new IOException($"{broker.Host}:{broker.Port}: {reason.TrimEnd('.')}", e);
        }
    }

    private static void RequireVersions(ApiVersionsResponse offered)
    {
        foreach ((KafkaApi api, short version) in Versions)
        {
            if (!offered.ApiKeys.Any(a => a.ApiKey == api.Key && a.MinVersion <= version && version <= a.MaxVersion))
            {
                throw new IOException($"the broker does not support {api.Name} version {version}: expected Kafka 3.1 or later, or Skep");
            }
        }
    }

    private void Close(DnsEndPoint broker)
    {
        _connections.Remove(broker, out ISourceConnection? connection);
        connection?.Dispose();
    }
}
