using Grpc.Core;
using Skep.Kafka;
using Skep.Simulation;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

[Slow]
public sealed class Compacted_partitions
{
    [Fact]
    public void Keep_the_last_committed_value_of_each_key_in_a_storm() => SimulatedCluster.ForSeeds(10, brokers: 4, RunStormAndCheck);

    [Fact]
    public void Are_compacted_further_after_a_repair_has_needed_a_round_that_ends_within_a_batch() =>
        SimulatedCluster.Replay(seed: 94584547, brokers: 4, RunStormAndCheck);

    [Fact]
    public void Are_compacted_after_a_batch_was_lost_before_it_was_committed_and_the_status_names_the_loss() =>
        SimulatedCluster.Replay(seed: 79580413, brokers: 4, static cluster =>
        {
            KeyedPartition keyed = RunStorm(cluster);

            keyed.CheckAllReplicas();
            Assert.NotEqual(0, keyed.LostBatches);
            StreamsStatus status = cluster.Managers.Leader.Service.Findings().OfCluster();
            Assert.Contains(status.Findings, static finding => finding.Text.Contains("are lost", StringComparison.Ordinal));
        });

    [Fact]
    public void Get_no_aborted_record_back_from_a_repair_that_was_compacted_before_a_restart() =>
        SimulatedCluster.Replay(seed: 85601114, brokers: 4, RunStormAndCheck);

    [Fact]
    public void Lose_nothing_to_a_power_loss_at_any_step()
    {
        bool hasCrashed = true;
        for (int step = 0; hasCrashed; step++)
        {
            SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
            {
                var keyed = new KeyedPartition(cluster, [1], ("cleanup.policy", "delete"), ("segment.bytes", "600"));
                keyed.Work(12);
                Set(cluster, keyed, "cleanup.policy", "compact");

                cluster[1].Disk.Files.CrashIn = step;
                hasCrashed = cluster.Scheduler.RunUntil(() => cluster[1].Broker is null, 10);

                cluster.Heal();
                keyed.CheckAllReplicas();
                Assert.DoesNotContain(cluster.Log.Lines, static l => l.Contains("corrupt or missing", StringComparison.Ordinal));
            });
        }
    }

    [Fact]
    public void Keep_tombstones_for_a_replica_that_is_away() => SimulatedCluster.ForSeeds(2, brokers: 3, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1, 2, 3]);
        keyed.Work(30);
        int keys = keyed.Latest.Length;
        cluster[3].Kill();

        keyed.DeleteAllKeys();
        cluster.Scheduler.Run(20);

        Assert.InRange(keyed.Read(1)!.Count, keys, int.MaxValue);
        Assert.All(keyed.Read(1)!, static record => Assert.Null(record.Value));
        cluster.Heal();
        keyed.CheckAllReplicas();
    });

    [Fact]
    public void Get_no_deleted_key_back_from_a_replica_with_an_old_copy_of_its_disk() => SimulatedCluster.ForSeeds(2, 3, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1, 2, 3]);
        keyed.Work(30);
        cluster[3].Kill();
        SectorDisk old = cluster[3].Disk.Files.AfterPowerLoss(cluster.Random);
        cluster.Heal();
        keyed.DeleteAllKeys();
        keyed.CheckAllReplicas();

        cluster[3].Kill();
        cluster[3].Disk.Files = old;
        cluster.Heal();

        keyed.CheckAllReplicas();
        Assert.Empty(keyed.Read(3)!);
    });

    [Fact]
    public void Get_no_deleted_key_back_by_a_repair_from_such_a_replica() => SimulatedCluster.ForSeeds(2, brokers: 2, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1, 2], ("cleanup.policy", "delete"));
        keyed.Work(30);
        keyed.DeleteAllKeys();
        cluster[2].Kill();
        SectorDisk uncompacted = cluster[2].Disk.Files.Copy();
        cluster.Heal();
        Set(cluster, keyed, "cleanup.policy", "compact");
        keyed.CheckAllReplicas();
        Set(cluster, keyed, "min.compaction.lag.ms", "3600000");
        Set(cluster, keyed, "max.compaction.lag.ms", "86400000");
        cluster[2].Kill();
        cluster[2].Disk.Files = uncompacted;
        cluster.Heal();
        cluster.Scheduler.Run(10);

        // The repair waits neither for the lag nor for the transaction, which a leader with corrupt records may be unable to end.
        keyed.DuringATransaction(() =>
        {
            cluster[1].Disk.Files.Spoil(
                cluster[1].Segments()[0], static bytes => [.. new byte[bytes.Length / 2], .. bytes[(bytes.Length / 2)..]]);
            cluster.Until("it is found", () => cluster[1].Broker!.Faults.Total(Kind.CorruptRecords) > 0, seconds: 60);
            cluster.Until("it is repaired", () => keyed.LogAt(1).Missing.Count == 0, seconds: 60);
        });
        Set(cluster, keyed, "min.compaction.lag.ms", "0");

        keyed.CheckAllReplicas();
        Assert.Empty(keyed.Read(1)!);
    });

    [Theory]
    [InlineData("min.compaction.lag.ms", true)]
    [InlineData("delete.retention.ms", false)]
    public void Wait_for(string setting, bool keepsValues) => SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1], (setting, "30000"));
        keyed.Work(30);
        keyed.DeleteAllKeys();
        cluster.Scheduler.Run(15);
        cluster[1].Kill();
        cluster.Heal();
        cluster.Scheduler.Run(12);

        Assert.Contains(keyed.Read(1)!, static r => r.Value is null);
        Assert.Equal(keepsValues, keyed.Read(1)!.Exists(static r => r.Value is not null));
        keyed.CheckAllReplicas();
    });

    [Theory]
    [InlineData("compact", false)]
    [InlineData("compact,delete", true)]
    public void Expire_only_with_both_policies(string policy, bool expires) => SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1], ("cleanup.policy", policy), ("retention.ms", "1000"));
        keyed.Work(30);

        cluster.Scheduler.Run(40);

        Assert.Equal(expires ? [] : keyed.Latest, keyed.Read(1)!);
        Assert.Equal(expires, cluster[1].Segments().Length == 0);
    });

    [Fact]
    public void Report_a_disk_that_is_too_full_and_are_compacted_later() => SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1], ("cleanup.policy", "delete"));
        keyed.Work(30);
        cluster[1].Disk.BallastBytes = cluster[1].Disk.Capacity.FreeBytes - 100_000;

        Set(cluster, keyed, "cleanup.policy", "compact");

        cluster.Until("the managers know", () => cluster.Reports(1, Kind.CompactionFailed));
        Assert.Contains(cluster.Log.Lines, static l => l.Contains("cannot compact topic1-0: the disk", StringComparison.Ordinal));
        Assert.Equal(1, cluster[1].Broker!.Faults.Total(Kind.CompactionFailed));
        cluster.Heal();
        keyed.CheckAllReplicas();
        Assert.True(cluster.Reports(1, Kind.CompactionFailed, isResolved: true));
    });

    [Fact]
    public void Repeat_a_failed_round_whatever_the_dirty_ratio() => SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1], ("min.cleanable.dirty.ratio", "1"));
        keyed.Work(30);
        keyed.CheckAllReplicas();
        keyed.DeleteAllKeys();
        cluster[1].Disk.BallastBytes = cluster[1].Disk.Capacity.FreeBytes - 100_000;
        cluster.Until("the round fails", () => cluster.Reports(1, Kind.CompactionFailed));

        Set(cluster, keyed, "max.compaction.lag.ms", "86400000");
        cluster.Heal();
        cluster.Scheduler.Run(30);

        Assert.True(cluster.Reports(1, Kind.CompactionFailed, isResolved: true));
    });

    [Fact]
    public void List_no_stable_offset_while_their_transaction_index_is_rebuilt() => SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1]);
        keyed.Work(30);
        Replica leader = cluster[1].Broker!.Find(keyed.Partition.Id)!;

        keyed.LogAt(1).Transactions.MarkStale(0);

        Assert.Equal(KafkaError.OffsetNotAvailable, leader.FindOffset(-1, -1, isStableOnly: true).Error);
        Assert.Equal(leader.End, leader.FindOffset(-1, -1).Offset);
        cluster.Scheduler.Run(1);
        Assert.Equal(leader.End, leader.FindOffset(-1, -1, isStableOnly: true).Offset);
    });

    [Theory]
    [InlineData("delete", 2)]
    [InlineData("compact", 1)]
    public void Keep_an_older_broker_from_joining(string policy, int brokers) => SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
    {
        cluster.Create([1], [("cleanup.policy", policy)]);
        CallInvoker managers = cluster.Managers.Connect(new SimulatedProcess(cluster.Scheduler, "older"), 0);
        using AsyncDuplexStreamingCall<BrokerMessage, ManagersMessage> call =
            new StreamsManagers.StreamsManagersClient(managers).Serve(cancellationToken: CancellationToken.None);
        var start = new BrokerStart { Folder = Wire.Bytes(Guid.AllBitsSet) };

        _ = call.RequestStream.WriteAsync(new BrokerMessage { Start = start }, CancellationToken.None);
        cluster.Scheduler.Run(1);

        Assert.Equal(brokers, cluster.Managers.Metadata.Brokers.Count);
    });

    [Fact]
    public void Are_salvaged_without_the_partition_list() => SimulatedCluster.ForSeeds(3, brokers: 1, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1]);
        keyed.Work(cluster.Random.Next(100, 200));
        cluster[1].Kill();

        cluster[1].Disk.Files.Delete("partitions");

        cluster.Heal();
        keyed.CheckAllReplicas();
    });

    private static void RunStormAndCheck(SimulatedCluster cluster) => RunStorm(cluster).CheckAllReplicas();

    private static KeyedPartition RunStorm(SimulatedCluster cluster)
    {
        var keyed = new KeyedPartition(cluster, [1, 2, 3]);

        new Storm(cluster) { Clients = keyed.Work }.Run(seconds: 60);

        cluster.Heal();
        cluster.ElectAsAdvised();
        return keyed;
    }

    private static void Set(SimulatedCluster cluster, KeyedPartition keyed, string name, string value) => cluster.Managers.Propose(
        new StreamsCommand { Settings = new ChangeSettings { Topic = Wire.Bytes(keyed.Partition.Id.Topic), Set = { [name] = value } } });
}
