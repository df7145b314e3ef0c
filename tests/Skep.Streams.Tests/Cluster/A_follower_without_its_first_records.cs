using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using BrokerFault = Skep.V1.BrokerFault;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Skep 0.3.0 could leave such a follower in sync, and as a leader it made the other replicas delete those records.</summary>
[Slow]
public sealed class A_follower_without_its_first_records
{
    private const int FirstKept = 10;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Copies_the_log_again_after_its_upgrade_before_it_can_lead(bool losesPower) => SimulatedCluster.ForSeeds(10, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);

        StopBroker3(cluster, partition);
        StartUpgraded(cluster[3]);
        if (losesPower)
        {
            cluster.Scheduler.Run(cluster.Random.NextDouble() * 0.1);
            cluster[3].LosePower();
            cluster.Heal();
        }

        cluster.Scheduler.Run(4);
        Assert.True(losesPower || cluster.Reports(3, Kind.MissingFirstRecords, isResolved: true));
        partition.Move(3, 1, 2);
        cluster.Until("it leads", () => partition.State.Leader == 3, 30);
        partition.Write(1);
        partition.CheckAllReplicas();
        Assert.All(cluster.Brokers, broker => Assert.Equal(0, LogOf(broker, partition).Start));
    });

    [Fact]
    public void Does_not_lead_after_its_upgrade_while_the_others_are_frozen() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);
        StopBroker3(cluster, partition);
        cluster[1].Process.Freeze();
        cluster[2].Process.Freeze();

        StartUpgraded(cluster[3]);
        cluster.Scheduler.Run(15);
        Assert.Equal(PartitionState.NoLeader, partition.State.Leader);

        // The check survives a restart, and does not count as a salvage in elections.
        cluster[3].LosePower();
        cluster[3].Start();
        Assert.Equal((true, false), (LogOf(cluster[3], partition).IsStartUnchecked, LogOf(cluster[3], partition).IsStartUncertain));

        cluster.Heal();
        partition.Write(1, withinSeconds: 20);
        partition.CheckAllReplicas();
        Assert.All(cluster.Brokers, broker => Assert.Equal(0, LogOf(broker, partition).Start));
    });

    [Fact]
    public void Stays_out_of_sync_after_its_upgrade_until_its_full_disk_has_space() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);
        StopBroker3(cluster, partition);
        StartUpgraded(cluster[3]);
        cluster[3].Disk.BallastBytes += cluster[3].Disk.Capacity.FreeBytes;

        cluster.Scheduler.Run(15);
        Assert.True(cluster.Reports(3, Kind.DiskFull));
        Assert.DoesNotContain(3, partition.State.InSync);

        cluster.Heal();
        partition.CheckAllReplicas();
        Assert.Equal(0, LogOf(cluster[3], partition).Start);
    });

    [Fact]
    public void Keeps_its_log_in_an_upgrade_if_the_leader_has_deleted_them_too() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);
        partition.AtALeader(static leader => leader.Delete(FirstKept));
        cluster.Scheduler.Run(1);

        StopBroker3(cluster, partition);
        StartUpgraded(cluster[3]);
        int truncations = LogOf(cluster[3], partition).Truncations;
        cluster.Scheduler.Run(70);

        Assert.Contains(3, partition.State.InSync);
        Assert.Equal((FirstKept, truncations), (LogOf(cluster[3], partition).Start, LogOf(cluster[3], partition).Truncations));
        Assert.False(cluster.Reports(3, Kind.MissingFirstRecords));
    });

    [Fact]
    public void Keeps_its_log_in_an_upgrade_and_is_reported_if_it_is_eligible_to_lead() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);
        cluster[2].Stop();
        cluster.Until("broker 2 is fenced", () => !partition.State.InSync.Contains(2));
        StopBroker3(cluster, partition);
        Assert.Contains(3, partition.State.Eligible);

        StartUpgraded(cluster[3]);

        AwaitReport(cluster);
        Assert.Equal(FirstKept, LogOf(cluster[3], partition).Start);
    });

    [Fact]
    public void Is_checked_only_once() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);
        partition.AtALeader(static leader => leader.Delete(FirstKept));
        StopBroker3(cluster, partition);
        StartUpgraded(cluster[3]);
        Assert.True(LogOf(cluster[3], partition).IsStartUnchecked);
        cluster.Scheduler.Run(5);

        cluster[3].LosePower();
        cluster[3].Start();

        Assert.False(LogOf(cluster[3], partition).IsStartUnchecked);
    });

    // It may be a leader whose last deletion reached no follower, and its log is a good copy.
    [Fact]
    public void Keeps_its_log_in_an_ordinary_restart() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);

        StopBroker3(cluster, partition);
        cluster[3].Start();
        cluster.Scheduler.Run(5);

        Assert.Contains(3, partition.State.InSync);
        Assert.Equal(FirstKept, LogOf(cluster[3], partition).Start);
    });

    [Fact]
    public void Is_reported_after_a_minute_and_repaired_as_the_report_advises() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);

        cluster.Scheduler.Run(50);
        Assert.False(cluster.Reports(3, Kind.MissingFirstRecords));
        BrokerFault fault = AwaitReport(cluster);
        Assert.Equal((0, FirstKept - 1), (fault.FirstOffset, fault.LastOffset));

        partition.Move(1, 2);
        cluster.Scheduler.Run(2);
        partition.Move(1, 2, 3);
        cluster.Until("it is added", () => partition.State.Replicas.Contains(3));

        partition.CheckAllReplicas();
        Assert.Equal((1, 0), (partition.State.Leader, LogOf(cluster[3], partition).Start));
        cluster.Scheduler.Run(70);
        Assert.False(cluster.Reports(3, Kind.MissingFirstRecords));
    });

    [Fact]
    public void Stays_reported_when_another_follower_becomes_the_leader() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);
        AwaitReport(cluster);

        partition.Move(2, 1, 3);
        cluster.Until("broker 2 leads", () => partition.State.Leader == 2, 30);
        cluster.Scheduler.Run(5);

        Assert.True(cluster.Reports(3, Kind.MissingFirstRecords));
    });

    [Theory]
    [InlineData(false, "its leader does not have them")]
    [InlineData(true, "it leads, and no follower reports that it has them")]
    public void Reports_why_they_are_gone_everywhere(bool leads, string reason) => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = WithoutFirstRecordsOnBroker3(cluster);
        AwaitReport(cluster);

        if (leads)
        {
            partition.Move(3, 1, 2);
        }
        else
        {
            partition.AtALeader(static leader => leader.Delete(FirstKept));
        }

        cluster.Until("it is resolved", () => cluster.Reports(3, Kind.MissingFirstRecords, isResolved: true), 30);
        Assert.EndsWith(reason, Assert.Single(cluster[3].Broker!.Faults.List()).Detail);
    });

    private static ModelPartition WithoutFirstRecordsOnBroker3(SimulatedCluster cluster)
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(40);
        cluster[3].Process.Run(() => LogOf(cluster[3], partition).Delete(before: FirstKept));
        partition.Write(1);
        cluster.Scheduler.Run(1);
        Assert.Equal(FirstKept, LogOf(cluster[3], partition).Start);
        return partition;
    }

    // A daemon that stops has its broker fenced.
    private static void StopBroker3(SimulatedCluster cluster, ModelPartition partition)
    {
        cluster[3].Stop();
        cluster.Until("it is fenced", () => !partition.State.InSync.Contains(3));
    }

    // The partition list of Skep 0.3.0 lacks the last section: a count, and here one flag.
    internal static void StartUpgraded(SimulatedBroker broker, int logs = 1)
    {
        ReadOnlySpan<byte> released = broker.Disk.ReadMetadata(DataRecovery.PartitionsFile, out _)!.Value.Span[..^(sizeof(int) + logs)];
        var list = new KafkaWriter();
        released.CopyTo(list.Room(released.Length));
        broker.Disk.WriteMetadata(DataRecovery.PartitionsFile, list, new DiskSpace(broker.Disk, () => broker.Disk.Capacity));
        broker.Start();
    }

    private static BrokerFault AwaitReport(SimulatedCluster cluster)
    {
        cluster.Until("it is reported", () => cluster.Reports(3, Kind.MissingFirstRecords), 70);
        return Assert.Single(cluster[3].Broker!.Faults.List(), static fault => fault.Kind == Kind.MissingFirstRecords);
    }

    private static PartitionLog LogOf(SimulatedBroker broker, ModelPartition partition) => broker.Broker!.Data.Get(partition.Id);
}
