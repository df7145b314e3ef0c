using Skep.Streams.Tests.Brokers;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster.Backups;

[Slow]
public sealed class A_backup_of_topics
{
    private static readonly StreamsSelection AsCopies = new() { Prefix = "copy-" };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Has_exactly_the_transactions_that_its_offsets_count(bool isVersion2) => SimulatedCluster.ForSeeds(15, 3, cluster =>
    {
        cluster.Create([1, 2, 3]);
        cluster.Create([2, 3, 1]);
        var open = new SimulatedProducer(cluster, "open") { IsVersion2 = true, TimeoutMs = 900_000 };
        Assert.Equal((0, 0), (open.Do(static p => p.InitAsync()), open.Do(static p => p.ProduceAsync(0, "never committed"))));
        var application = new CountingApplication(cluster, "a", lateShare: 0) { IsVersion2 = isVersion2 };
        application.Commit(3);
        cluster.Scheduler.Run(cluster.Random.NextDouble() / 5);

        // The application commits several times while the backup waits for this broker.
        cluster[1 + cluster.Random.Next(3)].Process.Freeze();
        cluster.Scheduler.After(cluster.Scheduler.Between(0, 300), null, cluster.Heal);
        byte[] backup = cluster.BackUp();
        application.Kill();
        cluster.Restore(backup, new() { Replace = true });

        long offset = cluster.ClientOf(1).OffsetOf("a", "topic1");
        Assert.InRange(offset, 3, long.MaxValue);
        foreach (string topic in (string[])["topic1", "topic2"])
        {
            IEnumerable<string> counted = cluster.RecordsOf(topic).Select(static record => record.Split(' ')[2]);
            Assert.Equal(Enumerable.Range(0, (int)offset).Select(static n => $"{n}"), counted);
        }
    });

    [Fact]
    public void Names_the_topics_of_which_it_has_records() => SimulatedCluster.ForSeeds(1, 1, static cluster =>
    {
        cluster.Create([1]);
        cluster.Create([1]);
        cluster.ClientOf(1).Produce("topic2", Batches.Of("record"));

        Assert.Equal(["topic2"], cluster.BackedUpTopics());
    });

    [Fact]
    public void Lacks_no_key_although_compaction_replaces_its_records_meanwhile() => SimulatedCluster.ForSeeds(3, 1, cluster =>
    {
        cluster.Create([1]);
        cluster.Create([1], ("cleanup.policy", "compact"), ("max.compaction.lag.ms", "2000"), ("segment.bytes", "200"));
        cluster.ClientOf(1).Produce("topic1", Batches.Of(new string('x', 300_000)));
        WriteKeys(cluster, value: 1);
        using var output = new PausedStream();
        Task<List<string>> backup = cluster.StartBackup(output);
        cluster.Until("the backup has the first topic", () => output.Length > 0);

        WriteKeys(cluster, value: 2);
        cluster.Until(
            "the first values are gone", () => cluster[1].Broker!.Data.Get(cluster.Partitions[1].Id).Compaction.CleanBefore >= 20, 60);
        output.Resume();

        Assert.Contains("compacted during the backup", Assert.Single(cluster.Finish(backup)), StringComparison.Ordinal);
        Assert.Equal(cluster.Finish(backup), cluster.Restore(output.ToArray(), AsCopies));
        Assert.Equal(cluster.RecordsOf("topic2"), cluster.RecordsOf("copy-topic2"));
    });

    [Fact]
    public void Leaves_out_a_topic_that_is_deleted_meanwhile() => SimulatedCluster.ForSeeds(1, brokers: 1, cluster =>
    {
        cluster.Create([1]);
        cluster.ClientOf(1).Produce("topic1", Batches.Of(new string('x', 300_000)));
        cluster.Restore(cluster.BackUp(), new() { Prefix = "z" });
        using var output = new PausedStream();
        Task<List<string>> backup = cluster.StartBackup(output);
        cluster.Until("the backup has the first topic", () => output.Length > 0);

        cluster.Delete("ztopic1");
        output.Resume();
        cluster.Finish(backup);

        cluster.Restore(output.ToArray(), AsCopies);
        Assert.Equal(["copy-topic1", "topic1"], cluster.Managers.Metadata.Names.Keys);
    });

    [Fact]
    public void Warns_if_records_that_a_group_had_yet_to_read_are_deleted_meanwhile() => SimulatedCluster.ForSeeds(1, 1, cluster =>
    {
        cluster.Create([1]);
        cluster.Create([1]).Write(5);
        SimulatedClient client = cluster.ClientOf(1);
        client.Produce("topic1", Batches.Of(new string('x', 300_000)));
        client.Commit("billing", "topic2", 1);
        using var output = new PausedStream();
        Task<List<string>> backup = cluster.StartBackup(output);
        cluster.Until("the backup has the first topic", () => output.Length > 0);

        client.DeleteBefore("topic2", 3);
        output.Resume();

        Assert.EndsWith("so it lacks them: topic2", Assert.Single(cluster.Finish(backup)));
    });

    [Fact]
    public void Is_made_and_restored_whole_while_leaders_fail() => SimulatedCluster.ForSeeds(6, brokers: 3, cluster =>
    {
        Array.ForEach(cluster.Brokers, static broker => broker.Disk.SizeBytes = 100_000_000);
        cluster.Scheduler.Run(2);
        cluster.Create([1, 2, 3], ("segment.bytes", "1048576"), ("max.message.bytes", "5000000"));
        int[] sizes = [10, 1_200_000, 10, 600_000, 10];
        Array.ForEach(
            sizes, size => Assert.Equal(0, cluster.ClientOf(1).Produce("topic1", Batches.Of(new string('x', size))).Result().ErrorCode));
        void LosePowerSoon() =>
            cluster.Scheduler.After(cluster.Scheduler.Between(0, 60), null, cluster[1 + cluster.Random.Next(3)].LosePower);

        LosePowerSoon();
        byte[] backup = cluster.BackUp();
        Recover(cluster);
        LosePowerSoon();
        cluster.Restore(backup, AsCopies);
        Recover(cluster);

        Assert.Equal(cluster.RecordsOf("topic1"), cluster.RecordsOf("copy-topic1"));
    });

    [Fact]
    public void Fails_for_a_partition_that_is_offline_and_for_a_topic_that_is_missing() => SimulatedCluster.ForSeeds(1, 2, cluster =>
    {
        Assert.Equal("the cluster has no topic", Assert.Throws<IOException>(() => cluster.BackUp()).Message);
        cluster.Create([1]).Write(1);
        cluster[1].Kill();

        Assert.Equal("the cluster has no topic typo", Assert.Throws<IOException>(() => cluster.BackUp("topic*", "typo")).Message);
        Assert.StartsWith("partition topic1-0 is unavailable", Assert.Throws<IOException>(() => cluster.BackUp()).Message);
    });

    private static void Recover(SimulatedCluster cluster)
    {
        cluster.Scheduler.Run(1);
        cluster.Heal();
        cluster.Scheduler.Run(20);
    }

    private static void WriteKeys(SimulatedCluster cluster, int value)
    {
        foreach (int key in Enumerable.Range(0, 10))
        {
            Assert.Equal(0, cluster.ClientOf(1).Produce("topic2", KeyedRecord.Batch([(key, value)], Batches.NowMs)).Result().ErrorCode);
        }
    }

    // Its first write completes only when the test says so.
    private sealed class PausedStream : MemoryStream
    {
        private readonly TaskCompletionSource _resumed = new();

        public void Resume() => _resumed.SetResult();

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Write(buffer.Span);
            return new(_resumed.Task);
        }
    }
}
