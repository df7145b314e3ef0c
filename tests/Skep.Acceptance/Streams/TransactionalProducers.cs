using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>librdkafka's transactional producer.</summary>
internal static class TransactionalProducers
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public static IProducer<Null, string> Start(string servers, string id) =>
        Start(new ProducerConfig { BootstrapServers = servers, TransactionalId = id, TransactionTimeoutMs = 600_000 });

    public static IProducer<Null, string> Start(ProducerConfig config)
    {
        IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler(static (_, _) => { }).Build();
        try
        {
            producer.InitTransactions(Timeout);
            return producer;
        }
        catch
        {
            producer.Dispose();
            throw;
        }
    }

    /// <summary>Begins a transaction, and writes a value to the first partitions of a topic.</summary>
    public static Task BeginAsync(this IProducer<Null, string> producer, string topic, string value, int partitions = 1)
    {
        producer.BeginTransaction();
        return Task.WhenAll(Enumerable.Range(0, partitions).Select(
            i => producer.ProduceAsync(new TopicPartition(topic, i), new() { Value = value }))).WaitAsync(Timeout);
    }
}
