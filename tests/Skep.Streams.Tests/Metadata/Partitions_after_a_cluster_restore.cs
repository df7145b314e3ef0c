using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Tests.Metadata;

/// <summary>A replica that was in sync at the time of the backup may have fallen behind since.</summary>
public sealed class Partitions_after_a_cluster_restore
{
    private readonly ManagersAtWork _managers = new();

    public Partitions_after_a_cluster_restore()
    {
        _managers.StartBrokers(3);
        _managers.Do(new StreamsCommand { SetLevel = StreamsLevel.Second });
    }

    private bool ElectsLongestLog => EligibleReplicas.NeedsLongestLog(_managers.Partition(1), _managers.State.IsAlive);

    [Fact]
    public void Have_no_leader_until_all_replicas_have_started()
    {
        _managers.Create("a", 1, [1, 2, 3]);
        _managers.Restore();

        foreach (int broker in (int[])[1, 2, 3])
        {
            Assert.False(ElectsLongestLog);
            Start(broker);
            Assert.Equal(PartitionState.NoLeader, _managers.Partition(1).Leader);
        }

        Assert.True(ElectsLongestLog);
    }

    [Fact]
    public void Still_wait_for_the_others_if_one_returns_empty()
    {
        _managers.Create("a", 1, [1, 2, 3]);
        _managers.Restore();

        _managers.Start("node 2", directory: 9);
        _managers.Serve(2);
        Start(3);

        Assert.False(ElectsLongestLog);
        Assert.Equal([1, 3], _managers.Partition(1).Suspect);
    }

    [Fact]
    public void Keep_the_targets_of_a_move_that_may_have_ended_since()
    {
        _managers.Create("a", 1, [1]);
        _managers.Move(1, 2);
        _managers.Restore();
        _managers.Do(new StreamsCommand { Standing = new ChangeStanding { Broker = 2, Standing = BrokerStanding.Removed } });

        var views = _managers.State.Brokers.Keys.ToDictionary(static id => id, static _ => default(BrokerView));

        Assert.Empty(Balancer.Next(_managers.State, views, sizeOf: static _ => 0));
    }

    [Fact]
    public void Wait_for_the_operator_if_a_replica_is_empty_because_it_may_have_moved()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();

        Start(1);
        _managers.Start("node 2", directory: 9);
        _managers.Serve(2);

        Assert.False(ElectsLongestLog);
    }

    [Fact]
    public void Recover_until_an_election_even_if_a_reassignment_is_canceled()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        Start(1);
        Start(3);

        _managers.Move(1, 1, 2, 3);
        _managers.Move(1);
        Assert.True(_managers.Partition(1).IsRecovering);

        _managers.Elect(1, isUnclean: true);
        Assert.Empty(_managers.Partition(1).Recovered);
    }

    [Fact]
    public void Get_later_leader_epochs_from_a_later_restore_of_the_same_backup()
    {
        _managers.Create("a", 1, [1, 2]);

        Assert.True(EpochAfter(TimeSpan.FromMinutes(11)) >= EpochAfter(TimeSpan.FromMinutes(1)) + 600);

        int EpochAfter(TimeSpan age)
        {
            var backup = new StreamsBackup { Records = { _managers.State.ToRecords() } };
            _ = RestoredStreams.Groups(backup, age);
            return backup.Records.Single(static record => record.Partition is not null).Partition.LeaderEpoch;
        }
    }

    private void Start(int broker)
    {
        _managers.Start($"node {broker}", (byte)broker, _managers.EpochOf(broker));
        _managers.Serve(broker);
    }
}
