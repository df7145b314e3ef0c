using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Tests.Brokers;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Flipped bits and missing files.</summary>
[Slow]
public sealed class Corrupt_replicas
{
    private const int Seeds = 10;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Are_found_by_the_scrubber_and_get_their_bytes_back(int corrupt) => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = Filled(cluster);
        SimulatedBroker broker = cluster[corrupt];
        string name = broker.Segments()[1];
        byte[] sound = [.. broker.Disk.Files.Content(name)];

        broker.Flip(name, cluster.Random.Next(sound.Length));

        cluster.Until("the repair is reported", () => cluster.Reports(corrupt, Kind.CorruptRecords, isResolved: true), seconds: 60);
        Assert.Equal(sound, broker.Disk.Files.Content(name));
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Leave_the_in_sync_replicas_and_stop_leading_until_they_are_repaired() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = Filled(cluster);
        cluster.Network.Block(cluster[1].Machine, cluster[2].Machine);
        cluster.Network.Block(cluster[1].Machine, cluster[3].Machine);

        cluster[1].Flip(cluster[1].Segments()[0], 70);

        Assert.Equal(0, partition.ConsumeAll());
        cluster.Until("it leaves", () => !partition.State.InSync.Contains(1) && cluster.Reports(1, Kind.CorruptRecords), seconds: 1);
        cluster.Scheduler.Run(0.2);
        Assert.Equal(partition.End, partition.ConsumeAll());
        cluster.Heal();
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Repair_each_other_where_each_lacks_other_records() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = Filled(cluster);
        foreach (SimulatedBroker broker in cluster.Brokers)
        {
            broker.Stop();
            Array.ForEach([.. broker.Segments().Where((_, i) => i % 3 != broker.Id - 1)], broker.Disk.Files.Delete);
        }

        cluster.Heal();

        partition.Write(1);
        partition.CheckAllReplicas();
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Report_records_that_all_have_lost_and_stall_neither_consumers_nor_a_new_replica(bool isLast) =>
        SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
        {
            ModelPartition partition = Filled(cluster);
            string[] segments = cluster[1].Segments();
            string name = segments[isLast ? ^1 : 1];
            partition.Lose(FirstBatch(cluster[1], name).From, FirstBatch(cluster[1], name).To);
            cluster[3].Kill();
            cluster[3].Disk.Files = new();
            cluster[1].Flip(name, 65);
            cluster[2].Flip(name, 66);
            byte[] kept = [.. cluster[1].Disk.Files.Content(name)];

            cluster.Heal();

            partition.CheckAllReplicas();
            cluster.Until("it is reported", () => cluster.Brokers.All(b => cluster.Reports(b.Id, Kind.LostRecords)));
            Assert.Equal(kept, cluster[1].Disk.Files.Content(name));
            partition.Write(3);
            Array.ForEach(cluster.Brokers, static b => b.LosePower());
            cluster.Heal();
            partition.Write(1, withinSeconds: 20);
            partition.CheckAllReplicas();
        });

    [Fact]
    public void Make_consumers_wait_while_a_replica_that_is_away_may_have_the_records() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = Filled(cluster);
        string name = cluster[1].Segments()[1];
        long first = FirstBatch(cluster[1], name).From;
        cluster[3].Kill();
        cluster[1].Flip(name, 65);
        cluster[2].Flip(name, 66);

        cluster.Until("it is reported", () => cluster.Reports(partition.State.Leader, Kind.UnavailableRecords), seconds: 60);

        Assert.Equal(first, partition.ConsumeAll());
        partition.Write(3);
        cluster.Heal();
        partition.CheckAllReplicas();
    });

    [Theory]
    [InlineData("journal", false)]
    [InlineData("journal", true)]
    [InlineData("partitions", false)]
    [InlineData("partitions", true)]
    [InlineData("folder", false)]
    public void Never_make_sound_ones_truncate_by_starting_first(string file, bool isMissing) => SimulatedCluster.ForSeeds(30, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(cluster.Random.Next(1, 30));
        Array.ForEach(cluster.Brokers, static b => b.LosePower());
        foreach (string name in cluster[1].Disk.Files.List().Where(n => n.StartsWith(file, StringComparison.Ordinal)))
        {
            if (isMissing)
            {
                cluster[1].Disk.Files.Delete(name);
            }
            else if (cluster[1].Disk.Files.Content(name).AsSpan().LastIndexOfAnyExcept((byte)0) is > 0 and var last)
            {
                cluster[1].Flip(name, last - cluster.Random.Next(Math.Min(last, 800)));
            }
        }

        cluster[1].Start();
        cluster.Scheduler.Run(1);
        cluster.Heal();

        partition.Write(1, withinSeconds: 20);
        partition.CheckAllReplicas();
    });

    [Theory]
    [InlineData("journal")]
    [InlineData("partitions")]
    public void Salvage_their_segments_where_there_is_no_other_replica(string file) => SimulatedCluster.ForSeeds(Seeds, 1, cluster =>
    {
        ModelPartition partition = cluster.Create([1]);
        partition.Write(40);
        cluster[1].Kill();
        foreach (string name in cluster[1].Disk.Files.List().Where(n => n.StartsWith(file, StringComparison.Ordinal)))
        {
            cluster[1].Flip(name, 30);
        }

        cluster.Heal();

        partition.Write(1);
        partition.CheckAllReplicas();
        cluster.Until("it is reported", () => cluster.Reports(1, Kind.CorruptJournal, isResolved: true));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Get_their_first_records_back_if_a_salvage_had_to_guess_the_start(int restarts) =>
        SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
        {
            ModelPartition partition = Filled(cluster);
            SimulatedBroker broker = cluster[2];
            broker.Stop();
            broker.Disk.Files.Delete(broker.Segments()[0]);
            broker.Flip("partitions", 30);
            for (int i = 0; i < restarts; i++)
            {
                broker.Start();
                broker.Kill();
            }

            cluster.Heal();

            partition.Write(1, withinSeconds: 20);
            partition.CheckAllReplicas();
            Assert.Equal(0, broker.Broker!.Find(partition.Id)!.Start);
        });

    [Fact]
    public void Do_not_acknowledge_a_retry_of_a_batch_that_is_corrupt_and_was_not_read_yet() => SimulatedCluster.ForSeeds(1, 1, cluster =>
    {
        ModelPartition partition = cluster.Create([1]);
        partition.Write(1);
        Replica replica = cluster[1].Broker!.Find(partition.Id)!;
        byte[] batch = Batches.Changed(Batches.Of("one"), static b => b.AsSpan(43, 14).Clear()); // of producer 0, with sequence 0
        replica.Append(batch.ToArray(), acks: -1, TimeSpan.MaxValue, new Write());
        cluster.Scheduler.Run(0.5);
        string segment = cluster[1].Segments()[^1];
        cluster[1].Flip(segment, cluster[1].Disk.Files.Content(segment).AsSpan().LastIndexOf("one"u8));

        var retry = new Write();
        replica.Append(batch.ToArray(), acks: -1, TimeSpan.MaxValue, retry);

        Assert.Equal(KafkaError.StorageError, retry.Error);
    });

    [Fact]
    public void Recognize_the_retry_of_a_batch_that_a_salvage_skipped() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3], ("segment.bytes", "100000"));
        partition.Write(1);
        byte[] batch = Batches.Numbered(7, 0, 0, "the only batch");
        Write Send()
        {
            var write = new Write();
            partition.AtALeader(replica => replica.Append(batch.ToArray(), acks: -1, TimeSpan.MaxValue, write));
            cluster.Scheduler.Run(0.5);
            return write;
        }

        Write first = Send();
        partition.Write(2);
        cluster[2].Stop();
        string segment = cluster[2].Segments()[0];
        cluster[2].Flip(segment, cluster[2].Disk.Files.Content(segment).AsSpan().IndexOf("the only batch"u8));
        cluster[2].Flip("partitions", 30);
        cluster.Heal();
        cluster.Scheduler.Run(1);
        cluster[1].Stop();
        cluster.Until("broker 2 leads", () => partition.State.Leader == 2);
        cluster.Scheduler.Run(0.5);

        Write retry = Send();

        Assert.Equal((0, first.BaseOffset), (retry.Error, retry.BaseOffset));
    });

    [Fact]
    public void Make_idempotent_producers_wait_for_a_while_if_the_leader_skipped_batches() => SimulatedCluster.ForSeeds(1, 2, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2], ("segment.bytes", "1000"), ("min.insync.replicas", "1"));
        partition.Write(20);
        cluster[2].Stop();
        partition.Write(20);
        cluster[1].Stop();
        cluster[1].Disk.Files.Delete(cluster[1].Segments()[1]);
        cluster[1].Flip("partitions", 30);
        cluster.Network.Block(cluster[1].Machine, cluster[2].Machine);
        cluster[2].Start();
        cluster.Scheduler.Run(1);
        cluster[1].Start();
        cluster.Until("broker 1 leads", () => partition.State.Leader == 1 && cluster[1].Broker?.Find(partition.Id) is { Leads: true });

        partition.ProduceOnce();
        Assert.Equal(KafkaError.StorageError, partition.LastError);
        cluster.Until("the status says why", () => cluster.Reports(1, Kind.CorruptRecords) || cluster.Reports(1, Kind.UnavailableRecords));

        partition.Write(1, withinSeconds: 40);
        cluster.Heal();
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Salvage_the_segments_after_a_batch_with_a_corrupt_epoch() => SimulatedCluster.ForSeeds(Seeds, 1, cluster =>
    {
        const int SecondByteOfEpoch = 13;
        ModelPartition partition = cluster.Create([1], ("segment.bytes", "100"));
        partition.Write(10);
        cluster[1].Stop();
        string name = cluster[1].Segments()[2];
        partition.Lose(FirstBatch(cluster[1], name).From, FirstBatch(cluster[1], name).To);
        cluster[1].Flip(name, SecondByteOfEpoch);
        cluster[1].Flip("partitions", 30);

        cluster.Heal();

        partition.Write(1);
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Know_after_a_restart_what_an_interrupted_repair_has_left() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = Filled(cluster);
        string name = cluster[2].Segments().First(
            n => RecordBatch.TryReadHeader(cluster[2].Disk.Files.Content(n), out BatchHeader h)
                && h.Length < cluster[2].Disk.Files.Content(n).Length);
        RecordBatch.TryRead(cluster[2].Disk.Files.Content(name), out RecordBatch first);
        byte[] repaired = first.Bytes.ToArray();
        cluster[2].Stop();
        cluster[2].Disk.Files.Delete(name);
        cluster[2].Start();
        cluster[2].Kill();
        cluster[2].Disk.Files.Spoil(name, _ => repaired);

        cluster[2].Start();

        cluster.Until("the rest is repaired", () => cluster.Reports(2, Kind.CorruptRecords, isResolved: true), seconds: 2);
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Return_no_record_after_a_corrupt_one_for_a_lookup_by_time() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3], ("segment.bytes", "100000"));
        partition.HasTimestamps = true;
        partition.Write(20);
        cluster.Scheduler.Run(0.5);
        Array.ForEach(cluster.Brokers, static b => b.Stop());
        Array.ForEach(cluster.Brokers, static b => b.Flip(b.Segments()[0], 9));
        cluster.Heal();
        cluster.Scheduler.Run(0.5);
        SimulatedBroker leader = cluster[partition.State.Leader];

        leader.Process.Run(() => Assert.Equal(KafkaError.OffsetNotAvailable, leader.Broker!.Find(partition.Id)!.FindOffset(0, -1).Error));
    });

    private static ModelPartition Filled(SimulatedCluster cluster)
    {
        ModelPartition partition = cluster.Create([1, 2, 3], ("segment.bytes", "1000"));
        partition.Write(40);

        // A restart empties the journal, which would otherwise restore what the test corrupts.
        cluster.Scheduler.Run(0.5);
        Array.ForEach(cluster.Brokers, static b => b.Stop());
        cluster.Heal();
        cluster.Scheduler.Run(1);
        cluster.Until("broker 1 leads", () => partition.State is { Leader: 1, InSync.Length: 3 }, seconds: 30);
        partition.CheckAllReplicas();
        return partition;
    }

    private static (long From, long To) FirstBatch(SimulatedBroker broker, string segment)
    {
        RecordBatch.TryRead(broker.Disk.Files.Content(segment), out RecordBatch batch);
        return (batch.BaseOffset, batch.LastOffset + 1);
    }
}
