using Skep.Streams.Brokers;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using static Skep.Streams.Tests.Cluster.IncompleteReplicas;
using static Skep.Streams.Tests.Cluster.OldLeaderScenario;
using BrokerStanding = Skep.V1.BrokerStanding;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

/// <summary>When the managers move or replace the upgraded follower of <see cref="OldLeaderScenario"/>.</summary>
[Slow]
public sealed class An_upgraded_replica_that_should_leave_an_old_leader
{
    private const string AdviceWhileDown =
        "Start broker 1. If it cannot be started, remove its node, which gives up any records that only it has.";

    [Fact]
    public void Cannot_be_reassigned_while_only_it_has_the_first_records() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Reported(cluster);

        Assert.Equal(
            "broker 1 has first records that the leader lacks. Upgrade broker 3 first.",
            Reassign(cluster, partition, 3, 2));
        Assert.Null(Reassign(cluster, partition, 3, 1, 2));
    });

    [Theory]
    [InlineData(3)]
    [InlineData(60)]
    public void Cannot_be_reassigned_away_while_it_cannot_reach_the_leader_after_its_restart(int seconds) =>
        SimulatedCluster.ForSeeds(3, 3, cluster =>
        {
            ModelPartition partition = Reported(cluster);
            RestartBroker1ApartFromTheLeader(cluster);
            cluster.Scheduler.Run(seconds);

            Assert.StartsWith("broker 1 has not reported whether", Reassign(cluster, partition, 3, 2), StringComparison.Ordinal);
        });

    [Fact]
    public void Is_not_replaced_if_it_dies_again_before_it_has_reached_the_leader() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Reported(cluster);
        RestartBroker1ApartFromTheLeader(cluster);
        cluster.Scheduler.Run(3);
        cluster[1].Kill();

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Lost;
        cluster.Scheduler.Run(60);

        Assert.Equal([1, 3], partition.State.Replicas.Order());
    });

    [Fact]
    public void Is_not_replaced_while_it_is_frozen_before_it_has_reached_the_leader() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Reported(cluster);
        RestartBroker1ApartFromTheLeader(cluster);
        cluster.Scheduler.Run(3);
        cluster[1].Process.Freeze();
        cluster.Network.Heal();

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Lost;
        cluster.Scheduler.Run(60);

        Assert.Equal([1, 3], partition.State.Replicas.Order());
        Assert.Contains(FindingsOf(cluster), static text => text.EndsWith(AdviceWhileDown, StringComparison.Ordinal));
    });

    [Fact]
    public void Is_not_replaced_if_it_has_not_returned_since_it_led() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Written(cluster);
        cluster[1].Kill();
        cluster.Until("broker 3 leads", () => partition.State.Leader == 3, 20);

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Lost;
        cluster.Scheduler.Run(60);

        Assert.Equal([1, 3], partition.State.Replicas.Order());
        Assert.Contains(FindingsOf(cluster), static text => text.EndsWith(AdviceWhileDown, StringComparison.Ordinal));
        Assert.EndsWith(AdviceWhileDown, Reassign(cluster, partition, 3, 2), StringComparison.Ordinal);

        UpgradeBroker3(cluster, partition);
        cluster.Until("it is replaced", () => partition.State.Replicas.Order().SequenceEqual([2, 3]), 60);
    });

    [Fact]
    public void Is_still_not_replaced_after_the_upgrade_of_a_leader_that_may_lack_records() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = LostUnderIncompleteLeader(cluster);

        UpgradeBroker3(cluster, partition);
        cluster.Scheduler.Run(60);

        Assert.Equal([1, 3], partition.State.Replicas.Order());
        Assert.Contains(FindingsOf(cluster), static text => text.EndsWith(AdviceWhileDown, StringComparison.Ordinal));
    });

    [Fact]
    public void Keeps_its_records_if_started_as_the_status_advises() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = LostUnderIncompleteLeader(cluster);

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Active;
        A_follower_without_its_first_records.StartUpgraded(cluster[1]);
        AwaitInSync(cluster, partition, 1);
        UpgradeBroker3(cluster, partition);

        partition.CheckAllReplicas();
        Assert.Equal(0, LogOf(cluster[3], partition).Start);
    });

    [Fact]
    public void Is_replaced_without_a_report_if_the_leader_is_older_still() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        cluster.Managers.PreviousLevel = StreamsLevel.First;
        ModelPartition partition = Written(cluster);
        cluster[1].Kill();

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Lost;

        cluster.Until("it is replaced", () => partition.State.Replicas.Order().SequenceEqual([2, 3]), 60);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Is_replaced_if_it_has_nothing_that_the_leader_lacks(bool isKilled) => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Written(cluster);
        UpgradeBroker1(cluster, partition, static () => { });
        cluster.Scheduler.Run(6);
        (isKilled ? (Action)cluster[1].Kill : cluster[1].Stop)();

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Lost;

        cluster.Until("it is replaced", () => partition.State.Replicas.Order().SequenceEqual([2, 3]), 60);
    });

    [Fact]
    public void Can_be_reassigned_away_right_after_its_restart_if_the_leader_lacks_nothing() => SimulatedCluster.ForSeeds(5, 3, cluster =>
    {
        ModelPartition partition = Written(cluster);
        UpgradeBroker1(cluster, partition, static () => { });

        Assert.Null(Reassign(cluster, partition, 3, 2));
        cluster.Until("it has moved", () => partition.State.Replicas.SequenceEqual([3, 2]), 30);
    });

    [Fact]
    public void Is_not_drained_while_its_full_disk_keeps_it_from_catching_up() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Written(cluster, ("retention.bytes", "1000000000"));
        UpgradeBroker1(cluster, partition, () => SetStartOfBroker3(cluster, partition, FirstKept));
        StopInTurn(cluster, 1);
        partition.Write(40);
        cluster[1].Disk.BallastBytes += cluster[1].Disk.Capacity.FreeBytes;
        cluster[1].Start();

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Drained;
        cluster.Scheduler.Run(60);

        Assert.True(cluster.Reports(1, Kind.DiskFull));
        Assert.Equal([1, 3], partition.State.Replicas.Order());
    });

    [Fact]
    public void Keeps_the_partitions_that_its_report_has_no_room_for() => SimulatedCluster.ForSeeds(1, 3, cluster =>
    {
        cluster.Managers.Standings[cluster[2].Machine] = BrokerStanding.Drained; // so that the balancer moves nothing
        ModelPartition[] partitions =
            [.. Enumerable.Range(0, BrokerFaults.MaxLeaderLacksFirstRecords + 2).Select(_ => cluster.Create([1, 3], OneInSync))];
        RegisterBroker3AsPreviousRelease(cluster, partitions[^1]);
        Array.ForEach(partitions, static partition => partition.Write(FirstKept + 1));
        cluster.Scheduler.Run(1);
        StopInTurn(cluster, 1);
        cluster.Until("broker 3 leads", () => partitions.All(static partition => partition.State.Leader == 3));
        Array.ForEach(partitions[1..], partition => SetStartOfBroker3(cluster, partition, FirstKept));
        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Drained; // so that it leads none of them
        A_follower_without_its_first_records.StartUpgraded(cluster[1], partitions.Length);
        cluster.Scheduler.Run(7);

        StartComparisonGuard guard = cluster.Managers.Leader.Service.Mover.StartComparison;
        Assert.Equal(BrokerFaults.MaxLeaderLacksFirstRecords, cluster[1].Broker!.Faults.List().Count);
        Assert.Equal(partitions[1..], partitions.Where(p => guard.Refusal(cluster.Managers.Metadata, p.Id, [3]) is not null));
    });

    [Theory]
    [InlineData(BrokerStanding.Drained, true)]
    [InlineData(BrokerStanding.Lost, true)]
    [InlineData(BrokerStanding.Removed, false)]
    public void Is_replaced_only_after_its_removal_if_it_is_down_and_a_new_leading_manager_has_no_report(
        BrokerStanding standing, bool stays) => SimulatedCluster.ForSeeds(3, 3, cluster =>
        {
            ModelPartition partition = Reported(cluster);
            StopInTurn(cluster, 1);
            ReplaceLeadingManager(cluster);

            cluster.Managers.Standings[cluster[1].Machine] = standing;
            cluster.Scheduler.Run(60);

            Assert.Equal(stays, partition.State.Replicas.Contains(1));
        });

    [Fact]
    public void Stays_if_a_move_has_started_before_its_report() => SimulatedCluster.ForSeeds(5, 3, cluster =>
    {
        ModelPartition partition = Written(cluster);
        StartStalledMove(cluster, partition);

        UpgradeBroker1(cluster, partition, () => SetStartOfBroker3(cluster, partition, FirstKept));
        AwaitReportOfBroker1(cluster);

        Assert.Equal([1, 3], partition.State.Replicas.Order());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Holds_back_a_running_move_until_it_has_compared_its_start(bool leaderLacksRecords) =>
        SimulatedCluster.ForSeeds(5, 3, cluster =>
        {
            ModelPartition partition = Written(cluster);
            StartStalledMove(cluster, partition);
            StopInTurn(cluster, 1);
            cluster.Until("broker 3 leads", () => partition.State.Leader == 3);
            SetStartOfBroker3(cluster, partition, leaderLacksRecords ? FirstKept : 0);

            cluster.Network.Heal();
            cluster.Scheduler.Run(30);
            partition.Write(3);
            Assert.Contains(1, partition.State.Replicas);

            A_follower_without_its_first_records.StartUpgraded(cluster[1]);
            cluster.Until("the move has ended", () => !partition.State.IsMoving, 30);
            Assert.Equal(leaderLacksRecords ? [1, 3] : [2, 3], partition.State.Replicas.Order());
        });

    [Fact]
    public void Leaves_the_in_sync_replicas_while_it_holds_back_a_move() => SimulatedCluster.ForSeeds(5, 3, cluster =>
    {
        ModelPartition partition = Written(cluster);
        StartStalledMove(cluster, partition);
        cluster.Network.Block(cluster[1].Machine, cluster[3].Machine);
        ElectPreferred(cluster, partition);
        cluster.Until("broker 3 leads", () => partition.State.Leader == 3);

        cluster.Network.Heal();
        cluster.Network.Block(cluster[1].Machine, cluster[3].Machine);

        partition.Write(3, withinSeconds: 60);
        Assert.Equal([3], partition.State.InSync);
        Assert.Contains(1, partition.State.Replicas);
    });

    [Fact]
    public void Holds_back_only_one_replica_of_a_move_and_if_possible_a_new_one() => SimulatedCluster.ForSeeds(5, 4, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 3, 4], ("min.insync.replicas", "2"));
        RegisterBroker3AsPreviousRelease(cluster, partition);
        partition.Write(10);
        StopInTurn(cluster, 1);
        cluster.Network.Block(cluster[2].Machine, cluster[3].Machine);
        StopInTurn(cluster, 4);
        cluster.Network.Block(cluster[4].Machine, cluster[3].Machine);
        cluster[4].Start();
        partition.Move(3, 4, 2);
        cluster.Scheduler.Run(5);

        var bothJoin = new V1.InSyncChange { InSync = { ((int[])[3, 4, 2]).Select(static id => new V1.BrokerEpoch { Broker = id }) } };
        V1.InSyncChange? allowed =
            cluster.Managers.Leader.Service.Mover.StartComparison.Restrict(cluster.Managers.Metadata, partition.Id, bothJoin);
        Assert.Equal([3, 4], allowed!.InSync.Select(static member => member.Broker));

        // Either may catch up first.
        cluster.Network.Heal();
        partition.Write(3, withinSeconds: 20);
        Assert.Equal(2, partition.State.InSync.Length);
        Assert.Contains(1, partition.State.Replicas);
    });

    [Fact]
    public void Can_be_reassigned_away_from_other_partitions() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        Reported(cluster);
        ModelPartition other = cluster.Create([3, 1]);
        cluster.Scheduler.Run(10);

        Assert.Null(Reassign(cluster, other, 3, 2));
    });

    [Fact]
    public void Is_drained_only_when_all_records_can_be_copied_even_after_a_restart() => SimulatedCluster.ForSeeds(5, 3, cluster =>
    {
        ModelPartition partition = Reported(cluster);

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Drained;
        cluster.Scheduler.Run(60);
        RestartBroker1ApartFromTheLeader(cluster);
        cluster.Scheduler.Run(60);
        cluster.Network.Heal();
        cluster.Scheduler.Run(60);
        Assert.Contains(1, partition.State.Replicas);

        UpgradeBroker3(cluster, partition);
        cluster.Until("it is drained", () => !partition.State.Replicas.Contains(1), 120);
        Assert.Contains(partition.State.Replicas, broker => LogOf(cluster[broker], partition).Start == 0);
    });

    private static ModelPartition LostUnderIncompleteLeader(SimulatedCluster cluster)
    {
        ModelPartition partition = Written(cluster);
        cluster[1].Kill();
        cluster.Until("broker 3 leads", () => partition.State.Leader == 3, 20);
        SetStartOfBroker3(cluster, partition, FirstKept);
        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Lost;
        cluster.Scheduler.Run(60);
        return partition;
    }

    private static void StartStalledMove(SimulatedCluster cluster, ModelPartition partition)
    {
        cluster.Network.Block(cluster[2].Machine, cluster[1].Machine);
        cluster.Network.Block(cluster[2].Machine, cluster[3].Machine);
        partition.Move(3, 2);
        cluster.Until("the move has started", () => partition.State.IsMoving);
    }

    private static void RestartBroker1ApartFromTheLeader(SimulatedCluster cluster)
    {
        StopInTurn(cluster, 1);
        cluster.Network.Block(cluster[1].Machine, cluster[3].Machine);
        cluster[1].Start();
    }
}
