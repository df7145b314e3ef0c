using Skep.Streams.Replication;

namespace Skep.Streams.Tests.Brokers;

/// <summary>The leader has two records. Broker 3 has none and no epoch, and starts after them.</summary>
public sealed class An_empty_log_that_starts_after_its_leaders
{
    private readonly ReplicatedPartition _partition = new(3);

    public An_empty_log_that_starts_after_its_leaders()
    {
        _partition.Send(Batches.Of("a"));
        _partition.Send(Batches.Of("b"));
        _partition.Settle();
        _partition.LogOf(3).Restart(2);
        _partition.Sync(3);
    }

    [Fact]
    public void Joins_the_in_sync_replicas_only_after_it_has_copied_the_records()
    {
        _partition.Miss(3);
        _partition.Miss(1);
        _partition.Return(3);
        _partition.Wait(2);
        Assert.Equal([2], _partition.State.InSync);

        _partition.Settle();
        _partition.Wait(2);
        Assert.Equal([2, 3], _partition.State.InSync);
        Assert.Equal((0, 2), (_partition[3].Start, _partition[3].End));
    }

    [Fact]
    public void Is_checked_again_after_a_restart_in_the_same_leader_epoch()
    {
        _partition.Miss(3);

        _partition.Return(3);
        _partition.Settle();

        Assert.Equal((0, 2), (_partition[3].Start, _partition[3].End));
    }

    [Fact]
    public void Keeps_its_end_while_it_is_in_sync()
    {
        _partition.Miss(1);

        _partition.Wait(2);

        Assert.Equal(2, _partition.State.Leader);
        Assert.Equal((2, 2), (_partition[3].Start, _partition[3].End));
    }

    [Fact]
    public void Keeps_its_end_once_the_leader_has_counted_it()
    {
        _partition.Miss(1);
        _partition.Wait(2);
        _partition.Truncate(3);
        _partition.Wait(10);
        Assert.Equal([2], _partition.State.InSync);

        _partition.Return(3);
        _partition.Wait(2);

        Assert.Equal((2, 2), (_partition[3].Start, _partition[3].End));
    }

    [Fact]
    public void Is_relied_on_while_it_is_eligible_or_suspect()
    {
        PartitionState created = PartitionDecisions.Create([1, 2, 3, 4], static _ => true);
        PartitionState state = created with { InSync = [1], Eligible = [2], Suspect = [3] };

        var leader = new PartitionLeader(1, 1, state, new EpochHistory(), 0, new ReplicationSettings(2, TimeSpan.FromSeconds(8)), default);

        Assert.Equal([2, 3], state.Replicas[1..].Where(replica => leader.ReliesOn(replica, brokerEpoch: 1)));
    }
}
