using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Cluster;

[Slow]
public sealed class A_broker_that_crashes_while_it_starts
{
    [Fact]
    public void Finds_no_corruption_although_its_journal_has_a_deletion()
    {
        bool hasCrashed = true;
        for (int step = 0; hasCrashed; step++)
        {
            SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
            {
                ModelPartition partition = cluster.Create([1]);
                partition.Expires = true;
                partition.Write(30);
                PartitionLog log = cluster[1].Broker!.Data.Get(partition.Id);
                partition.AtALeader(static leader => leader.Delete(leader.End - 1));
                cluster.Until("the journal has the deletion", () => log.SyncedStart == log.Start);
                cluster[1].Kill();

                cluster[1].Disk.Files.CrashIn = step;
                cluster[1].Start();
                hasCrashed = cluster[1].Broker is null;
                cluster[1].Disk.Files.CrashIn = null;
                cluster.Scheduler.Run(0.1);

                cluster.Heal();
                partition.CheckAllReplicas();
                Assert.DoesNotContain(cluster.Log.Lines, static line => line.Contains("corrupt", StringComparison.Ordinal));
                Assert.Single(cluster[1].Segments(partition.Id));
            });
        }
    }
}
