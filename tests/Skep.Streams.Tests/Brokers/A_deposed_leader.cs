using Skep.Kafka;

namespace Skep.Streams.Tests.Brokers;

public sealed class A_deposed_leader
{
    /// <summary>librdkafka and Java treat a gap in their sequence as fatal.</summary>
    [Fact]
    public void Lets_a_producer_retry_that_has_written_to_the_new_leader_meanwhile()
    {
        var partition = new ReplicatedPartition(3);
        partition.Send(Batches.Numbered(7, 0, 0, "a"));
        partition.Settle();
        partition.Miss(1);
        partition.Send(Batches.Numbered(7, 0, 1, "b"));
        partition.Settle();
        var write = new Write();

        partition[1].Append(Batches.Numbered(7, 0, 2, "c"), acks: -1, TimeSpan.MaxValue, write, mayBeDeposed: true);

        Assert.Equal(KafkaError.LeaderNotAvailable, write.Error);
    }
}
