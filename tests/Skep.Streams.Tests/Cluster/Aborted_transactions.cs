using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster;

/// <summary>The simulated brokers move them to a file three at a time.</summary>
[Slow]
public sealed class Aborted_transactions
{
    [Fact]
    public void Do_not_make_the_partition_list_grow() => WithMany(static (cluster, keyed) =>
    {
        int before = cluster[1].Disk.Files.Content(DataRecovery.PartitionsFile).Length, files = FilesOf(cluster).Length;

        keyed.Work(3_000);
        Restart(cluster);

        // The list also has producers and open transactions, which vary by some hundred bytes. Those of 30 files would take over 2,000.
        Assert.InRange(FilesOf(cluster).Length, files + 30, int.MaxValue);
        Assert.InRange(cluster[1].Disk.Files.Content(DataRecovery.PartitionsFile).Length, 0, before + (12 * FilesOf(cluster).Length) + 800);
        AssertHidden(keyed);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Are_found_in_the_log_again_if_their_file_is_corrupt_or_missing(bool isCorrupt) => WithMany((cluster, keyed) =>
    {
        cluster[1].Kill();
        if (isCorrupt)
        {
            cluster[1].Flip(FilesOf(cluster)[0], 20);
        }
        else
        {
            cluster[1].Disk.Files.Delete(FilesOf(cluster)[0]);
        }

        cluster.Heal();
        Assert.Equal(0, keyed.LogAt(1).StableOffset);

        cluster.Scheduler.Run(3);
        AssertHidden(keyed);
    });

    [Fact]
    public void Leave_no_file_when_retention_has_deleted_their_records() => WithMany(static (cluster, keyed) =>
    {
        cluster.Managers.Propose(new StreamsCommand
        {
            Settings = new ChangeSettings { Topic = Wire.Bytes(keyed.Partition.Id.Topic), Set = { ["retention.ms"] = "1000" } },
        });

        cluster.Until("the files are deleted", () => FilesOf(cluster).Length == 0, seconds: 60);
    });

    private static void WithMany(Action<SimulatedCluster, KeyedPartition> test) => SimulatedCluster.ForSeeds(1, brokers: 1, cluster =>
    {
        var keyed = new KeyedPartition(cluster, [1], ("cleanup.policy", "delete"), ("segment.bytes", "1000000"));
        keyed.Work(300);
        Restart(cluster);
        Assert.NotEmpty(FilesOf(cluster));
        test(cluster, keyed);
    });

    private static void Restart(SimulatedCluster cluster)
    {
        cluster[1].LosePower();
        cluster.Heal();
        cluster.Scheduler.Run(6);
    }

    private static string[] FilesOf(SimulatedCluster cluster) =>
        [.. cluster[1].Disk.Files.List().Where(static n => n.EndsWith(".aborted", StringComparison.Ordinal))];

    private static void AssertHidden(KeyedPartition keyed) => Assert.DoesNotContain(keyed.Read(1)!, static r => r.Value < 0);
}
