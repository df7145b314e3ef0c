using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

public sealed class A_transactional_producer_of_librdkafka
{
    private const string Topic = "invoices";
    private static readonly TimeSpan Timeout = TransactionalProducers.Timeout;

    [Fact]
    public async Task Commits_offsets_after_its_cached_group_coordinator_has_left_the_metadata()
    {
        await using SkepCluster c = await Brokers.StartAsync(managers: 3);
        await Brokers.OkAsync(c, "create", Topic, "--replicas", "3");
        using IConsumer<Null, string> consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig { BootstrapServers = Brokers.AllOf(c), GroupId = Topic }).SetLogHandler(static (_, _) => { }).Build();

        // Disposed only on success: Dispose waits for a call that hangs.
        IProducer<Null, string> producer = TransactionalProducers.Start(Brokers.AllOf(c), Topic);
        long offset = 0;
        async Task CommitAsync()
        {
            await producer.BeginAsync(Topic, "paid");
            TopicPartitionOffset[] offsets = [new(Topic, 0, ++offset)];

            // The client ignores its timeout while it waits for a coordinator.
            await Task.Run(() => producer.SendOffsetsToTransaction(offsets, consumer.ConsumerGroupMetadata, Timeout)).WaitAsync(Timeout);
            producer.CommitTransaction(Timeout);
        }

        await CommitAsync();

        // Any broker may be the cached one. It stays in the cache while it runs, so its turn comes.
        foreach (Daemon broker in c.Daemons)
        {
            await broker.KillAsync();
            await Wait.Until("the producer has new metadata", () => BrokersKnownTo(producer) == 2);
            await CommitAsync();
            await c.ReturnAsync(broker, 3);
            await new FaultReport(c, Topic).IsHealthyAsync();
        }

        producer.Dispose();
        Assert.Equal(offset, consumer.Committed([new TopicPartition(Topic, 0)], Timeout)[0].Offset.Value);
    }

    private static int BrokersKnownTo(IProducer<Null, string> producer)
    {
        using IAdminClient admin = new DependentAdminClientBuilder(producer.Handle).Build();
        return admin.GetMetadata(TimeSpan.FromSeconds(5)).Brokers.Count;
    }
}
