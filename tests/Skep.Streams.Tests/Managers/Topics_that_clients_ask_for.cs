using Microsoft.Extensions.Time.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Groups;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Metadata;
using Skep.V1;
using NewTopic = Skep.Kafka.CreateTopic;

namespace Skep.Streams.Tests.Managers;

/// <summary>Kafka's calls that make and change topics.</summary>
public sealed class Topics_that_clients_ask_for
{
    private const sbyte TopicResource = 2, BrokerResource = 4, Set = 0, Reset = 1, Append = 2, Subtract = 3;

    private readonly ManagersAtWork _managers = new();
    private readonly TopicCalls _calls;

    public Topics_that_clients_ask_for()
    {
        _managers.StartBrokers(4);
        var groups = new GroupCoordinator(new GroupTable(), () => _managers.State, new FakeTimeProvider());
        _calls = new TopicCalls(() => _managers.State, (command, _) => Task.FromResult(_managers.Do(command)), groups,
            new AccessGuard(() => _managers.State.Access, TimeProvider.System, NullLogger.Instance));
    }

    [Fact]
    public async Task Have_one_partition_and_three_replicas_if_nothing_else_is_wanted()
    {
        CreatedTopic created = await Create(new NewTopic { Name = "a", NumPartitions = -1, ReplicationFactor = -1 });

        Assert.Equal((0, 1, 3), (created.ErrorCode, created.NumPartitions, created.ReplicationFactor));
        Assert.Equal(created.TopicId, _managers.State.Find("a")!.Id);
        Assert.Equal(3, Assert.Single(_managers.State.Find("a")!.Partitions).Replicas.Length);
    }

    [Theory]
    [InlineData(0, 1, KafkaError.InvalidPartitions)]
    [InlineData(10_001, 1, KafkaError.InvalidPartitions)]
    [InlineData(1, 0, KafkaError.InvalidReplicationFactor)]
    [InlineData(1, 5, KafkaError.InvalidReplicationFactor)]
    public async Task Are_refused_with_impossible_numbers(int partitions, short replicas, short error)
    {
        CreatedTopic created = await Create(new NewTopic { Name = "a", NumPartitions = partitions, ReplicationFactor = replicas });

        Assert.Equal(error, created.ErrorCode);
        Assert.Empty(_managers.State.Topics);
    }

    [Fact]
    public async Task Are_checked_without_being_made_if_the_client_wants_only_that()
    {
        var request = new CreateTopicsRequest { Topics = [Sized("a", 2), Sized("b/c", 1)], ValidateOnly = true };
        CreateTopicsResponse answer = await RequestFetch<CreateTopicsRequest, CreateTopicsResponse>(19, 7, request);

        Assert.Equal([(short)0, KafkaError.InvalidTopic], answer.Topics.Select(static t => t.ErrorCode));
        Assert.Empty(_managers.State.Topics);
    }

    [Fact]
    public async Task Are_refused_if_a_request_names_them_twice()
    {
        var request = new CreateTopicsRequest { Topics = [Sized("a", 1), Sized("a", 2), Sized("b", 1)] };
        CreateTopicsResponse answer = await RequestFetch<CreateTopicsRequest, CreateTopicsResponse>(19, 7, request);

        Assert.Equal([("a", KafkaError.InvalidRequest), ("b", (short)0)], answer.Topics.Select(static t => (t.Name, t.ErrorCode)));
    }

    [Theory]
    [InlineData("__consumer_offsets")]
    [InlineData("__transaction_state")]
    public async Task Cannot_have_the_names_of_Kafkas_internal_topics(string name) =>
        Assert.Equal(KafkaError.InvalidTopic, (await Create(Sized(name, 1))).ErrorCode);

    [Fact]
    public async Task Are_where_the_client_wants_them()
    {
        CreatedTopic created = await Create(Assigned("a", [4, 1], [2, 3]));

        Assert.Equal((0, 2, 2), (created.ErrorCode, created.NumPartitions, created.ReplicationFactor));
        Assert.Equal([4, 1], _managers.State.Find("a")!.Partitions[0].Replicas);
    }

    [Fact]
    public async Task Cannot_be_twice_on_a_broker_or_on_one_that_is_not_there()
    {
        Assert.Equal(KafkaError.InvalidReplicaAssignment, (await Create(Assigned("a", [1, 1]))).ErrorCode);
        Assert.Equal(KafkaError.InvalidReplicaAssignment, (await Create(Assigned("a", [1, 9]))).ErrorCode);
        Assert.Equal(KafkaError.InvalidReplicaAssignment, (await Create(Assigned("a", [1, 2], [3]))).ErrorCode);
        await Create(Assigned("a", [1, 2]));

        Assert.Equal(KafkaError.InvalidReplicaAssignment, (await Grow("a", 2, [1, 1])).ErrorCode);
        Assert.Equal(KafkaError.InvalidReplicaAssignment, (await Grow("a", 2, [1, 9])).ErrorCode);
        Assert.Equal(KafkaError.InvalidReplicaAssignment, (await Grow("a", 2, [1])).ErrorCode);
        Assert.Equal(KafkaError.InvalidReplicaAssignment, (await Grow("a", 3, [3, 4])).ErrorCode);
        Assert.Equal(0, (await Grow("a", 2, [3, 4])).ErrorCode);
    }

    [Fact]
    public async Task Grow_and_do_not_shrink()
    {
        await Create(Sized("a", 2));

        Assert.Equal(0, (await Grow("a", 5)).ErrorCode);
        Assert.Equal(KafkaError.InvalidPartitions, (await Grow("a", 5)).ErrorCode);
        Assert.Equal(KafkaError.InvalidPartitions, (await Grow("a", 1)).ErrorCode);
        Assert.Equal(KafkaError.UnknownTopicOrPartition, (await Grow("b", 2)).ErrorCode);
        Assert.Equal(5, _managers.State.Find("a")!.Partitions.Length);
    }

    [Fact]
    public async Task Take_the_last_of_several_values_for_a_setting()
    {
        NewTopic topic = Sized("a", 1);
        topic.Configs = [Setting("retention.ms", "1000"), Setting("retention.ms", "2000")];

        CreatedTopic created = await Create(topic);

        Assert.Equal("2000", created.Configs!.Single(static c => c.Name == "retention.ms").Value);
        Assert.Equal("2000", Given("retention.ms"));
        Assert.Equal(0, await Alter(("retention.ms", "3000"), ("retention.ms", "4000")));
        Assert.Equal("4000", Given("retention.ms"));
    }

    [Fact]
    public async Task Are_refused_with_unknown_settings()
    {
        NewTopic topic = Sized("a", 1);
        topic.Configs = [Setting("retention", "1000")];

        Assert.Equal(KafkaError.InvalidConfig, (await Create(topic)).ErrorCode);
    }

    [Fact]
    public async Task Have_only_the_settings_that_the_older_call_names()
    {
        await Create(Sized("a", 1));
        await Alter(("retention.ms", "1000"), ("segment.ms", "1000"));
        await Alter(("retention.ms", "2000"));

        Assert.Equal(["retention.ms"], _managers.State.Find("a")!.Settings.Given.Keys);
    }

    [Fact]
    public async Task Have_settings_that_the_newer_call_changes_one_by_one()
    {
        const string Replicas = "leader.replication.throttled.replicas";
        await Create(Sized("a", 1));
        await AlterOne("retention.ms", Set, "1000");
        await AlterOne(Replicas, Append, "0:1,0:2");
        await AlterOne(Replicas, Append, "0:3");
        await AlterOne(Replicas, Subtract, "0:1");
        Assert.Equal(("1000", "0:2,0:3"), (Given("retention.ms"), Given(Replicas)));

        await AlterOne("retention.ms", Reset, null);

        Assert.Null(Given("retention.ms"));
        Assert.Equal(KafkaError.InvalidConfig, await AlterOne("cleanup.policy", Append, "archive"));
        Assert.Equal(KafkaError.InvalidConfig, await AlterOne("retention.ms", Set, "1", BrokerResource));
    }

    private static CreateConfig Setting(string name, string value) => new() { Name = name, Value = value };

    private static NewTopic Sized(string name, int partitions) => new() { Name = name, NumPartitions = partitions, ReplicationFactor = 2 };

    private static NewTopic Assigned(string name, params int[][] brokers) => new()
    {
        Name = name,
        NumPartitions = -1,
        ReplicationFactor = -1,
        Assignments = [.. brokers.Select(static (b, i) => new CreateAssignment { Index = i, BrokerIds = b })],
    };

    private string? Given(string setting) => _managers.State.Find("a")!.Settings.Given.GetValueOrDefault(setting);

    private async Task<CreatedTopic> Create(NewTopic topic) =>
        (await RequestFetch<CreateTopicsRequest, CreateTopicsResponse>(19, 7, new CreateTopicsRequest { Topics = [topic] })).Topics[0];

    private async Task<GrownTopic> Grow(string name, int count, params int[][] brokers)
    {
        GrowAssignment[]? assignments = brokers.Length == 0 ? null : [.. brokers.Select(static b => new GrowAssignment { BrokerIds = b })];
        var request = new CreatePartitionsRequest { Topics = [new GrowTopic { Name = name, Count = count, Assignments = assignments }] };
        return (await RequestFetch<CreatePartitionsRequest, CreatePartitionsResponse>(37, 3, request)).Results[0];
    }

    private async Task<short> Alter(params (string Name, string Value)[] settings)
    {
        AlterConfig[] configs = [.. settings.Select(static s => new AlterConfig { Name = s.Name, Value = s.Value })];
        var request = new AlterConfigsRequest
        {
            Resources = [new AlterResource { ResourceType = TopicResource, ResourceName = "a", Configs = configs }],
        };
        return (await RequestFetch<AlterConfigsRequest, AlterConfigsResponse>(33, 2, request)).Responses[0].ErrorCode;
    }

    private async Task<short> AlterOne(string name, sbyte operation, string? value, sbyte resource = TopicResource)
    {
        IncrementalConfig[] configs = [new IncrementalConfig { Name = name, Operation = operation, Value = value }];
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new IncrementalResource { ResourceType = resource, ResourceName = "a", Configs = configs }],
        };
        return (await RequestFetch<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(44, 1, request)).Responses[0].ErrorCode;
    }

    // As a broker passes a client's request on.
    private async Task<TResponse> RequestFetch<TRequest, TResponse>(int api, short version, TRequest request)
        where TRequest : IKafkaStructure
        where TResponse : IKafkaMessage<TResponse>
    {
        ReadOnlyMemory<byte>? answer = await _calls.HandleAsync(new KafkaCall
        {
            ApiKey = api,
            ApiVersion = version,
            Body = Google.Protobuf.ByteString.CopyFrom(Call.Write(request, version).Span),
        });
        return ReadResponse<TResponse>(answer!.Value, version);
    }

    private static TResponse ReadResponse<TResponse>(ReadOnlyMemory<byte> bytes, short version)
        where TResponse : IKafkaMessage<TResponse>
    {
        var reader = new KafkaReader(bytes);
        return TResponse.Read(ref reader, version);
    }
}
