using Skep.Kafka;
using Skep.Streams.Storage;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Followers of Skep 0.2.0 could skip records at a segment boundary, so their files may have gaps.</summary>
[Slow]
public sealed class Logs_of_the_release
{
    private const int Batches = 40;

    [Fact]
    public void With_a_different_gap_each_are_repaired_from_one_another() => SimulatedCluster.ForSeeds(10, 3, cluster =>
    {
        ModelPartition partition = Upgraded(
            cluster, static (broker, batch) => batch is > 2 and < Batches - 2 && batch / 3 % 3 != broker - 1);

        cluster.Until("the scrubber repairs them", () => cluster.Brokers.All(b => cluster.Reports(b.Id, Kind.CorruptRecords, true)), 15);

        partition.CheckAllReplicas();
        partition.Write(3);
        Array.ForEach(cluster.Brokers, static b => b.LosePower());
        cluster.Heal();
        partition.Write(1, withinSeconds: 20);
        partition.CheckAllReplicas();
        Assert.DoesNotContain(cluster.Brokers, b => cluster.Reports(b.Id, Kind.CorruptRecords, isResolved: true));
    });

    [Fact]
    public void With_the_same_gap_report_it_and_are_read_and_copied_past_it() => SimulatedCluster.ForSeeds(10, 4, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, static (broker, batch) => batch >= 10 - broker && batch <= 10 + broker);

        partition.Move(4, 3, 2);

        cluster.Until("it has moved", () => partition.State.Replicas is [4, 3, 2]);
        partition.CheckAllReplicas();
        cluster.Until("it is reported", () => cluster.Reports(4, Kind.LostRecords));
    });

    // Three brokers start with one segment and a partition list as the release writes them.
    private static ModelPartition Upgraded(SimulatedCluster cluster, Func<int, int, bool> lacks)
    {
        ModelPartition partition = cluster.Create([1, 2, 3], ("segment.bytes", "1000000"));
        partition.Write(Batches);
        cluster.Scheduler.Run(1);
        foreach (SimulatedBroker broker in cluster.Brokers[..3])
        {
            broker.Stop();
            string name = broker.Segments().Single();
            using var kept = new MemoryStream();
            ReadOnlySpan<byte> all = broker.Disk.Files.Content(name);
            (long end, int epoch) = (0, 0);
            for (int i = 0; RecordBatch.TryRead(all, out RecordBatch batch); i++, all = all[batch.Bytes.Length..])
            {
                kept.Write(lacks(broker.Id, i) ? [] : batch.Bytes);
                (end, epoch) = (batch.LastOffset + 1, batch.LeaderEpoch);
                if (Enumerable.Range(1, 3).All(b => lacks(b, i)))
                {
                    partition.Lose(batch.BaseOffset, end);
                }
            }

            broker.Disk.Files.Spoil(name, _ => kept.ToArray());
            broker.Disk.WriteMetadata(
                "partitions", ListOf(partition.Id, end, kept.Length, epoch), new DiskSpace(broker.Disk, () => broker.Disk.Capacity));
        }

        cluster.Heal();
        cluster.Scheduler.Run(1);
        return partition;
    }

    private static KafkaWriter ListOf(PartitionId id, long end, long bytes, int epoch)
    {
        const long Journal = 1000, Time = Brokers.Batches.NowMs + 60_000;
        var list = new KafkaWriter();
        list.Int64(Journal);
        list.Int32(1);
        list.Uuid(id.Topic);
        list.Int32(id.Index);
        Array.ForEach<long>([0, end, 0, bytes], list.Int64); // the start, and the end with its segment and position
        list.Boolean(false);
        list.Int32(1);
        Array.ForEach<long>([0, bytes, Time, Time], list.Int64); // the segment
        list.Int32(1);
        list.Int32(epoch);
        list.Int64(0);
        list.Int32(0); // no producers
        return list;
    }
}
