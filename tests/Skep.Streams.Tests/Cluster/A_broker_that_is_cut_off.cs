using Skep.Kafka;
using Skep.Streams.Tests.Brokers;

namespace Skep.Streams.Tests.Cluster;

/// <summary>It reaches no other node, but its clients still reach it.</summary>
[Slow]
public sealed class A_broker_that_is_cut_off
{
    private const string Topic = "topic1";

    [Fact]
    public void Sends_its_clients_elsewhere_within_seconds() => WithTopic(cluster =>
    {
        SimulatedClient client = cluster.ClientOf(1);
        cluster.CutOff(1);
        cluster.Scheduler.Run(2);

        // This request waits for the followers when the broker gives up.
        Assert.Equal(KafkaError.NotLeader, client.Produce(Topic, Batches.Of("waits")).Result().ErrorCode);
        Assert.Equal(KafkaError.NotLeader, client.Produce(Topic, Batches.Of("lost"), acks: 1).Result().ErrorCode);
        Assert.Equal(KafkaError.NotLeader, client.Fetch(Topic, 0).Result().ErrorCode);
        Assert.Equal(KafkaError.NotCoordinator, client.Commit("billing", Topic, 1));
        Assert.Equal(-1, client.Ask<MetadataResponse>(9, new MetadataRequest())!.Topics[0].Partitions[0].LeaderId);

        // kafkajs does not try another broker without a leader.
        Assert.Equal(2, cluster.ClientOf(1).Ask<MetadataResponse>(6, new MetadataRequest())!.Topics[0].Partitions[0].LeaderId);
    });

    [Fact]
    public void Serves_again_when_the_network_heals() => WithTopic(cluster =>
    {
        cluster.CutOff(1);
        cluster.Scheduler.Run(20);

        cluster.Heal();
        cluster.Until("it leads again", () => cluster.Partitions[0].State.Leader == 1, seconds: 60);
        cluster.Scheduler.Run(1);

        Assert.Equal(0, cluster.ClientOf(1).Produce(Topic, Batches.Of("new")).Result().ErrorCode);
    });

    [Theory]
    [InlineData(0.1)]
    [InlineData(2)]
    [InlineData(10)]
    public void Does_not_deliver_an_abandoned_commit_afterwards(double sentAfterSeconds) => WithTopic(cluster =>
    {
        cluster.CutOff(1);
        cluster.Scheduler.Run(sentAfterSeconds);
        cluster.ClientOf(1).Abandon<OffsetCommitResponse>(8, Requests.Commit("billing", Topic, 10))();
        cluster.Scheduler.Run(5);
        Assert.Equal(0, cluster.ClientOf(2).Commit("billing", Topic, 500));

        cluster.Heal();
        cluster.Scheduler.Run(10);

        Assert.Equal(500, cluster.ClientOf(2).OffsetOf("billing", Topic));
    });

    [Fact]
    public void Differs_from_one_whose_managers_have_no_quorum() => WithTopic(cluster =>
    {
        cluster.Managers.Processes.ToList().ForEach(static manager => manager.Freeze());
        cluster.Scheduler.Run(30);

        Assert.Equal(0, cluster.ClientOf(1).Produce(Topic, Batches.Of("kept")).Result().ErrorCode);
    });

    private static void WithTopic(Action<SimulatedCluster> test) => SimulatedCluster.ForSeeds(3, brokers: 3, cluster =>
    {
        cluster.Create([1, 2, 3]).Write(3);
        test(cluster);
    });
}
