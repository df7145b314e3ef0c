using System.Text;
using Skep.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>Java's client speaks the newest versions that a broker lists. The same requests are sent here by hand.</summary>
public sealed class Newest_versions_of_the_protocol(OneBroker broker) : IAsyncDisposable
{
    private const short UnsupportedVersion = 35, MemberIdRequired = 79, UnknownTopicId = 100;

    public ValueTask DisposeAsync() => new(broker.TellAsync());

    [Fact]
    public async Task A_topic_is_created_described_and_deleted_by_its_id()
    {
        using WireClient client = await ConnectAsync();
        CreatedTopic created = await CreateAsync(client, "described", partitions: 3);
        MetadataTopic known = (await client.AskAsync<MetadataResponse>(13, new MetadataRequest
        {
            Topics = [new MetadataTopicName { TopicId = created.TopicId }],
        })).Topics[0];
        Assert.Equal(("described", 3), (known.Name, known.Partitions.Length));

        DescribeTopicPartitionsResponse first = await DescribeAsync(client, null);
        Assert.Equal([0, 1], first.Topics[0].Partitions.Select(static p => p.Index));
        Assert.Equal(2, first.NextCursor!.PartitionIndex);
        DescribeTopicPartitionsResponse rest = await DescribeAsync(
            client, new DescribeCursor { TopicName = first.NextCursor.TopicName, PartitionIndex = first.NextCursor.PartitionIndex });
        Assert.Equal([2], rest.Topics[0].Partitions.Select(static p => p.Index));
        Assert.Null(rest.NextCursor);

        DeletedTopic deleted = (await client.AskAsync<DeleteTopicsResponse>(6, new DeleteTopicsRequest
        {
            Topics = [new DeleteTopic { TopicId = created.TopicId }],
        })).Responses[0];
        Assert.Equal(("described", 0), (deleted.Name, deleted.ErrorCode));
        MetadataResponse after = await client.AskAsync<MetadataResponse>(13, new MetadataRequest
        {
            Topics = [new MetadataTopicName { TopicId = created.TopicId }],
        });
        Assert.Equal(UnknownTopicId, after.Topics[0].ErrorCode);
    }

    [Fact]
    public async Task Records_are_written_found_and_read_by_the_topics_id()
    {
        // Within the retention time, or the broker would delete the records.
        long firstMs = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
        using WireClient client = await ConnectAsync();
        Guid topic = (await CreateAsync(client, "records", partitions: 1)).TopicId;
        var batch = new RecordBatchBuilder();
        for (int i = 0; i < 3; i++)
        {
            batch.Add(firstMs + i, null, Encoding.UTF8.GetBytes($"{i}"));
        }
        byte[] records = batch.Build();
        ProducedPartition produced = (await ProduceAsync(client, topic, records)).Responses[0].Partitions[0];
        Assert.Equal((0, 0L), (produced.ErrorCode, produced.BaseOffset));

        ListedPartition found = (await client.AskAsync<ListOffsetsResponse>(11, new ListOffsetsRequest
        {
            Topics = [new ListOffsetsTopic { Name = "records", Partitions = [new ListOffsetsPartition { Timestamp = firstMs + 1 }] }],
        })).Topics[0].Partitions[0];
        Assert.Equal((0, 1L), (found.ErrorCode, found.Offset));

        FetchedPartition fetched = (await FetchAsync(client, topic, found.Offset)).Responses[0].Partitions[0];
        Assert.Equal((0, 3L), (fetched.ErrorCode, fetched.HighWatermark));
        Assert.True(RecordBatch.TryRead(fetched.Records!.Value.Span, out RecordBatch read));
        Assert.True(read.IsIntact);
        Assert.Equal(records.AsSpan(RecordBatch.HeaderBytes), read.Payload);
    }

    [Fact]
    public async Task An_id_that_no_topic_has_is_named_as_the_reason()
    {
        using WireClient client = await ConnectAsync();
        var batch = new RecordBatchBuilder();
        batch.Add(0, null, null);
        Assert.Equal(UnknownTopicId, (await ProduceAsync(client, Guid.NewGuid(), batch.Build())).Responses[0].Partitions[0].ErrorCode);
        Assert.Equal(UnknownTopicId, (await FetchAsync(client, Guid.NewGuid(), 0)).Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task A_member_joins_a_group_gets_its_assignment_and_commits()
    {
        using WireClient client = await ConnectAsync();
        Guid topic = (await CreateAsync(client, "grouped", partitions: 1)).TopicId;
        Coordinator coordinator = (await client.AskAsync<FindCoordinatorResponse>(6, new FindCoordinatorRequest
        {
            CoordinatorKeys = ["readers"],
        })).Coordinators[0];
        Assert.Equal(("readers", await broker.AddressAsync()), (coordinator.Key, $"{coordinator.Host}:{coordinator.Port}"));

        JoinGroupResponse refused = await JoinAsync(client, "");
        Assert.Equal(MemberIdRequired, refused.ErrorCode);
        JoinGroupResponse joined = await JoinAsync(client, refused.MemberId);
        Assert.Equal((0, refused.MemberId, "range"), (joined.ErrorCode, joined.Leader, joined.ProtocolName));
        Assert.Equal("topics", Encoding.UTF8.GetString(Assert.Single(joined.Members).Metadata.Span));

        SyncGroupResponse synced = await client.AskAsync<SyncGroupResponse>(5, new SyncGroupRequest
        {
            GroupId = "readers",
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            ProtocolType = "consumer",
            ProtocolName = "range",
            Assignments = [new SyncAssignment { MemberId = joined.MemberId, Assignment = "all"u8.ToArray() }],
        });
        Assert.Equal((0, "all"), (synced.ErrorCode, Encoding.UTF8.GetString(synced.Assignment.Span)));

        CommittedPartition committed = (await client.AskAsync<OffsetCommitResponse>(10, new OffsetCommitRequest
        {
            GroupId = "readers",
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            Topics = [new CommitTopic { TopicId = topic, Partitions = [new CommitPartition { Offset = 7, Metadata = "mine" }] }],
        })).Topics[0].Partitions[0];
        Assert.Equal(0, committed.ErrorCode);
        OffsetGroupTopic kept = (await client.AskAsync<OffsetFetchResponse>(10, new OffsetFetchRequest
        {
            Groups = [new OffsetsGroup { GroupId = "readers", Topics = [new OffsetsGroupTopic { TopicId = topic, Partitions = [0] }] }],
        })).Groups[0].Topics[0];
        Assert.Equal((topic, 7L, "mine"), (kept.TopicId, kept.Partitions[0].Offset, kept.Partitions[0].Metadata));
    }

    [Fact]
    public async Task A_client_that_is_newer_than_the_broker_learns_what_it_may_request()
    {
        const short ApiVersions = 18, OfTheFuture = 99;
        using WireClient client = await ConnectAsync();
        byte[] answer = await client.AskAsync(ApiVersions, OfTheFuture, isFlexible: true, static _ => { });
        ApiVersionsResponse refused = ReadOldest(answer.AsMemory(sizeof(int)));
        Assert.Equal(UnsupportedVersion, refused.ErrorCode);
        ApiVersionRange range = Assert.Single(refused.ApiKeys);
        Assert.Equal(ApiVersions, range.ApiKey);

        ApiVersionsResponse listed = await client.AskAsync<ApiVersionsResponse>(range.MaxVersion, new ApiVersionsRequest
        {
            ClientSoftwareName = "apache-kafka-java",
            ClientSoftwareVersion = "4.4.0",
        });
        Assert.Equal((0, (short)13), (listed.ErrorCode, listed.ApiKeys.Single(static a => a.ApiKey == 0).MaxVersion));
    }

    private static ApiVersionsResponse ReadOldest(ReadOnlyMemory<byte> body)
    {
        var reader = new KafkaReader(body);
        return ApiVersionsResponse.Read(ref reader, 0);
    }

    private static async Task<CreatedTopic> CreateAsync(WireClient client, string name, int partitions)
    {
        CreatedTopic created = (await client.AskAsync<CreateTopicsResponse>(7, new CreateTopicsRequest
        {
            Topics = [new CreateTopic { Name = name, NumPartitions = partitions, ReplicationFactor = 1, Assignments = [], Configs = [] }],
        })).Topics[0];
        Assert.Equal((0, partitions), (created.ErrorCode, created.NumPartitions));
        return created;
    }

    private static Task<DescribeTopicPartitionsResponse> DescribeAsync(WireClient client, DescribeCursor? from) =>
        client.AskAsync<DescribeTopicPartitionsResponse>(0, new DescribeTopicPartitionsRequest
        {
            Topics = [new DescribeTopic { Name = "described" }],
            ResponsePartitionLimit = 2,
            Cursor = from,
        });

    private static Task<ProduceResponse> ProduceAsync(WireClient client, Guid topic, byte[] records) =>
        client.AskAsync<ProduceResponse>(13, new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 10_000,
            Topics = [new ProduceTopic { TopicId = topic, Partitions = [new ProducePartition { Records = records }] }],
        });

    private static Task<FetchResponse> FetchAsync(WireClient client, Guid topic, long offset) =>
        client.AskAsync<FetchResponse>(18, new FetchRequest
        {
            MaxWaitMs = 10_000,
            MinBytes = 1,
            MaxBytes = 1_000_000,
            Topics = [new FetchTopic { TopicId = topic, Partitions = [new FetchPartition { FetchOffset = offset, MaxBytes = 1_000_000 }] }],
        });

    private static Task<JoinGroupResponse> JoinAsync(WireClient client, string member) =>
        client.AskAsync<JoinGroupResponse>(9, new JoinGroupRequest
        {
            GroupId = "readers",
            SessionTimeoutMs = 10_000,
            RebalanceTimeoutMs = 10_000,
            MemberId = member,
            ProtocolType = "consumer",
            Protocols = [new JoinProtocol { Name = "range", Metadata = "topics"u8.ToArray() }],
        });

    private async Task<WireClient> ConnectAsync() => await WireClient.ConnectAsync(await broker.AddressAsync());
}
