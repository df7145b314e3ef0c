using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

[Slow]
public sealed class Disks_that_are_full_or_fail
{
    private const int Seeds = 5;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_full_one_interrupts_writes_for_a_moment_only(int full) => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(10);

        cluster[full].Disk.BallastBytes = SimulatedDisk.TotalBytes;

        partition.Write(10, withinSeconds: 2);
        cluster.Scheduler.Run(15);
        Assert.DoesNotContain(full, partition.State.InSync);
        Assert.True(cluster.Reports(full, Kind.DiskFull));
        cluster.Heal();
        partition.CheckAllReplicas();
        Assert.True(cluster.Reports(full, Kind.DiskFull, isResolved: true));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Full_ones_survive_a_restart_and_are_freed_by_retention(bool toTheLastByte) =>
        SimulatedCluster.ForSeeds(Seeds, 3, cluster => FillRestartAndFree(cluster, toTheLastByte));

    [Fact]
    public void Full_ones_survive_a_restart_that_must_create_a_segment() =>
        SimulatedCluster.Replay(seed: 94584501, 3, static cluster => FillRestartAndFree(cluster, toTheLastByte: true));

    [Fact]
    public void Full_ones_keep_the_high_watermark_that_they_had_before_a_truncation() =>
        SimulatedCluster.Replay(seed: 63956475, 3, static cluster => FillRestartAndFree(cluster, toTheLastByte: true));

    [Fact]
    public void Full_ones_are_freed_by_the_retention_of_a_leader_that_has_space() =>
        SimulatedCluster.Replay(seed: 63956534, 3, static cluster => FillRestartAndFree(cluster, toTheLastByte: false));

    [Fact]
    public void Full_ones_report_an_unknown_end_if_the_last_high_watermark_has_not_reached_the_new_leader() =>
        SimulatedCluster.Replay(seed: 26577674, 3, static cluster => FillRestartAndFree(cluster, toTheLastByte: true));

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Full_ones_end_the_transaction_that_blocks_their_compaction(int n) => SimulatedCluster.ForSeeds(Seeds, n, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [.. Enumerable.Range(1, n)]);
        keyed.BeginTransactionToAbort();
        cluster.Scheduler.Run(1);
        foreach (SimulatedDisk disk in cluster.Brokers.Select(static b => b.Disk))
        {
            disk.BallastBytes = disk.Capacity.FreeBytes - (disk.Capacity.MarginBytes * 15 / 16);
        }

        // The coordinator does not know the transaction, so the leader aborts it.
        cluster.Until(
            "all replicas are compacted", () => Enumerable.Range(1, n).All(b => keyed.LogAt(b).Compaction.CleanBefore > 0), seconds: 60);

        Assert.All(Enumerable.Range(1, n), broker => Assert.True(cluster.Reports(broker, Kind.DiskFull)));
        cluster.Heal();
        keyed.CheckAllReplicas();
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_failed_one_stops_its_broker_which_reports_that(int failed) => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(10);

        cluster[failed].Disk.HasFailed = true;

        partition.Write(10, withinSeconds: 2);
        cluster.Managers.Leader.Process.Freeze();
        cluster.Scheduler.Run(8);
        Assert.False(cluster.Managers.Metadata.IsAlive(failed));
        Assert.True(cluster.Reports(failed, Kind.DiskFailed));
        cluster.Heal();
        partition.CheckAllReplicas();
    });

    private static void FillRestartAndFree(SimulatedCluster cluster, bool toTheLastByte)
    {
        ModelPartition partition = cluster.Create([1, 2, 3], ("segment.bytes", "50000"));
        while (partition.LastError != KafkaError.StorageError)
        {
            Assert.InRange(cluster.Scheduler.Now.TotalSeconds, 0, 60);
            for (int i = 0; i < 30; i++)
            {
                partition.Produce();
            }

            cluster.Scheduler.Run(0.05);
        }

        cluster.Scheduler.Run(2);
        Dictionary<int, long> highWatermarks =
            cluster.Brokers.ToDictionary(static b => b.Id, b => b.Broker!.Find(partition.Id)!.HighWatermark);
        foreach (SimulatedBroker broker in cluster.Brokers)
        {
            Assert.InRange(broker.Disk.Capacity.FreeBytes, broker.Disk.Capacity.MarginBytes / 2, long.MaxValue);
            broker.Disk.BallastBytes = toTheLastByte ? broker.Disk.Capacity.FreeBytes : 0;
            broker.Kill();
            broker.Start();
        }

        cluster.Scheduler.Run(3);

        CheckAcknowledgedRecords(cluster, partition, highWatermarks[partition.State.Leader]);
        partition.Expires = true;
        cluster.Managers.Propose(new StreamsCommand
        {
            Settings = new ChangeSettings { Topic = Wire.Bytes(partition.Id.Topic), Set = { ["retention.ms"] = "1000" } },
        });

        partition.Write(1);
        cluster.Until("all disks are freed", () => cluster.Brokers.All(static b => b.Disk.UsedBytes < SimulatedDisk.TotalBytes / 2), 40);
    }

    private static void CheckAcknowledgedRecords(SimulatedCluster cluster, ModelPartition partition, long knownHighWatermark)
    {
        // A batch that was never acknowledged may be committed now, and reading it extends the model.
        long consumed = partition.ConsumeAll();
        Replica leader = cluster[partition.State.Leader].Broker!.Find(partition.Id)!;
        if (consumed < partition.End && partition.State.InSync.Length == 1)
        {
            // It has not heard the former leader's last high watermark, and cannot commit alone. Consumers must know that there is more.
            Assert.InRange(consumed, knownHighWatermark, long.MaxValue);
            Assert.InRange(leader.End, partition.End, long.MaxValue);
            Assert.Equal(KafkaError.OffsetNotAvailable, leader.FindOffset(-1, -1).Error);
        }
        else
        {
            Assert.Equal(partition.End, consumed);
        }
    }
}
