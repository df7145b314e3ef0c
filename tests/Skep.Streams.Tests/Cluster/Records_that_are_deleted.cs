namespace Skep.Streams.Tests.Cluster;

[Slow]
public sealed class Records_that_are_deleted
{
    [Fact]
    public void Stay_deleted_when_the_leader_dies_as_soon_as_it_has_said_so() => SimulatedCluster.ForSeeds(20, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(30);
        cluster.Scheduler.Run(1);

        partition.DeleteRecords();
        cluster.Scheduler.Run(cluster.Random.NextDouble() * 0.05);
        Array.ForEach(cluster.Brokers, static b => b.LosePower());
        cluster.Scheduler.Run(6);
        cluster.Heal();

        cluster.Scheduler.Run(1);
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Leave_the_disks_of_followers_also_in_a_quiet_topic() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3], ("retention.ms", "5000"));
        partition.Write(30);

        cluster.Until("no segment is left", () => cluster.Brokers.All(static b => b.Segments().Length == 0), seconds: 40);
    });

    [Fact]
    public void Are_not_those_without_a_timestamp() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3], ("segment.bytes", "100"));
        partition.HasTimestamps = false;
        partition.Write(10);

        cluster.Scheduler.Run(65);

        partition.CheckAllReplicas();
    });
}
