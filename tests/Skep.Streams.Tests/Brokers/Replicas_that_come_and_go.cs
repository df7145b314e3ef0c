using System.Collections.Immutable;
using Skep.Streams.Brokers;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Brokers;

/// <summary>What a move of a partition means to its leader, its clients and the broker that gets a copy.</summary>
public sealed class Replicas_that_come_and_go
{
    [Fact]
    public void Are_not_noticed_by_clients()
    {
        var partition = new ReplicatedPartition(4);
        partition.Move(1, 2, 3);
        int epoch = partition.State.LeaderEpoch;
        partition.Send(Batches.Of("before"));
        partition.Settle();
        Write under = partition.Send(Batches.Of("in flight"));

        partition.Move(1, 3, 4);
        partition.Settle();
        partition.Wait(1);

        Assert.Equal([1, 3, 4], partition.State.Replicas);
        Assert.Equal([1, 3, 4], partition.State.InSync.Order());
        Assert.Equal((false, 0), (under.Waits, under.Error));
        Assert.Equal((1, epoch + 1), (partition.State.Leader, partition.State.LeaderEpoch));
        Assert.Equal(partition[1].End, partition[4].End);
    }

    [Fact]
    public void Lead_when_the_leader_is_to_go()
    {
        var partition = new ReplicatedPartition(4);
        partition.Move(1, 2, 3);
        partition.Send(Batches.Of("kept"));
        partition.Settle();

        partition.Move(4, 2, 3);
        partition.Settle();
        partition.Wait(1);

        Assert.Equal(4, partition.State.Leader);
        Assert.Equal(["kept"], partition.Read());
    }

    /// <summary>A write waits for a replica that is about to come in, and not for one that still has much to copy.</summary>
    [Fact]
    public void Hold_no_write_up_while_they_gain_ground()
    {
        TimeSpan now = TimeSpan.Zero;
        var state = new PartitionState([1, 2], [1], Leader: 1, LeaderEpoch: 1, Version: 1);
        var leader = new PartitionLeader(1, 1, state, new EpochHistory(), 0, new ReplicationSettings(1, TimeSpan.FromSeconds(10)), now);
        void Write(long end)
        {
            leader.Append(end);
            leader.Sync(end, now);
        }
        void Copy(long end, double seconds)
        {
            now += TimeSpan.FromSeconds(seconds);
            leader.Fetch(new ReplicaRequest(2, 1, 1, end, end, end == 0 ? EpochHistory.None : 1), now);
        }
        Write(1000);
        Copy(0, seconds: 0);
        Write(1100);
        Copy(1000, seconds: 5);
        Write(1110);
        Assert.Equal(1110, leader.HighWatermark);
        Assert.Null(leader.Propose(now));

        Copy(1100, seconds: 0.5);
        Write(1111);
        Copy(1110, seconds: 0.05);
        Write(1112);

        Assert.Equal(1111, leader.HighWatermark);
        Copy(1112, seconds: 0.01);
        Assert.Equal([1, 2], leader.Propose(now)!.InSync.Select(static m => m.Broker));
    }

    [Fact]
    public void Are_copied_at_the_rate_that_the_user_wants_and_not_onto_a_full_disk()
    {
        var now = TimeSpan.FromHours(1);
        var capacity = new DiskCapacity(1000, 500);
        var pace = new MoveThrottle(bytesPerSecond: 100, () => now, () => capacity);
        Assert.True(pace.Wait() <= TimeSpan.Zero);
        pace.Take(50);
        pace.Take(100);

        Assert.Equal(TimeSpan.FromSeconds(1.5), pace.Wait());
        now += TimeSpan.FromSeconds(2);
        Assert.True(pace.Wait() <= TimeSpan.Zero);
        capacity = capacity with { FreeBytes = 10 };
        Assert.True(pace.Wait() > TimeSpan.Zero);
    }
}
