using Google.Protobuf;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster;

/// <summary>One producer's requests, step by step, at the real brokers and coordinator.</summary>
[Slow]
public sealed class A_transaction
{
    [Theory]
    [InlineData(true, "first")]
    [InlineData(false, "second")]
    public void Is_not_ended_by_a_late_EndTxn_of_the_previous_one(bool commitsFirst, string read) => WithOpen((cluster, producer) =>
    {
        Action deliver = producer.DelayEnd(commitsFirst);
        Succeed(producer, p => p.EndAsync(commitsFirst));
        Write(producer, "second", offset: 2);

        deliver();
        cluster.Scheduler.Run(1);

        Succeed(producer, p => p.EndAsync(!commitsFirst));
        Assert.Equal([read], new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Fact]
    public void Does_not_commit_a_late_offset_of_the_previous_one() => WithOpen((cluster, producer) =>
    {
        Action deliver = producer.DelayOffset(99);
        Succeed(producer, static p => p.EndAsync(commit: false));
        Write(producer, "second", offset: 2);

        deliver();
        cluster.Scheduler.Run(1);

        Succeed(producer, static p => p.EndAsync(commit: true));
        Assert.Equal(2, producer.Do(static p => p.FetchOffsetAsync()).Offset);
    });

    [Fact]
    public void Is_not_reopened_by_a_late_batch() => WithOpen((cluster, producer) =>
    {
        Action deliver = producer.DelayProduce(0, "late");
        Succeed(producer, static p => p.EndAsync(commit: false));
        cluster.Scheduler.Run(1);

        deliver();
        cluster.Scheduler.Run(1);

        Assert.Equal(2, cluster[1].Broker!.Find(cluster.Partitions[0].Id)!.End);
    });

    [Fact]
    public void Writes_to_an_added_partition_without_waiting_for_the_coordinator() => WithOpen((cluster, producer) =>
    {
        Succeed(producer, static p => p.EndAsync(commit: true), static p => p.AddPartitionsAsync());
        cluster.Scheduler.Run(0.2);
        Array.ForEach([.. cluster.Managers.Processes], static p => p.Freeze());

        Succeed(producer, static p => p.ProduceAsync(0, "second"));
    });

    [Fact]
    public void Withholds_its_offsets_until_it_commits() => WithOpen((_, producer) =>
    {
        Assert.Equal(KafkaError.UnstableOffsetCommit, producer.Do(static p => p.FetchOffsetAsync(waits: false)).ErrorCode);

        Succeed(producer, static p => p.EndAsync(commit: true));

        Assert.Equal(1, producer.Do(static p => p.FetchOffsetAsync(waits: false)).Offset);
    });

    [Fact]
    public void Does_not_undo_a_later_reset_of_its_offsets() => WithOpen((_, producer) =>
    {
        var reset = new OffsetCommitRequest
        {
            GroupId = "a",
            MemberId = "",
            Topics = [new CommitTopic { Name = "topic1", Partitions = [new CommitPartition { Offset = 0 }] }],
        };
        Assert.Equal(0, producer.Do(p => p.Coordinator.SendAsync<OffsetCommitResponse>(8, reset))!.Topics[0].Partitions[0].ErrorCode);

        Succeed(producer, static p => p.EndAsync(commit: true));

        Assert.Equal(0, producer.Do(static p => p.FetchOffsetAsync()).Offset);
    });

    [Fact]
    public void Takes_no_offsets_from_a_consumer_that_is_not_in_the_group() => WithOpen((_, producer) =>
        Assert.Equal(KafkaError.UnknownMemberId, producer.Do(static p => p.CommitOffsetAsync(5, member: "gone"))));

    [Fact]
    public void Is_aborted_by_the_next_producer_with_its_id() => WithOpen((cluster, producer) =>
    {
        Succeed(new SimulatedProducer(cluster, "a"), static p => p.InitAsync());

        Assert.Equal(KafkaError.InvalidProducerEpoch, producer.Do(static p => p.ProduceAsync(0, "fenced")));
        Assert.Equal(KafkaError.InvalidProducerEpoch, producer.Do(static p => p.CommitOffsetAsync(5)));
        Assert.Equal(KafkaError.ProducerFenced, producer.Do(static p => p.EndAsync(commit: true)));
        Assert.Empty(new CommittedReader(cluster, 0).ReadToEnd());
        Assert.Equal(-1, producer.Do(static p => p.FetchOffsetAsync()).Offset);
    });

    [Fact]
    public void Is_named_while_it_holds_consumers_back_and_aborted_at_its_timeout() => WithOpen((cluster, producer) =>
    {
        cluster.Scheduler.Run(5);
        StreamsFinding finding =
            Assert.Single(cluster.Managers.Leader.Service.Findings().OfTopic(cluster.Managers.Metadata.Find("topic1")!));
        Assert.StartsWith("Transaction a has been open for 5 s, and holds back read_committed consumers of topic1-0.", finding.Text);
        Assert.True(cluster.Managers.Leader.Service.Findings().OfCluster().IsHealthy);

        Assert.Empty(new CommittedReader(cluster, 0).ReadToEnd());

        Assert.InRange(cluster.Scheduler.Now.TotalSeconds, 20, 25);
        Assert.Equal(KafkaError.ProducerFenced, producer.Do(static p => p.EndAsync(commit: true)));
        Assert.Equal(1, cluster.Managers.Leader.Service.Transactions.Timeouts);
        AssertLogged(cluster, "Aborted transaction a: it held");
    });

    [Fact]
    public void Is_named_while_a_partition_cannot_take_its_marker_and_completes_afterwards() => WithOpen((cluster, producer) =>
    {
        cluster[2].Kill();
        cluster[3].Kill();
        Succeed(producer, static p => p.EndAsync(commit: true));
        cluster.Scheduler.Run(30);

        Assert.Contains(cluster.Managers.Leader.Service.Findings().OfCluster().Findings, static f => f.Kind == "stuck_transaction");
        AssertLogged(cluster, "Transaction a cannot complete, because its marker cannot be written to topic1-0");
        cluster.Heal();
        Assert.Equal(["first"], new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Fact]
    public void Neither_times_out_nor_is_blamed_while_it_waits_for_the_markers_of_the_previous_one() => WithOpen((cluster, producer) =>
    {
        cluster[2].Kill();
        cluster[3].Kill();
        Succeed(producer, static p => p.EndAsync(commit: true));
        Task<short> adding = null!;
        producer.Process.Run(() => adding = producer.AddPartitionsAsync());
        cluster.Scheduler.Run(12);
        Assert.DoesNotContain(
            cluster.Managers.Leader.Service.Findings().OfTopic(cluster.Managers.Metadata.Find("topic1")!),
            static f => f.Kind == "open_transaction");
        cluster.Scheduler.Run(20);

        cluster[2].Start();
        cluster[3].Start();
        cluster.Until("the partitions are added", () => adding.IsCompleted, seconds: 30);
        cluster.Scheduler.Run(2);

        Succeed(producer, static p => p.ProduceAsync(0, "second"), static p => p.EndAsync(commit: true));
        Assert.Equal(["first", "second"], new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Fact]
    public void Completes_although_its_topic_was_deleted() => WithOpen((cluster, producer) =>
    {
        ByteString id = Wire.Bytes(new Guid(99, 0, 0, new byte[8]));
        cluster.Managers.Propose(
            new() { Create = new() { Topic = new() { Id = id, Name = "brief" }, Partitions = { new Replicas { Brokers = { 1 } } } } });
        Succeed(producer, static p => p.AddPartitionsAsync(["brief"]));
        cluster.Managers.Propose(new() { Delete = new() { Topic = id } });
        cluster.Scheduler.Run(1);

        Succeed(producer, static p => p.EndAsync(commit: true));

        cluster.Until("it completes", () => cluster.Managers.Leader.Service.Transactions.Table.Active.IsEmpty);
    });

    [Fact]
    public void Is_aborted_by_the_partition_leader_if_the_coordinator_does_not_know_it() => WithOpen((cluster, _) =>
    {
        Assert.True(
            cluster.Managers.Leader.Service.CoordinatorMachine.RestoreSnapshotAsync(0, Stream.Null, default).IsCompletedSuccessfully);

        Assert.Empty(new CommittedReader(cluster, 0).ReadToEnd());

        AssertLogged(cluster, "at offset 0 of topic1-0, which the coordinator does not know");
    });

    [Fact]
    public void Is_shown_among_the_producers_of_its_partition() => WithOpen((_, producer) =>
    {
        DescribeProducersResponse? response = producer.Do(static p => p.Coordinator.SendAsync<DescribeProducersResponse>(
            0, new DescribeProducersRequest { Topics = [new ProducersTopic { Name = "topic1", Partitions = [0, 1] }] }));

        Assert.Equal(0, Assert.Single(response!.Topics[0].Partitions[0].ActiveProducers).CurrentTxnStartOffset);
        Assert.Equal(KafkaError.UnknownTopicOrPartition, response.Topics[0].Partitions[1].ErrorCode);
    });

    [Fact]
    public void Needs_permissions_on_its_id_its_topics_and_its_group() => WithOpen((cluster, producer) =>
    {
        const short Id = KafkaError.TransactionalIdAuthorizationFailed, Topic = KafkaError.TopicAuthorizationFailed;
        const short Group = KafkaError.GroupAuthorizationFailed;
        short[] ErrorsWithout(StreamsResource lacking)
        {
            static StreamsRight On(StreamsResource resource) =>
                new Acl(resource, "*", false, "*", "*", StreamsOperation.All, false).ToMessage();
            StreamsResource[] all = [StreamsResource.Topic, StreamsResource.Group, StreamsResource.TransactionalId];
            cluster.Managers.Propose(
                new() { Acls = new() { Close = true, Add = { all.Except([lacking]).Select(On) }, Remove = { On(lacking) } } });
            cluster.Scheduler.Run(1);
            return
            [
                producer.Do(static p => p.AddPartitionsAsync()), producer.Do(static p => p.ProduceAsync(0, "more")),
                producer.Do(static p => p.AddGroupAsync()), producer.Do(static p => p.CommitOffsetAsync(2)),
            ];
        }

        Assert.Equal([0, 0, Group, Group], ErrorsWithout(StreamsResource.Group));
        Assert.Equal([Topic, Topic, 0, Topic], ErrorsWithout(StreamsResource.Topic));
        Assert.Equal([Id, Id, Id, Id], ErrorsWithout(StreamsResource.TransactionalId));
        Assert.Equal(Id, producer.Do(static p => p.EndAsync(commit: true)));
        Assert.Equal(Id, producer.Do(static p => p.InitAsync()));
        var first = new SimulatedClient(cluster, producer.Process, static () => 1);
        Assert.Empty(producer.Do(_ => first.SendAsync<ListTransactionsResponse>(1, new ListTransactionsRequest()))!.Transactions);
        var describe = new DescribeTransactionsRequest { TransactionalIds = ["a"] };
        Assert.Equal(Id, producer.Do(_ => first.SendAsync<DescribeTransactionsResponse>(0, describe))!.Transactions[0].ErrorCode);
    });

    [Theory]
    [InlineData(0, 1_000, KafkaError.InvalidRequest)]
    [InlineData(250, 1_000, KafkaError.InvalidRequest)]
    [InlineData(249, 0, KafkaError.InvalidTransactionTimeout)]
    [InlineData(249, 900_001, KafkaError.InvalidTransactionTimeout)]
    [InlineData(249, 900_000, 0)]
    public void Has_limits_on_its_id_and_its_timeout(int length, int timeoutMs, short error) => SimulatedCluster.Run(0, 1, cluster =>
        Assert.Equal(
            error, new SimulatedProducer(cluster, new string('x', length)) { TimeoutMs = timeoutMs }.Do(static p => p.InitAsync())));

    [Fact]
    public void Stays_aborted_on_a_new_replica_if_its_marker_is_corrupt_on_all_others() => WithOpen((cluster, producer) =>
    {
        Succeed(producer, static p => p.EndAsync(commit: false));
        Write(producer, "second", offset: 2);
        Succeed(producer, static p => p.EndAsync(commit: true));
        cluster.Scheduler.Run(2);
        cluster[3].Kill();
        cluster[3].Disk.Files = new();
        foreach (SimulatedBroker broker in cluster.Brokers[..2])
        {
            string segment = broker.Segments()[0];
            RecordBatch.TryRead(broker.Disk.Files.Content(segment), out RecordBatch aborted);
            broker.Flip(segment, aborted.Bytes.Length + RecordBatch.HeaderBytes);
        }

        cluster.Heal();
        cluster.Scheduler.Run(10);
        cluster.Partitions[0].Move(3);
        cluster.Until("the new replica leads", () => cluster.Partitions[0].State is { Leader: 3, IsMoving: false });

        Assert.Equal(["second"], new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Fact]
    public void Gets_its_abort_marker_back_if_no_replica_has_it() => SimulatedCluster.ForSeeds(1, brokers: 1, cluster =>
    {
        ModelPartition partition = cluster.Create([1]);
        var producer = new SimulatedProducer(cluster, "a");
        Succeed(producer, static p => p.InitAsync());
        Write(producer, "first", offset: 1);
        Succeed(producer, static p => p.EndAsync(commit: false));
        Write(producer, "second", offset: 2);
        Succeed(producer, static p => p.EndAsync(commit: true));
        cluster.Scheduler.Run(2);
        string segment = cluster[1].Segments()[0];
        RecordBatch.TryRead(cluster[1].Disk.Files.Content(segment), out RecordBatch aborted);

        cluster[1].Flip(segment, aborted.Bytes.Length + RecordBatch.HeaderBytes);
        cluster.Scheduler.Run(60);
        cluster[1].Broker!.Data.Get(partition.Id).Transactions.MarkStale(0);

        Assert.Equal(["second"], new CommittedReader(cluster, 0).ReadToEnd());
    });

    private static void WithOpen(Action<SimulatedCluster, SimulatedProducer> test) => SimulatedCluster.ForSeeds(1, brokers: 3, cluster =>
    {
        cluster.Create([1, 2, 3]);
        var producer = new SimulatedProducer(cluster, "a") { TimeoutMs = 20_000 };
        Succeed(producer, static p => p.InitAsync());
        Write(producer, "first", offset: 1);
        test(cluster, producer);
    });

    private static void Write(SimulatedProducer producer, string value, long offset) => Succeed(
        producer,
        static p => p.AddPartitionsAsync(),
        p => p.ProduceAsync(0, value),
        static p => p.AddGroupAsync(),
        p => p.CommitOffsetAsync(offset));

    private static void Succeed(SimulatedProducer producer, params Func<SimulatedProducer, Task<short>>[] calls) =>
        Array.ForEach(calls, call => Assert.Equal(0, producer.Do(call)));

    private static void AssertLogged(SimulatedCluster cluster, string text) =>
        Assert.Contains(cluster.Log.Lines, line => line.Contains(text, StringComparison.Ordinal));
}
