using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Tests.Metadata;

/// <summary>Moves of a partition to other brokers, and elections, by the managers' rules.</summary>
public sealed class Partitions_that_move
{
    private readonly ManagersAtWork _managers = new();

    public Partitions_that_move()
    {
        _managers.StartBrokers(5);
        _managers.Create("a", 1, [1, 2, 3]);
    }

    private PartitionState State => _managers.Partition(1);

    [Fact]
    public void Have_old_and_new_replicas_until_the_new_ones_are_in_sync()
    {
        int epoch = State.LeaderEpoch;
        _managers.Move(1, 1, 2, 4);

        Assert.Equal([1, 2, 3, 4], State.Replicas.Order());
        Assert.Equal([1, 2, 3], State.InSync);
        _managers.ChangeInSync(1, 0, 1, 2, 3, 4);

        Assert.Equal([1, 2, 4], State.Replicas);
        Assert.Equal([1, 2, 4], State.InSync);
        Assert.Equal((1, epoch + 1, false), (State.Leader, State.LeaderEpoch, State.IsMoving));
    }

    [Fact]
    public void Wait_for_all_new_replicas()
    {
        _managers.Move(1, 1, 4, 5);
        _managers.ChangeInSync(1, 0, 1, 2, 3, 4);

        Assert.True(State.IsMoving);
        Assert.Equal([1, 2, 3, 4], State.InSync.Order());
    }

    [Fact]
    public void Are_handed_over_when_their_leader_is_to_go()
    {
        int epoch = State.LeaderEpoch;
        _managers.Move(1, 4, 2, 3);
        Assert.Equal(1, State.Leader);
        _managers.ChangeInSync(1, 0, 1, 2, 3, 4);

        Assert.Equal((4, epoch + 2), (State.Leader, State.LeaderEpoch));
        Assert.Equal([4, 2, 3], State.Replicas);
    }

    [Fact]
    public void Need_no_more_replicas_in_sync_than_before()
    {
        _managers.Create("b", 2, [1]);
        _managers.Move(2, 1, 2, 3);

        Topic topic = _managers.State.Find(ManagersAtWork.Id(2))!;
        Assert.True(topic.Partitions[0].HasEnoughInSync(topic.MinInSync(0)));
        _managers.ChangeInSync(2, 0, 1, 2, 3);

        Assert.Equal(2, _managers.State.Find(ManagersAtWork.Id(2))!.MinInSync(0));
    }

    [Fact]
    public void Go_back_when_the_move_is_cancelled()
    {
        _managers.Move(1, 4, 5);
        _managers.Move(1);

        Assert.Equal([1, 2, 3], State.Replicas);
        Assert.False(State.IsMoving);
        Assert.Equal(KafkaError.NoReassignmentInProgress, _managers.Move(1).Error);
    }

    [Fact]
    public void Keep_a_new_replica_that_is_in_sync_until_the_former_ones_are_back()
    {
        _managers.Move(1, 4, 5);
        _managers.ChangeInSync(1, 0, 1, 2, 3, 4);
        _managers.Miss(3);
        _managers.Move(1);
        Assert.Equal([1, 2, 4], State.InSync.Order());

        _managers.Start("node 3", 3, _managers.EpochOf(3));
        _managers.Serve(3);
        _managers.ChangeInSync(1, 0, 1, 2, 3, 4);

        Assert.Equal([1, 2, 3], State.Replicas);
    }

    [Fact]
    public void Can_be_led_elsewhere_on_their_way()
    {
        _managers.Move(1, 1, 2, 4);
        _managers.Move(1, 1, 2, 5);
        Assert.Equal([1, 2, 3, 5], State.Replicas.Order());
        _managers.ChangeInSync(1, 0, 1, 2, 3, 5);

        Assert.Equal([1, 2, 5], State.Replicas);
    }

    [Fact]
    public void Change_their_order_at_once_also_while_a_replica_is_missing()
    {
        _managers.Miss(3);
        _managers.Move(1, 2, 3, 1);

        Assert.Equal([2, 3, 1], State.Replicas);
        Assert.Equal((1, false), (State.Leader, State.IsMoving));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 9)]
    public void Are_not_moved_to_a_broker_twice_or_to_an_unknown_one(int first, int second) =>
        Assert.Equal(KafkaError.InvalidReplicaAssignment, _managers.Move(1, first, second).Error);

    [Fact]
    public void Are_not_moved_to_a_broker_that_does_not_respond()
    {
        _managers.Miss(4);

        Assert.Equal(KafkaError.InvalidReplicaAssignment, _managers.Move(1, 1, 2, 4).Error);
    }

    [Fact]
    public void Do_not_move_if_they_have_changed_since_that_was_decided()
    {
        int version = State.Version;
        _managers.Miss(3);

        Assert.NotEqual(0, _managers.Do(ManagersAtWork.MoveOf(1, version, [1, 2, 4])).Error);
        Assert.False(State.IsMoving);
    }

    [Fact]
    public void Go_back_to_their_preferred_leader()
    {
        _managers.Miss(1);
        Assert.Equal(KafkaError.PreferredLeaderNotAvailable, _managers.Elect(1).Error);
        _managers.Start("node 1", 1, _managers.EpochOf(1));
        _managers.Serve(1);
        _managers.ChangeInSync(1, 0, 1, 2, 3);

        Assert.Equal(0, _managers.Elect(1).Error);
        Assert.Equal(1, State.Leader);
        Assert.Equal(KafkaError.ElectionNotNeeded, _managers.Elect(1).Error);
    }

    [Fact]
    public void Are_led_by_a_replica_that_may_lack_records_only_where_nothing_else_is_left()
    {
        Assert.Equal(KafkaError.ElectionNotNeeded, _managers.Elect(1, isUnclean: true).Error);
        _managers.Miss(3);
        _managers.Miss(2);
        _managers.Miss(1);
        Assert.Equal(KafkaError.EligibleLeadersNotAvailable, _managers.Elect(1, isUnclean: true).Error);
        _managers.Start("node 3", 3, _managers.EpochOf(3));
        _managers.Serve(3);
        Assert.Equal(PartitionState.NoLeader, State.Leader);

        Assert.Equal(0, _managers.Elect(1, isUnclean: true).Error);
        Assert.Equal((3, 3), (State.Leader, Assert.Single(State.InSync)));
    }

    [Fact]
    public void Are_not_led_by_a_broker_that_gave_their_records_away_and_is_back_from_a_backup()
    {
        BrokerStart start = _managers.State.Brokers[1].Start.Clone();
        (start.FolderEpoch, start.Epoch) = (_managers.EpochOf(1), 0);
        start.GivenAway.Add(new PartitionKey { Topic = Wire.Bytes(ManagersAtWork.Id(1)) });
        _managers.Do(new StreamsCommand { StartBroker = new StartBroker { NodeId = "node 1", Start = start } });

        Assert.Equal([2, 3], State.InSync);
        Assert.Empty(_managers.State.Brokers[1].Start.GivenAway);
    }

    [Fact]
    public void Let_a_removed_broker_vanish_whose_number_is_not_used_again()
    {
        void Stand(int broker, BrokerStanding standing) =>
            _managers.Do(new StreamsCommand { Standing = new ChangeStanding { Broker = broker, Standing = standing } });
        Stand(5, BrokerStanding.Removed);
        Stand(3, BrokerStanding.Removed);
        _managers.Miss(5);
        _managers.Miss(3);
        _managers.Do(new StreamsCommand { RemoveBroker = 5 });
        _managers.Do(new StreamsCommand { RemoveBroker = 3 });

        Assert.Equal([1, 2, 3, 4], _managers.State.Brokers.Keys);
        Assert.Equal(6, _managers.Start("node 6", 6).Number);
        var snapshot = new StreamsRecords { IsWhole = true, Records = { _managers.State.ToRecords() } };
        StreamsMetadata again = StreamsMetadata.Empty.With(snapshot);
        Assert.Equal(_managers.State.HighestRemoved, again.HighestRemoved);
    }
}
