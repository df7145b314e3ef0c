using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Tests.Metadata;

/// <summary>Brokers 1, 2 and 3 die one after the other.</summary>
public sealed class Eligible_replicas
{
    private readonly ManagersAtWork _managers = new();

    [Fact]
    public void Are_those_that_left_when_too_few_remained_to_commit()
    {
        DieOneByOne(StreamsLevel.Second);

        Assert.Equal([2], _managers.Partition(1).Eligible);
        Assert.Equal(PartitionState.NoLeader, Restart(1));
        Assert.Equal(2, Restart(2));
        Assert.Equal([3], _managers.Partition(1).Eligible);
    }

    [Fact]
    public void Do_not_exist_while_a_manager_of_the_release_applies_the_same_commands()
    {
        DieOneByOne(StreamsLevel.First);

        Assert.Empty(_managers.Partition(1).Eligible);
        Assert.Equal(PartitionState.NoLeader, Restart(2));
    }

    [Fact]
    public void Are_not_eligible_with_an_empty_data_directory()
    {
        DieOneByOne(StreamsLevel.Second);

        _managers.Start("node 2", directory: 22);
        _managers.Serve(2);

        Assert.Equal(PartitionState.NoLeader, _managers.Partition(1).Leader);
    }

    [Fact]
    public void Are_forgotten_before_a_leader_commits_by_a_lower_minimum()
    {
        DieOneByOne(StreamsLevel.Second);

        _managers.Do(new StreamsCommand
        {
            Settings = new ChangeSettings { Topic = Wire.Bytes(ManagersAtWork.Id(1)), Set = { ["min.insync.replicas"] = "1" } },
        });

        Assert.Equal(PartitionState.NoLeader, Restart(2));
    }

    [Theory]
    [InlineData(StreamsLevel.Second, StreamsLevel.Second, StreamsLevel.Second)]
    [InlineData(StreamsLevel.First, StreamsLevel.Second, StreamsLevel.First)]
    [InlineData(StreamsLevel.Second, 0, StreamsLevel.First)]
    [InlineData(null, StreamsLevel.Second, StreamsLevel.First)]
    public void Begin_when_all_managers_and_brokers_support_them(int? ofManagers, int ofBroker, int wanted)
    {
        _managers.Do(
            new StreamsCommand { StartBroker = new StartBroker { NodeId = "node", Start = new BrokerStart { Level = ofBroker } } });

        Assert.Equal(wanted, StreamsLevel.Wanted(_managers.State, ofManagers));
    }

    [Theory]
    [InlineData(StreamsLevel.Third, new int[0])]
    [InlineData(StreamsLevel.Fourth, new[] { 3 })]
    public void Stay_suspect_after_the_election_of_the_longest_log_until_enough_are_in_sync(int level, int[] suspect)
    {
        DieOneByOne(level);
        foreach (int broker in (int[])[2, 3])
        {
            BrokerStart start = _managers.State.Brokers[broker].Start.Clone();
            (start.FolderEpoch, start.AllSuspect) = (_managers.EpochOf(broker), true);
            _managers.Do(new StreamsCommand { StartBroker = new StartBroker { NodeId = $"node {broker}", Start = start } });
            _managers.Serve(broker);
        }

        var election = new ElectLeader
        {
            Partition = new PartitionKey { Topic = Wire.Bytes(ManagersAtWork.Id(1)) },
            IsUnclean = true,
            Longest = new BrokerEpoch { Broker = 2, Epoch = _managers.EpochOf(2) },
            LeaderEpoch = _managers.Partition(1).LeaderEpoch,
        };
        _managers.Do(new StreamsCommand { Elect = election });

        Assert.Equal(2, _managers.Partition(1).Leader);
        Assert.Equal(suspect, _managers.Partition(1).Suspect);
        Restart(1);
        _managers.ChangeInSync(1, 0, 1, 2);
        Assert.Empty(_managers.Partition(1).Suspect);
    }

    [Theory]
    [InlineData(StreamsLevel.Third, new int[0])]
    [InlineData(StreamsLevel.Fourth, new[] { 4 })]
    public void Stay_replicas_when_the_move_that_added_them_is_cancelled(int level, int[] eligible)
    {
        _managers.Do(new StreamsCommand { SetLevel = level });
        _managers.StartBrokers(5);
        _managers.Create("a", 1, [1, 2, 3]);
        _managers.Move(1, 1, 4, 5);
        _managers.ChangeInSync(1, 0, 1, 4);
        _managers.Miss(4);

        _managers.Move(1);

        Assert.Equal(eligible, _managers.Partition(1).Eligible);
        _managers.ChangeInSync(1, 0, 1, 2, 3);
        Assert.Equal([1, 2, 3], _managers.Partition(1).Replicas);
    }

    private void DieOneByOne(int level)
    {
        _managers.Do(new StreamsCommand { SetLevel = level });
        _managers.StartBrokers(3);
        _managers.Create("a", 1, [1, 2, 3]);
        Array.ForEach([1, 2, 3], broker => _managers.Miss(broker));
    }

    // Returns who leads then.
    private int Restart(int broker)
    {
        _managers.Start($"node {broker}", (byte)broker, _managers.EpochOf(broker));
        _managers.Serve(broker);
        return _managers.Partition(1).Leader;
    }
}
