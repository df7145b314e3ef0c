using Skep.Kafka;

namespace Skep.Streams.Tests.Brokers;

public sealed class Gaps_in_a_partition
{
    [Theory]
    [InlineData(10L)]
    [InlineData(5_000_000_000)]
    public void Are_replicated_and_durable_and_consumers_get_the_next_record(long offset)
    {
        var partition = new ReplicatedPartition(3);
        byte[] batch = Batches.Of("a");
        RecordBatch.SetPlace(batch, offset, 99);

        partition.Leader.AppendMirrored(batch, offset + 5, partition.State.LeaderEpoch, TimeSpan.MaxValue, new Write());
        partition.Settle();
        partition.Miss(1);
        partition.Settle();

        Assert.Equal(["a"], partition.Read(3));
        Assert.Equal(offset + 5, partition.OnDisk(3));
        Assert.Equal(offset, partition.Leader.FindOffset(0, -1).Offset);
        Assert.Empty(partition.Leader.Missing);
    }
}
