using static Skep.Streams.Tests.Cluster.IncompleteReplicas;
using BrokerStanding = Skep.V1.BrokerStanding;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Skep 0.3.0 left the first records only on broker 1, which has not started since, so that no other broker knows it.</summary>
[Slow]
public sealed class A_replica_that_is_down_since_the_upgrade
{
    private const string Advice = "Start broker 1. If it cannot be started, remove its node, which gives up any records that only it has.";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Is_not_replaced_and_keeps_the_records_if_started_as_the_status_advises(bool othersRestart) =>
        SimulatedCluster.ForSeeds(3, 4, cluster =>
        {
            ModelPartition partition = Lost(cluster);
            if (othersRestart)
            {
                ReplaceLeadingManager(cluster);
                StopInTurn(cluster, 3, 2);
                cluster[2].Start();
                cluster[3].Start();
            }

            cluster.Scheduler.Run(60);
            partition.Write(3);
            Assert.Equal([1, 2, 3], partition.State.Replicas.Order());
            Assert.Contains(FindingsOf(cluster), static text => text.EndsWith($"not been compared. {Advice}", StringComparison.Ordinal));

            StartBroker1(cluster);

            Assert.Equal("broker 1 has them", AwaitReport(cluster, partition.State.Leader).Detail);
            Assert.Equal(0, LogOf(cluster[1], partition).Start);
        });

    [Theory]
    [InlineData(new[] { 3, 2 })]
    [InlineData(new[] { 3, 2, 4 })]
    public void Cannot_be_reassigned_away(int[] target) => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Down(cluster);

        Assert.Equal(
            $"broker 1 has not reported whether it has records that the leader lacks. {Advice}", Reassign(cluster, partition, target));
    });

    [Fact]
    public void Cannot_be_reassigned_away_if_another_follower_has_only_some_of_the_records() => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Written(cluster);
        cluster[2].Process.Run(() => SetStart(LogOf(cluster[2], partition), FirstKept / 2));
        UpgradeWithBroker3AsLeader(cluster, partition, incomplete: [3], static log => SetStart(log, FirstKept), followers: [2]);
        Assert.Equal("broker 2 has them", AwaitReport(cluster, 3).Detail);

        Assert.EndsWith(Advice, Reassign(cluster, partition, 2, 3), StringComparison.Ordinal);
    });

    [Fact]
    public void Cannot_be_removed_together_with_a_leader_that_has_not_reported_to_a_new_leading_manager() =>
        SimulatedCluster.ForSeeds(3, 4, cluster =>
        {
            ModelPartition partition = Down(cluster);
            cluster[3].Process.Freeze();
            ReplaceLeadingManager(cluster);
            cluster.Until("broker 2 has reported", () => cluster.Managers.Leader.Service.Reports.FaultsOf(2) is not null);

            Assert.NotNull(cluster.Managers.Leader.Service.Mover.FirstRecords.Refusal(cluster.Managers.Metadata, partition.Id, [2]));
        });

    [Fact]
    public void Cannot_be_reassigned_away_while_it_cannot_reach_the_leader() => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Down(cluster);
        cluster.Network.Block(cluster[1].Machine, cluster[3].Machine);
        StartBroker1(cluster);
        cluster.Scheduler.Run(10);

        Assert.Contains("Let broker 1 reach broker 3, or remove", Reassign(cluster, partition, 3, 2), StringComparison.Ordinal);
    });

    [Fact]
    public void Holds_back_a_move_that_the_managers_have_not_checked() => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Lost(cluster);

        partition.Move(3, 2, 4);
        cluster.Scheduler.Run(20);
        ReplaceLeadingManager(cluster);
        cluster.Scheduler.Run(20);
        partition.Write(3);
        Assert.Contains(1, partition.State.Replicas);

        StartBroker1(cluster);
        cluster.Until("it has moved", () => !partition.State.IsMoving, 30);
        Assert.Equal(0, LogOf(cluster[4], partition).Start);
    });

    [Fact]
    public void Does_not_keep_another_replica_from_being_replaced_for_writes() => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Lost(cluster);
        cluster[2].Kill();

        SetStandings(cluster, BrokerStanding.Lost, 2);

        cluster.Until("broker 4 is in sync", () => partition.State.InSync.Contains(4), 60);
        partition.Write(3);
        Assert.Contains(1, partition.State.Replicas);
        Assert.Contains(FindingsOf(cluster), static text => text.EndsWith(Advice, StringComparison.Ordinal));
    });

    [Theory]
    [InlineData(BrokerStanding.Active)]
    [InlineData(BrokerStanding.Drained)]
    public void Does_not_delay_moves_of_partitions_that_start_at_0(BrokerStanding ofBroker2) => SimulatedCluster.ForSeeds(3, 5, cluster =>
    {
        SetStandings(cluster, BrokerStanding.Drained, 4, 5); // so that the balancer moves nothing yet
        ModelPartition[] partitions = [.. Enumerable.Range(0, 10).Select(_ => cluster.Create([3, 2, 1]))];
        Array.ForEach(partitions, static partition => partition.Write(FirstKept + 1));
        cluster.Scheduler.Run(1);
        void SetStarts(SimulatedBroker broker) => Array.ForEach(partitions[..5], p => SetStart(LogOf(broker, p), FirstKept));
        cluster[2].Process.Run(() => SetStarts(cluster[2]));
        UpgradeWithBroker3AsLeader(cluster, partitions[0], incomplete: [3], _ => SetStarts(cluster[3]), followers: [2]);

        SetStandings(cluster, BrokerStanding.Active, 4, 5);
        SetStandings(cluster, BrokerStanding.Lost, 1);
        SetStandings(cluster, ofBroker2, 2);
        cluster.Scheduler.Run(60);

        Assert.Equal(partitions[..5], partitions.Where(static partition => partition.State.Replicas.Contains(1)));
        Assert.Equal(5, FindingsOf(cluster).Count(static text => text.EndsWith(Advice, StringComparison.Ordinal)));
    });

    [Fact]
    public void Is_replaced_after_the_removal_of_its_node() => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Lost(cluster);

        SetStandings(cluster, BrokerStanding.Removed, 1);

        AwaitReplacement(cluster, partition);
    });

    [Fact]
    public void Is_replaced_after_the_next_deletion() => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Lost(cluster);

        partition.AtALeader(static leader => leader.Delete(FirstKept + 1));

        AwaitReplacement(cluster, partition);
    });

    private static ModelPartition Written(SimulatedCluster cluster)
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(40);
        cluster.Scheduler.Run(1);
        return partition;
    }

    private static ModelPartition Down(SimulatedCluster cluster)
    {
        ModelPartition partition = Written(cluster);
        UpgradeWithBroker3AsLeader(cluster, partition, incomplete: [2, 3], static log => SetStart(log, FirstKept), followers: [2]);
        return partition;
    }

    private static ModelPartition Lost(SimulatedCluster cluster)
    {
        ModelPartition partition = Down(cluster);
        SetStandings(cluster, BrokerStanding.Lost, 1);
        cluster.Until("it is lost", () => cluster.Managers.Metadata.Brokers[1].Standing == BrokerStanding.Lost);
        return partition;
    }

    private static void StartBroker1(SimulatedCluster cluster)
    {
        SetStandings(cluster, BrokerStanding.Active, 1);
        A_follower_without_its_first_records.StartUpgraded(cluster[1]);
    }

    private static void SetStandings(SimulatedCluster cluster, BrokerStanding standing, params int[] brokers) =>
        Array.ForEach(brokers, broker => cluster.Managers.Standings[cluster[broker].Machine] = standing);

    private static void AwaitReplacement(SimulatedCluster cluster, ModelPartition partition) =>
        cluster.Until("it is replaced", () => partition.State.Replicas.Order().SequenceEqual([2, 3, 4]), 60);
}
