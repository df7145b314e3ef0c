using static Skep.Streams.Tests.Cluster.IncompleteReplicas;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Such a reassignment ends without a copy, so only the managers can keep it from dropping a log's first records.</summary>
[Slow]
public sealed class A_reassignment_that_only_removes_replicas
{
    private const string LacksRecords = "has offsets 0 to 9, which broker 3 lacks";

    [Fact]
    public void Is_refused_on_the_last_report_of_a_broker_that_is_down() => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Reported(cluster);
        StopInTurn(cluster, 1, 2, 3);

        Assert.Contains(LacksRecords, Reassign(cluster, partition, 3), StringComparison.Ordinal);
        Assert.Equal([1, 2, 3], partition.State.Replicas);
    });

    [Fact]
    public void Is_refused_while_all_remaining_brokers_are_down_and_a_new_leading_manager_has_no_report() =>
        SimulatedCluster.ForSeeds(3, 4, cluster =>
        {
            ModelPartition partition = Reported(cluster);
            StopInTurn(cluster, 1, 2, 3);
            ReplaceLeadingManager(cluster);
            cluster.Scheduler.Run(5);

            Assert.Equal(
                "none of the remaining brokers responds: start one of them, or add one that does", Reassign(cluster, partition, 3));

            cluster[3].Start();
            cluster.Until("it is back", () => cluster.Managers.Metadata.IsAlive(3));
            Assert.Contains(LacksRecords, Reassign(cluster, partition, 3), StringComparison.Ordinal);
            Assert.Equal([1, 2, 3], partition.State.Replicas);
        });

    [Fact]
    public void Is_refused_while_the_remaining_broker_is_frozen_and_a_new_leading_manager_has_no_report() =>
        SimulatedCluster.ForSeeds(3, 4, cluster =>
        {
            ModelPartition partition = Reported(cluster);
            cluster[3].Process.Freeze();
            ReplaceLeadingManager(cluster);

            ReassignUntilAManagerResponds(cluster, partition, 3);

            Assert.Equal([1, 2, 3], partition.State.Replicas);
        });

    [Fact]
    public void Waits_for_the_report_to_a_new_leading_manager() => SimulatedCluster.ForSeeds(10, 4, cluster =>
    {
        ModelPartition partition = Reported(cluster);
        cluster[3].Process.Freeze();
        ReplaceLeadingManager(cluster);
        cluster.Scheduler.After(TimeSpan.FromSeconds(1), null, cluster.Heal);

        Assert.Contains(LacksRecords, ReassignUntilAManagerResponds(cluster, partition, 3), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(0.3)]
    public void Is_refused_right_after_a_restart_of_the_remaining_broker(double seconds) => SimulatedCluster.ForSeeds(5, 4, cluster =>
    {
        ModelPartition partition = Reported(cluster);
        StopInTurn(cluster, 1, 2, 3);
        cluster[3].Start();
        cluster.Until("it is back", () => cluster.Managers.Metadata.IsAlive(3));
        cluster.Scheduler.Run(seconds);

        Assert.Contains(LacksRecords, Reassign(cluster, partition, 3), StringComparison.Ordinal);
    });

    [Fact]
    public void Is_accepted_right_after_a_restart_if_the_remaining_broker_has_all_records() => SimulatedCluster.ForSeeds(5, 4, cluster =>
    {
        ModelPartition partition = Reported(cluster);
        StopInTurn(cluster, 1);
        cluster[1].Start();
        cluster.Until("it is back", () => cluster.Managers.Metadata.IsAlive(1));

        Assert.Null(Reassign(cluster, partition, 1));

        cluster.Until("it has moved", () => partition.State.Replicas is [1], 30);
        Assert.Equal(0, LogOf(cluster[1], partition).Start);
    });

    private static ModelPartition Reported(SimulatedCluster cluster)
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        AwaitReport(cluster, 3);
        cluster.Scheduler.Run(2);
        return partition;
    }

    private static string? ReassignUntilAManagerResponds(SimulatedCluster cluster, ModelPartition partition, params int[] target)
    {
        for (int attempt = 0; attempt < 100; attempt++)
        {
            if (SendReassignment(cluster, partition, target) is { Responses: [{ Partitions: [var result] }] })
            {
                return result.ErrorMessage;
            }

            cluster.Scheduler.Run(0.05);
        }

        throw new TimeoutException("no manager has responded");
    }
}
