using Skep.Kafka;
using Skep.Streams.Clients;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Brokers;

namespace Skep.Streams.Tests.Cluster;

[Slow]
public sealed class Responses_as_Kafka_gives_them
{
    private const string Topic = "topic1";

    [Fact]
    public void A_consumer_of_a_compacted_topic_gets_no_empty_batch_and_reaches_the_end() => SimulatedCluster.ForSeeds(5, 1, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1]);
        keyed.Work(60);
        keyed.CheckAllReplicas();
        SimulatedClient client = cluster.ClientOf(1);

        for (long position = 0; position < keyed.LogAt(1).End.Offset;)
        {
            ReadOnlySpan<byte> left = client.Fetch(Topic, position).Result().Records!.Value.Span;
            Assert.False(left.IsEmpty);
            for (; RecordBatch.TryRead(left, out RecordBatch batch); left = left[batch.Bytes.Length..])
            {
                Assert.NotEqual(0, batch.Count);
                position = batch.LastOffset + 1;
            }
        }
    });

    [Fact]
    public void The_Reader_of_kafka_go_gets_neither_a_marker_nor_an_empty_batch_for_removed_offsets() => OnOneBroker(cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1]);
        keyed.Work(30);
        keyed.DeleteAllKeys();
        keyed.CheckAllReplicas();
        long last = keyed.LogAt(1).End.Offset - 1;
        var wanted = new FetchTopic { Name = Topic, Partitions = [new() { FetchOffset = last, CurrentLeaderEpoch = -1, MaxBytes = 1000 }] };

        FetchedPartition fetched =
            cluster.ClientOf(1).Ask<FetchResponse>(10, new FetchRequest { MaxBytes = 1000, Topics = [wanted] })!.Result();

        Assert.Equal((0, last), (fetched.Records.GetValueOrDefault().Length, fetched.HighWatermark));
    });

    [Theory]
    [InlineData("300", 1 << 20)]
    [InlineData("1048576", 500)]
    public void A_fetch_with_a_backlog_does_not_wait_for_its_minimum(string segmentBytes, int maxBytes) => OnOneBroker(cluster =>
    {
        cluster.Create([1], ("segment.bytes", segmentBytes)).Write(30);
        TimeSpan start = cluster.Scheduler.Now;

        FetchedPartition fetched = cluster.ClientOf(1).Fetch(Topic, 0, minBytes: maxBytes, maxBytes).Result();

        Assert.False(fetched.Records!.Value.IsEmpty);
        Assert.InRange((cluster.Scheduler.Now - start).TotalSeconds, 0, 1);
    });

    [Fact]
    public void A_batch_for_a_compacted_topic_is_refused_with_the_records_that_lack_a_key() => OnOneBroker(cluster =>
    {
        cluster.Create([1], ("cleanup.policy", "compact"));
        var builder = new RecordBatchBuilder();
        ReadOnlyMemory<byte>?[] keys = [new byte[1], null, new byte[1], null];
        Array.ForEach(keys, key => builder.Add(Batches.NowMs, key, new byte[1]));

        ProducedPartition refused = cluster.ClientOf(1).Produce(Topic, builder.Build()).Result();

        Assert.Equal(KafkaError.InvalidRecord, refused.ErrorCode);
        Assert.Equal([1, 3], refused.RecordErrors.Select(static error => error.BatchIndex));
    });

    [Fact]
    public void All_brokers_name_the_same_coordinator_for_a_key() => SimulatedCluster.Run(seed: 0, brokers: 3, cluster =>
    {
        cluster.Scheduler.Run(1);
        var request =
            new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = [.. Enumerable.Range(0, 30).Select(static i => $"id-{i}")] };

        int[][] named = [.. Enumerable.Range(1, 3).Select(
            broker =>
                Array.ConvertAll(cluster.ClientOf(broker).Ask<FindCoordinatorResponse>(4, request)!.Coordinators, static c => c.NodeId))];

        Assert.All(named, nodes => Assert.Equal(named[0], nodes));
        Assert.Equal([1, 2, 3], named[0].Distinct().Order());
    });

    [Theory]
    [InlineData(3_600_000, 0)]
    [InlineData(3_600_001, KafkaError.InvalidTransactionTimeout)]
    public void The_longest_timeout_of_transactions_is_a_cluster_default(int timeoutMs, short error) => OnOneBroker(cluster =>
    {
        cluster.Managers.Propose(new() { Defaults = new() { Set = { ["transaction.max.timeout.ms"] = "3600000" } } });
        cluster.Scheduler.Run(1);

        Assert.Equal(error, new SimulatedProducer(cluster, "flink") { TimeoutMs = timeoutMs }.Do(static p => p.InitAsync()));
    });

    [Fact]
    public void A_cluster_without_users_authorizes_all_operations_and_has_no_ACLs_to_show() => OnOneBroker(cluster =>
    {
        const int AllOfATopic = 0b1101_1111_1000;
        cluster.Create([1]);
        SimulatedClient client = cluster.ClientOf(1);

        MetadataResponse metadata = client.Ask<MetadataResponse>(12, new MetadataRequest { IncludeTopicAuthorizedOperations = true })!;

        Assert.Equal(AllOfATopic, metadata.Topics[0].AuthorizedOperations);
        Assert.Equal(KafkaError.SecurityDisabled, client.Ask<DescribeAclsResponse>(3, new DescribeAclsRequest())!.ErrorCode);
    });

    [Theory]
    [InlineData(" ", 0, null, null, KafkaError.InvalidRequest)]
    [InlineData("billing", -2, null, null, KafkaError.InvalidRequest)]
    [InlineData("billing", -3, null, null, KafkaError.InvalidRequest)]
    [InlineData("billing", 0, "sticky", null, KafkaError.UnsupportedAssignor)]
    [InlineData("billing", 0, null, "shop-(", KafkaError.InvalidRegularExpression)]
    [InlineData("billing", 0, "range", "shop-.*", 0)]
    public void A_heartbeat_is_checked(string group, int epoch, string? assignor, string? pattern, short error) => OnOneBroker(cluster =>
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = "a",
            MemberEpoch = epoch,
            RebalanceTimeoutMs = 1_000,
            SubscribedTopicNames = [],
            SubscribedTopicRegex = pattern,
            ServerAssignor = assignor,
            TopicPartitions = [],
        };

        Assert.Equal(error, cluster.ClientOf(1).Ask<ConsumerGroupHeartbeatResponse>(1, request)!.ErrorCode);
    });

    // Java keeps the versions of a connection, but learns of features on any.
    [Fact]
    public void The_versions_of_a_request_stay_the_same_when_an_upgrade_is_finalized()
    {
        static HashSet<(short, short)> VersionsAt(int level) =>
            [.. ServedApis.At(level).ApiKeys.Select(static a => (a.ApiKey, a.MaxVersion))];

        Assert.Subset(VersionsAt(StreamsLevel.Fourth), VersionsAt(StreamsLevel.Third));
        Assert.Empty(ServedApis.At(StreamsLevel.Third).FinalizedFeatures ?? []);
    }

    private static void OnOneBroker(Action<SimulatedCluster> test) => SimulatedCluster.Run(seed: 0, brokers: 1, test);
}
