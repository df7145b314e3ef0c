using Skep.Kafka;

namespace Skep.Streams.Tests.Brokers;

/// <summary>When a producer hears that its records are stored.</summary>
public sealed class Writes_to_a_partition
{
    private readonly ReplicatedPartition _partition = new(3);

    [Fact]
    public void Are_acknowledged_when_all_in_sync_replicas_have_them_on_disk()
    {
        Write write = _partition.Send(Batches.Of("a"));
        _partition.Pass();
        _partition.Sync(1, 2);
        _partition.Pass();
        Assert.True(write.Waits);
        _partition.Sync(3);
        _partition.Pass();

        Assert.Equal((false, 0, 0L), (write.Waits, write.Error, write.BaseOffset));
    }

    [Fact]
    public void Are_acknowledged_earlier_if_the_producer_wants_it()
    {
        Write none = _partition.Send(Batches.Of("a"), acks: 0);
        Write one = _partition.Send(Batches.Of("b", "c"), acks: 1);
        Assert.Equal((false, true), (none.Waits, one.Waits));

        _partition.Sync(1);

        Assert.Equal((false, 0, 1L), (one.Waits, one.Error, one.BaseOffset));
    }

    [Fact]
    public void Are_refused_while_too_few_replicas_are_in_sync()
    {
        _partition.Miss(2);
        Assert.True(_partition.Send(Batches.Of("a")).Waits);
        _partition.Miss(3);

        Write refused = _partition.Send(Batches.Of("b"));

        Assert.Equal(KafkaError.NotEnoughReplicas, refused.Error);
        Assert.Contains("min.insync.replicas", refused.Message);
        Assert.Equal(1, _partition.Leader.End);
        Assert.True(_partition.Send(Batches.Of("c"), acks: 1).Waits);
    }

    [Fact]
    public void Are_not_acknowledged_by_too_few_replicas()
    {
        Write write = _partition.Send(Batches.Of("a"));
        _partition.Miss(2);
        _partition.Miss(3);
        _partition.Settle();
        Assert.True(write.Waits);

        _partition.Return(2);
        _partition.Settle();
        _partition.Wait(1);

        Assert.Equal((false, 0), (write.Waits, write.Error));
    }

    [Fact]
    public void Follow_a_change_of_min_insync_replicas_at_once()
    {
        _partition.Miss(3);
        _partition.Change(("min.insync.replicas", "3"));
        Assert.Equal(KafkaError.NotEnoughReplicas, _partition.Send(Batches.Of("a")).Error);

        _partition.Change(("min.insync.replicas", "1"));
        Write write = _partition.Send(Batches.Of("a"));
        _partition.Settle();

        Assert.Equal((false, 0), (write.Waits, write.Error));
    }

    [Fact]
    public void Expire_each_at_its_own_deadline()
    {
        _partition.Truncate(2);
        Write patient = _partition.Send(Batches.Of("a"), seconds: 8);
        Write hasty = _partition.Send(Batches.Of("b"), seconds: 1);

        _partition.Wait(1);
        Assert.True(hasty.Waits);
        _partition.Wait(0.2);
        Assert.Equal((false, KafkaError.RequestTimedOut), (hasty.Waits, hasty.Error));
        Assert.True(patient.Waits);
        _partition.Wait(7);
        Assert.Equal(KafkaError.RequestTimedOut, patient.Error);
    }

    [Fact]
    public void Continue_without_a_replica_that_does_not_keep_up()
    {
        _partition.Truncate(2);
        Write write = _partition.Send(Batches.Of("a"));
        _partition.Settle();
        Assert.True(write.Waits);

        _partition.Wait(11);

        Assert.Equal((false, 0), (write.Waits, write.Error));
        Assert.Equal([1, 3], _partition.State.InSync);
    }

    [Fact]
    public void Do_not_wait_for_a_replica_that_was_given_up_while_all_was_quiet()
    {
        _partition.Freeze(2);
        _partition.Wait(4);
        _partition.Miss(2);
        _partition.Wait(1);

        Write write = _partition.Send(Batches.Of("a"));
        _partition.Settle();

        Assert.Equal((false, 0), (write.Waits, write.Error));
    }

    /// <summary>Such a follower has said long ago that it has everything, and waits for more.</summary>
    [Fact]
    public void Find_all_living_replicas_in_sync_after_a_quiet_hour()
    {
        _partition.Miss(2);
        _partition.Settle();
        int version = _partition.State.Version;

        _partition.Wait(60);

        Assert.Equal([1, 3], _partition.State.InSync);
        Assert.Equal(version, _partition.State.Version);
    }

    [Fact]
    public void Fail_when_another_broker_leads()
    {
        Write all = _partition.Send(Batches.Of("a"));
        Write one = _partition.Send(Batches.Of("b"), acks: 1);
        _partition.Miss(1);
        _partition.Return(1);

        Assert.Equal(2, _partition.State.Leader);
        Assert.Equal((KafkaError.NotLeader, KafkaError.NotLeader), (all.Error, one.Error));
        Assert.Equal(KafkaError.NotLeader, _partition.Send(Batches.Of("c"), to: 1).Error);
    }

    [Fact]
    public void Fail_when_their_broker_is_given_up()
    {
        Write write = _partition.Send(Batches.Of("a"));
        _partition[1].Forget();

        Assert.Equal(KafkaError.NotLeader, write.Error);
        Assert.False(_partition[1].Leads);
    }

    [Fact]
    public void Are_stored_once_however_often_they_are_sent()
    {
        Write first = _partition.Send(Batches.Numbered(7, 0, 0, "a"));
        Write again = _partition.Send(Batches.Numbered(7, 0, 0, "a"));
        Assert.True(again.Waits);
        _partition.Settle();

        Assert.Equal((0, 0), (first.BaseOffset, again.BaseOffset));
        Assert.Equal((0, 0), (first.Error, again.Error));
        Assert.Equal(["a"], _partition.Read());
    }

    [Fact]
    public void Are_stored_once_even_if_their_leader_changes_in_between()
    {
        _partition.Send(Batches.Numbered(7, 0, 0, "a"));
        _partition.Settle();
        _partition.Miss(1);
        _partition.Settle();

        Write again = _partition.Send(Batches.Numbered(7, 0, 0, "a"));

        Assert.Equal((false, 0, 0L), (again.Waits, again.Error, again.BaseOffset));
        Assert.Equal(1, _partition.Leader.End);
    }

    [Fact]
    public void Are_refused_out_of_their_order()
    {
        _partition.Send(Batches.Numbered(7, 1, 0, "a"));

        Assert.Equal(KafkaError.OutOfOrderSequence, _partition.Send(Batches.Numbered(7, 1, 2, "c")).Error);
        Assert.Equal(KafkaError.InvalidProducerEpoch, _partition.Send(Batches.Numbered(7, 0, 1, "b")).Error);
        Assert.Equal(1, _partition.Leader.End);
    }

    [Fact]
    public void Come_to_every_disk_in_time_where_they_are_acknowledged_from_memory()
    {
        var lazy = new ReplicatedPartition(3, ("flush.messages", "1000"), ("flush.ms", "500"));
        Write write = lazy.Send(Batches.Of("a"));
        lazy.Pass();
        Assert.Equal((false, 0), (write.Waits, write.Error));
        Assert.All([1, 2, 3], b => Assert.Equal(0, lazy.OnDisk(b)));

        lazy.Wait(seconds: 1);
        lazy.Sync(1, 2, 3);

        Assert.All([1, 2, 3], b => Assert.Equal(1, lazy.OnDisk(b)));
    }
}
