using Skep.Kafka;
using Skep.Streams.Mirrors.Source;

namespace Skep.Streams.Tests.Cluster.Mirrors;

/// <summary>A Kafka cluster of three brokers, with one consumer group. Its messages pass through the wire format.</summary>
internal sealed class SimulatedSource(Scheduler scheduler)
{
    public const string Group = "billing";
    private const int Coordinator = 2;

    private int _created;

    public Dictionary<string, (Guid Id, List<SourceLog> Logs)> Topics { get; } = [];

    public Dictionary<string, string> Settings { get; } = new() { ["retention.ms"] = "-1", ["flush.messages"] = $"{long.MaxValue}" };

    public Dictionary<(string Topic, int Index), long> Offsets { get; } = [];

    public bool GroupHasMembers { get; set; }

    public bool IsDown { get; set; }

    /// <summary>How many requests a connection takes before the broker closes it, as when a SASL session expires.</summary>
    public int RequestsPerConnection { get; set; } = int.MaxValue;

    public short CoordinatorError { get; set; }

    /// <summary>Whether fetch responses are held back.</summary>
    public bool HoldsFetches { get; set; }

    public List<SourceLog> Create(string topic, int partitions = 1) =>
        (Topics[topic] = (new Guid(++_created, 7, 7, new byte[8]), [.. Enumerable.Range(0, partitions).Select(_ => new SourceLog())])).Logs;

    public SourceDialer DialerOf(SimulatedProcess client) =>
        (_, broker, _) => Task.FromResult<ISourceConnection>(new Connection(this, broker.Port - 9092, client.Time, scheduler));

    private IKafkaStructure Respond(int broker, IKafkaStructure request) => request switch
    {
        ApiVersionsRequest => new ApiVersionsResponse
        {
            ApiKeys = [.. Enumerable.Range(0, 33).Select(static key => new ApiVersionRange { ApiKey = (short)key, MaxVersion = 13 })],
        },
        MetadataRequest r => Describe(r),
        FetchRequest r => Fetch(broker, r),
        ListOffsetsRequest r => List(broker, r),
        OffsetForLeaderEpochRequest r => FindEpochEnds(broker, r),
        DescribeConfigsRequest r => new DescribeConfigsResponse
        {
            Results = [.. r.Resources.Select(t => new DescribedResource
            {
                ResourceName = t.ResourceName,
                Configs = [.. Settings.Select(static s => new DescribedConfig { Name = s.Key, Value = s.Value })],
            })],
        },
        ListGroupsRequest => new ListGroupsResponse
        {
            Groups = broker == Coordinator ? [new ListedGroup { GroupId = Group, State = GroupHasMembers ? "Stable" : "Empty" }] : [],
        },
        OffsetFetchRequest when broker == Coordinator => new OffsetFetchResponse
        {
            Groups = [new OffsetGroup
            {
                GroupId = Group,
                ErrorCode = CoordinatorError,
                Topics = [.. Offsets.Select(static o => new OffsetGroupTopic
                {
                    Name = o.Key.Topic,
                    Partitions = [new OffsetGroupPartition { Index = o.Key.Index, Offset = o.Value, LeaderEpoch = 100 }],
                })],
            }],
        },
        _ => throw new NotSupportedException($"broker {broker} got {request}"),
    };

    private MetadataResponse Describe(MetadataRequest request) => new()
    {
        ClusterId = "source",
        Brokers = [.. Enumerable.Range(0, 3).Select(static id => new MetadataBroker { NodeId = id, Host = "kafka", Port = 9092 + id })],
        Topics = [.. Topics.Where(t => request.Topics?.Any(r => r.Name == t.Key) ?? true).Select(static t => new MetadataTopic
        {
            Name = t.Key,
            TopicId = t.Value.Id,
            Partitions = [.. t.Value.Logs.Select(
                static (log, i) => new MetadataPartition { Index = i, LeaderId = log.Leader, LeaderEpoch = log.Epoch })],
        })],
    };

    private FetchResponse Fetch(int broker, FetchRequest request) => new()
    {
        Responses = [.. request.Topics.Select(t => new FetchedTopic
        {
            TopicId = t.TopicId,
            Partitions = [.. t.Partitions.Select(p => Topics.Values.FirstOrDefault(k => k.Id == t.TopicId).Logs is { } logs
                ? logs[p.Index].Fetch(broker, p, request.IsolationLevel == 1, scheduler.Random)
                : new FetchedPartition { Index = p.Index, ErrorCode = KafkaError.UnknownTopicId })],
        })],
    };

    private ListOffsetsResponse List(int broker, ListOffsetsRequest request) => new()
    {
        Topics = [.. request.Topics.Where(t => Topics.ContainsKey(t.Name)).Select(t => new ListedTopic
        {
            Name = t.Name,
            Partitions = [.. t.Partitions.Select(p => (Request: p, Log: Topics[t.Name].Logs[p.Index])).Select(p => new ListedPartition
            {
                Index = p.Request.Index,
                ErrorCode = p.Log.Refusal(broker, p.Request.CurrentLeaderEpoch),
                Offset = p.Request.Timestamp == -2 ? p.Log.Start : request.IsolationLevel == 1 ? p.Log.Stable : p.Log.End,
            })],
        })],
    };

    private OffsetForLeaderEpochResponse FindEpochEnds(int broker, OffsetForLeaderEpochRequest request) => new()
    {
        Topics = [.. request.Topics.Select(t => new EpochEndTopic
        {
            Name = t.Name,
            Partitions = [.. t.Partitions.Select(p => new EpochEndPartition
            {
                Index = p.Index,
                ErrorCode = Topics[t.Name].Logs[p.Index].Refusal(broker, p.CurrentLeaderEpoch),
                LeaderEpoch = p.LeaderEpoch,
                EndOffset = Topics[t.Name].Logs[p.Index].EndOf(p.LeaderEpoch),
            })],
        })],
    };

    private sealed class Connection(SimulatedSource source, int broker, TimeProvider time, Scheduler scheduler) : ISourceConnection
    {
        private int _requests;

        public async Task<TResponse> SendAsync<TResponse>(IKafkaStructure request, short version, CancellationToken ct)
            where TResponse : IKafkaMessage<TResponse>
        {
            if (++_requests > source.RequestsPerConnection)
            {
                throw new IOException("the broker has closed the connection");
            }

            do
            {
                await Task.Delay(scheduler.Between(1, request is FetchRequest ? 100 : 5), time, ct);
            }
            while (request is FetchRequest && source.HoldsFetches);

            var writer = new KafkaWriter();
            (source.IsDown ? throw new IOException("connection refused") : source.Respond(broker, request)).Write(writer, version);
            await Task.Delay(scheduler.Between(1, 20), time, ct);
            var reader = new KafkaReader(writer.Written);
            return TResponse.Read(ref reader, version);
        }

        public void Dispose()
        {
        }
    }
}
