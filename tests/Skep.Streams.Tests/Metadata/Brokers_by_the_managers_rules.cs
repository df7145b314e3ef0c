using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;

namespace Skep.Streams.Tests.Metadata;

/// <summary>What a start, a loss and a return of a broker mean for its partitions.</summary>
public sealed class Brokers_by_the_managers_rules
{
    private readonly ManagersAtWork _managers = new();

    public Brokers_by_the_managers_rules()
    {
        _managers.StartBrokers(3);
        _managers.Create("a", 1, [1, 2, 3]);
    }

    [Fact]
    public void Get_a_number_that_they_keep_and_an_epoch_that_rises()
    {
        Outcome known = _managers.Start("node 2", 2, directoryEpoch: _managers.EpochOf(2));
        Outcome added = _managers.Start("node 4", 4);

        Assert.Equal((2, 4), (known.Number, added.Number));
        Assert.True(added.Epoch > known.Epoch);
        Assert.False(_managers.State.IsAlive(2));
    }

    [Fact]
    public void Leave_the_in_sync_replicas_when_they_are_missed_and_another_one_leads()
    {
        _managers.Miss(1);

        PartitionState state = _managers.Partition(1);
        Assert.Equal((2, 2), (state.Leader, state.LeaderEpoch));
        Assert.Equal([2, 3], state.InSync);
    }

    [Fact]
    public void Are_missed_only_in_the_life_that_was_meant()
    {
        long former = _managers.EpochOf(1);
        _managers.Start("node 1", 1, former);
        _managers.Serve(1);

        Assert.Equal(KafkaError.StaleBrokerEpoch, _managers.Miss(1, former).Error);
        Assert.True(_managers.State.IsAlive(1));
    }

    [Fact]
    public void Serve_only_in_their_latest_life()
    {
        long former = _managers.EpochOf(1);
        _managers.Start("node 1", 1, former);

        Assert.Equal(KafkaError.StaleBrokerEpoch, _managers.Serve(1, former).Error);
        Assert.Equal(KafkaError.StaleBrokerEpoch, _managers.Serve(9, 1).Error);
        Assert.False(_managers.State.IsAlive(1));
    }

    [Fact]
    public void Stay_in_sync_but_do_not_lead_when_they_start_again_before_anyone_has_missed_them()
    {
        _managers.Start("node 1", 1, _managers.EpochOf(1));

        Assert.Equal([1, 2, 3], _managers.Partition(1).InSync);
        Assert.Equal(2, _managers.Partition(1).Leader);
    }

    [Fact]
    public void Leave_the_in_sync_replicas_of_a_topic_that_does_not_sync_each_batch_when_they_start_again()
    {
        _managers.Do(new V1.StreamsCommand
        {
            Settings = new V1.ChangeSettings
            {
                Topic = Wire.Bytes(ManagersAtWork.Id(1)),
                Set = { ["flush.messages"] = "1000" },
            },
        });
        _managers.Start("node 1", 1, _managers.EpochOf(1));

        Assert.Equal([2, 3], _managers.Partition(1).InSync);
    }

    [Theory]
    [InlineData(1, 2, 3)]
    [InlineData(2, 3, 1)]
    [InlineData(3, 1, 2)]
    public void Have_every_record_when_all_start_again_and_one_has_lost_its_data(int first, int second, int third)
    {
        foreach (int broker in (int[])[first, second, third])
        {
            _managers.Start($"node {broker}", broker == 2 ? (byte)9 : (byte)broker, broker == 2 ? 0 : _managers.EpochOf(broker));
            _managers.Serve(broker);
        }

        PartitionState state = _managers.Partition(1);
        Assert.Equal([1, 3], state.InSync.Order());
        Assert.Contains(state.Leader, state.InSync);
    }

    [Fact]
    public void Lead_again_with_their_own_directory_if_nobody_else_has_all_records()
    {
        long former = LeaveAlone(1);
        Assert.Equal(PartitionState.NoLeader, _managers.Partition(1).Leader);

        _managers.Serve(2);
        Assert.Equal(PartitionState.NoLeader, _managers.Partition(1).Leader);
        _managers.Start("node 1", 1, former);
        _managers.Serve(1);

        Assert.Equal(1, _managers.Partition(1).Leader);
    }

    [Theory]
    [InlineData(9, 0)] // another directory
    [InlineData(1, 1)] // a copy of the own one, from before the last start
    public void Do_not_lead_with_a_directory_that_lacks_records(byte directory, long directoryEpoch)
    {
        _managers.Start("node 1", 1, _managers.EpochOf(1));
        _managers.Serve(1);
        _managers.ChangeInSync(1, 0, 1, 2, 3);
        LeaveAlone(1);

        _managers.Start("node 1", directory, directoryEpoch);
        _managers.Serve(1);

        Assert.Equal(PartitionState.NoLeader, _managers.Partition(1).Leader);
        Assert.Empty(_managers.Partition(1).InSync);
    }

    [Fact]
    public void Come_in_again_when_the_leader_asks_for_it()
    {
        _managers.Miss(3);
        _managers.Start("node 3", 3, _managers.EpochOf(3));
        _managers.ChangeInSync(1, 0, 1, 2, 3);
        Assert.Equal([1, 2], _managers.Partition(1).InSync);

        _managers.Serve(3);
        _managers.ChangeInSync(1, 0, 1, 2, 3);

        Assert.Equal([1, 2, 3], _managers.Partition(1).InSync);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, -1)]
    [InlineData(2, 0)]
    public void Ask_in_vain_for_partitions_that_are_not_there(byte topic, int index) =>
        Assert.Equal(KafkaError.UnknownTopicOrPartition, _managers.ChangeInSync(topic, index, 1).Error);

    [Fact]
    public void Get_blocks_of_producer_ids_that_never_come_twice()
    {
        long first = _managers.Do(new V1.StreamsCommand { TakeProducerIds = 1000 }).Number;
        long second = _managers.Do(new V1.StreamsCommand { TakeProducerIds = 1000 }).Number;

        Assert.Equal((1, 1001), (first, second));
    }

    // All others go first.
    private long LeaveAlone(int broker)
    {
        foreach (int other in new[] { 1, 2, 3 }.Where(b => b != broker))
        {
            _managers.Miss(other);
        }

        long epoch = _managers.EpochOf(broker);
        _managers.Miss(broker);
        Assert.Equal([broker], _managers.Partition(1).InSync);
        return epoch;
    }
}
