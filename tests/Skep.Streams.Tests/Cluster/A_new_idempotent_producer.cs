using Skep.Kafka;
using Skep.Streams.Tests.Brokers;

namespace Skep.Streams.Tests.Cluster;

[Slow]
public sealed class A_new_idempotent_producer
{
    [Fact]
    public void Does_not_overtake_its_refused_first_batch() => WithFirstRefused((cluster, send) =>
    {
        Assert.Equal([KafkaError.LeaderNotAvailable, 0, 0], (short[])[send(1), send(0), send(1)]);
        Assert.Equal(["0", "1"], new CommittedReader(cluster, 0).ReadToEnd());
    });

    [Fact]
    public void May_continue_after_giving_that_batch_up() => WithFirstRefused(static (cluster, send) =>
    {
        cluster.Scheduler.Run(30);

        Assert.Equal(0, send(1));
    });

    private static void WithFirstRefused(Action<SimulatedCluster, Func<int, short>> test) => SimulatedCluster.Run(0, brokers: 1, cluster =>
    {
        var producer = new SimulatedProducer(cluster, "a");
        short Send(int sequence)
        {
            var partition = new ProducePartition { Records = Batches.Numbered(7, 0, sequence, $"{sequence}") };
            var request = new ProduceRequest
            {
                Acks = -1,
                TimeoutMs = 3_000,
                Topics = [new() { Name = "topic1", Partitions = [partition] }],
            };
            return producer.Do(p => p.Coordinator.SendAsync<ProduceResponse>(3, request))!.Responses[0].Partitions[0].ErrorCode;
        }

        Assert.Equal(KafkaError.UnknownTopicOrPartition, Send(0));
        cluster.Create([1]);
        cluster.Scheduler.Run(1);
        test(cluster, Send);
    });
}
