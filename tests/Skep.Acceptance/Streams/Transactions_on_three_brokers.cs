using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

public sealed class Transactions_on_three_brokers(Transactions_on_three_brokers.Fixture fixture)
    : IClassFixture<Transactions_on_three_brokers.Fixture>
{
    private static readonly TimeSpan Timeout = TransactionalProducers.Timeout;

    [Fact]
    public async Task Are_committed_aborted_and_fenced_by_librdkafka()
    {
        const string Topic = "librdkafka";
        SkepCluster c = await WithTopicAsync(Topic);
        using IConsumer<Null, string> consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig { BootstrapServers = Brokers.AllOf(c), GroupId = Topic, EnableAutoCommit = false }).Build();
        async Task<IProducer<Null, string>> WriteAsync(IProducer<Null, string> producer, string value, long offset)
        {
            await producer.BeginAsync(Topic, value, partitions: 3);
            producer.SendOffsetsToTransaction([new TopicPartitionOffset(Topic, 0, offset)], consumer.ConsumerGroupMetadata, Timeout);
            return producer;
        }

        using IProducer<Null, string> first = TransactionalProducers.Start(Brokers.AllOf(c), Topic);
        (await WriteAsync(first, "one", 1)).CommitTransaction(Timeout);
        (await WriteAsync(first, "aborted", 2)).AbortTransaction(Timeout);
        await WriteAsync(first, "fenced", 3);
        using IProducer<Null, string> second = TransactionalProducers.Start(Brokers.AllOf(c), Topic);
        (await WriteAsync(second, "two", 4)).CommitTransaction(Timeout);
        (await WriteAsync(second, "aborted", 5)).AbortTransaction(Timeout);

        Assert.Equal(ErrorCode.Local_Fenced, Assert.ThrowsAny<KafkaException>(() => first.CommitTransaction(Timeout)).Error.Code);
        Assert.Equal(4, consumer.Committed([new TopicPartition(Topic, 0)], Timeout)[0].Offset.Value);
        consumer.Assign(Enumerable.Range(0, 3).Select(static i => new TopicPartitionOffset(Topic, i, Offset.Beginning)));
        Assert.All(
            Enumerable.Range(0, 6).Select(_ => consumer.Consume(Timeout)).GroupBy(static r => r.Partition, static r => r.Message.Value),
            static values => Assert.Equal(["one", "two"], values));
    }

    [Fact]
    public async Task Are_committed_aborted_and_fenced_by_kafkajs() => Assert.Equal(
        "INVALID_PRODUCER_EPOCH\noffset 4\none two\none two\none two\n",
        await KafkaScripts.NodeAsync("transactions_kafkajs.mjs", [Brokers.AllOf(await WithTopicAsync("kafkajs")), "kafkajs"]));

    [Fact]
    public async Task Are_named_when_they_hold_consumers_back_and_can_be_aborted()
    {
        SkepCluster c = await WithTopicAsync("held");
        var report = new FaultReport(c, "held");
        await Brokers.OkAsync(c, "reset", "waiting", "--topic", "held", "--to", "beginning");
        using IProducer<Null, string> producer = TransactionalProducers.Start(Brokers.AllOf(c), "idle");
        await producer.BeginAsync("held", "never", partitions: 3);
        await Brokers.ProduceAsync(c, "held", ["later"]);

        const string Advice = "swarmctl streams transaction abort idle";
        await Wait.Until("why names it", async () => (await report.WhyAsync()).Contains(Advice, StringComparison.Ordinal), report.WhyAsync);
        Assert.Contains(Advice, await Brokers.OkAsync(c, "why", "waiting"), StringComparison.Ordinal);
        await report.MeasuresAsync(await c.LeaderAsync(), "skep_streams_transactions_oldest_age_seconds", static age => age >= 3);
        Assert.Matches(@"idle +Ongoing +\d+s +600s +3", await Brokers.OkAsync(c, "transaction", "ls"));
        Assert.Contains("held-0, held-1, held-2", await Brokers.OkAsync(c, "transaction", "describe", "idle"), StringComparison.Ordinal);
        Assert.Empty(await Brokers.ConsumeAsync(c, "held"));

        await Brokers.OkAsync(c, "transaction", "abort", "idle");

        Assert.Equal(["later"], await Brokers.ConsumeAsync(c, "held"));
        Assert.True(Assert.ThrowsAny<KafkaException>(() => producer.CommitTransaction(Timeout)).Error.IsFatal);
        Assert.Matches("\"state\": ?\"Empty\"", await Brokers.OkAsync(c, "transaction", "describe", "idle", "--format", "json"));
        Assert.Matches("has no open transaction", (await Brokers.CtlAsync(c, null, "transaction", "abort", "idle")).Errors);
        Assert.Matches("no such transactional id", (await Brokers.CtlAsync(c, null, "transaction", "abort", "typo")).Errors);
    }

    private async Task<SkepCluster> WithTopicAsync(string topic)
    {
        SkepCluster c = await fixture.GetAsync();
        await Brokers.OkAsync(c, "create", topic, "--partitions", "3", "--replicas", "3");
        return c;
    }

    public sealed class Fixture : ClusterFixture
    {
        internal override Task<SkepCluster> StartAsync() => Brokers.StartAsync(managers: 3);
    }
}
