using System.Text.Json;
using Skep.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>Requests as Java's client and Kafka's tools send them.</summary>
public sealed class What_Kafkas_tools_rely_on(OneBroker broker) : IAsyncDisposable
{
    public ValueTask DisposeAsync() => new(broker.TellAsync());

    [Fact]
    public async Task A_topic_is_found_by_its_id_with_an_empty_name()
    {
        using WireClient client = await WireClient.ConnectAsync(await broker.AddressAsync());
        Guid id = (await NameAsync(client, "by-id")).TopicId;

        MetadataResponse found = await client.AskAsync<MetadataResponse>(12, new MetadataRequest
        {
            Topics = [new MetadataTopicName { TopicId = id, Name = "" }, new MetadataTopicName { TopicId = Guid.NewGuid(), Name = "" }],
        });

        Assert.Equal([("by-id", (short)0), (null, KafkaError.UnknownTopicId)], found.Topics.Select(static t => (t.Name, t.ErrorCode)));
    }

    [Fact]
    public async Task Naming_an_internal_topic_of_Kafka_does_not_create_it()
    {
        using WireClient client = await WireClient.ConnectAsync(await broker.AddressAsync());

        Assert.Equal(KafkaError.InvalidTopic, (await NameAsync(client, "__consumer_offsets")).ErrorCode);
    }

    [Fact]
    public async Task Share_groups_are_refused_with_an_error_whose_message_Java_shows()
    {
        using WireClient client = await WireClient.ConnectAsync(await broker.AddressAsync());

        Coordinator refused = (await client.AskAsync<FindCoordinatorResponse>(
            4, new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = ["one"] })).Coordinators[0];

        Assert.Equal(KafkaError.ClusterAuthorizationFailed, refused.ErrorCode);
        Assert.Contains("Skep has no share groups", refused.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_running_group_releases_the_offsets_of_topics_that_it_does_not_read()
    {
        const string Group = "running";
        string[] topics = ["read", "unread"];
        using WireClient client = await WireClient.ConnectAsync(await broker.AddressAsync());
        await NameAsync(client, topics[0]);
        await NameAsync(client, topics[1]);
        await client.AskAsync<OffsetCommitResponse>(8, new OffsetCommitRequest
        {
            GroupId = Group,
            GenerationId = -1,
            Topics = [.. topics.Select(static t => new CommitTopic { Name = t, Partitions = [new CommitPartition { Offset = 7 }] })],
        });
        byte[] subscription = [0, 0, 0, 0, 0, 1, 0, 4, .. "read"u8, 0, 0, 0, 0];
        await client.AskAsync<JoinGroupResponse>(3, new JoinGroupRequest
        {
            GroupId = Group,
            SessionTimeoutMs = 600_000,
            ProtocolType = "consumer",
            Protocols = [new JoinProtocol { Name = "range", Metadata = subscription }],
        });

        OffsetDeleteResponse deleted = await client.AskAsync<OffsetDeleteResponse>(0, new OffsetDeleteRequest
        {
            GroupId = Group,
            Topics = [.. topics.Select(static t => new OffsetDeleteTopic { Name = t, Partitions = [new OffsetDeletePartition()] })],
        });

        Assert.Equal([KafkaError.GroupSubscribedToTopic, 0], deleted.Topics.Select(static t => t.Partitions[0].ErrorCode));
        OffsetFetchResponse left = await client.AskAsync<OffsetFetchResponse>(7, new OffsetFetchRequest { GroupId = Group, Topics = null });
        Assert.Equal("read", Assert.Single(left.Topics).Name);
    }

    [Fact]
    public async Task Cluster_defaults_take_effect_and_a_broker_serves_new_producers_without_managers()
    {
        await using SkepCluster cluster = await SkepCluster.StartAsync(workers: 0);
        string[] flags = Brokers.Flags();
        cluster.Join("broker", await cluster.WorkerTokenAsync(), flags);
        Task<Said> DefaultsAsync(params string[] words) => cluster.CtlAsync(["streams", "defaults", .. words, "--server", flags[1]]);
        await Wait.Until(
            "defaults can be set",
            async () => (await DefaultsAsync("num.partitions=3", "message.max.bytes=10")).Exit == 0,
            cluster.LogsAsync);
        using WireClient client = await WireClient.ConnectAsync(flags[1]);

        Assert.Equal(3, (await NameAsync(client, "first")).Partitions.Length);
        Assert.Equal(KafkaError.MessageTooLarge, await ProduceAsync(client, "first"));

        string changed = (await DefaultsAsync("auto.create.topics.enable=false", "--reset", "message.max.bytes", "--format", "json")).Ok;

        Assert.Equal(
            ["auto.create.topics.enable false False", "message.max.bytes 1048588 True"],
            JsonElement.Parse(changed).EnumerateArray().Select(
                static s => $"{s.GetProperty("name")} {s.GetProperty("value")} {s.GetProperty("is_default")}"));
        Assert.Equal(0, await ProduceAsync(client, "first"));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, (await NameAsync(client, "second")).ErrorCode);

        await cluster.Manager.KillAsync();

        Assert.Equal(0, (await client.AskAsync<InitProducerIdResponse>(2, new InitProducerIdRequest())).ErrorCode);
    }

    [Fact]
    public async Task The_broker_that_a_client_connects_to_tells_its_advertised_host_and_port()
    {
        string[] flags = Brokers.Flags();
        int forwarded = Ports.Free();
        await using SkepCluster cluster = await SkepCluster.StartAsync(
            workers: 0, flags: [.. flags, "--streams-advertise", $"localhost:{forwarded}"]);
        await WireClient.UntilServedAsync(flags[1]);
        using WireClient client = await WireClient.ConnectAsync(flags[1]);

        MetadataBroker told = Assert.Single((await client.AskAsync<MetadataResponse>(12, new MetadataRequest { Topics = [] })).Brokers);
        FindCoordinatorResponse coordinator = await client.AskAsync<FindCoordinatorResponse>(2, new FindCoordinatorRequest { Key = "g" });

        Assert.Equal(("localhost", forwarded), (told.Host, told.Port));
        Assert.Equal(("localhost", forwarded), (coordinator.Host, coordinator.Port));
    }

    private static async Task<MetadataTopic> NameAsync(WireClient client, string topic) => (await client.AskAsync<MetadataResponse>(
        12, new MetadataRequest { Topics = [new MetadataTopicName { Name = topic }], AllowAutoTopicCreation = true })).Topics[0];

    private static async Task<short> ProduceAsync(WireClient client, string topic)
    {
        var batch = new RecordBatchBuilder();
        batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, null);
        return (await client.AskAsync<ProduceResponse>(11, new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 10_000,
            Topics = [new ProduceTopic { Name = topic, Partitions = [new ProducePartition { Records = batch.Build() }] }],
        })).Responses[0].Partitions[0].ErrorCode;
    }
}
