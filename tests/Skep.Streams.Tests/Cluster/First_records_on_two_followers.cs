using System.Globalization;
using Skep.Kafka;
using static Skep.Streams.Tests.Cluster.IncompleteReplicas;
using BrokerStanding = Skep.V1.BrokerStanding;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Broker 3 leads without its first records, brokers 1 and 2 have them, and one of these two loses its disk.</summary>
[Slow]
public sealed class First_records_on_two_followers
{
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Stay_reported_and_kept_if_the_leader_restarts_while_the_other_one_is_down(int wiped, int down) =>
        SimulatedCluster.ForSeeds(3, 4, cluster =>
        {
            ModelPartition partition = Upgraded(cluster, incomplete: [3]);
            cluster.Scheduler.Run(2);
            Array.ForEach(cluster.Brokers[..3], static broker => broker.Kill());
            cluster[wiped].Disk = new SimulatedDisk();
            cluster[wiped].Start();
            cluster[3].Start();

            cluster.Managers.Standings[cluster[down].Machine] = BrokerStanding.Lost;
            cluster.Scheduler.Run(30);

            Assert.Contains(down, partition.State.Replicas);
            Assert.Equal($"broker {down} has them", AwaitReport(cluster, 3).Detail);
            EndFaultsAndCheck(cluster, partition);
        });

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Are_kept_by_a_move_that_only_removes_the_other_one(int wiped, int down) =>
        SimulatedCluster.ForSeeds(3, 4, cluster => RemoveTheOtherOne(cluster, wiped, down));

    [Fact]
    public void Are_kept_if_the_empty_follower_catches_up_before_the_leader_learns_of_that_move() =>
        SimulatedCluster.Run(seed: 74088028, 4, static cluster => RemoveTheOtherOne(cluster, wiped: 1, down: 2));

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Are_kept_if_one_node_is_removed_while_the_other_is_down(int brokers) => SimulatedCluster.ForSeeds(3, brokers, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        cluster.Scheduler.Run(2);
        int removed = AwaitReport(cluster, 3).Peer, down = 3 - removed;
        Array.ForEach(cluster.Brokers[..3], static broker => broker.Kill());
        cluster[3].Start();

        cluster.Managers.Standings[cluster[down].Machine] = BrokerStanding.Lost;
        cluster.Scheduler.Run(20);
        cluster.Managers.Standings[cluster[removed].Machine] = BrokerStanding.Removed;
        cluster.Scheduler.Run(60);

        Assert.Contains(down, partition.State.Replicas);
        Assert.Equal($"broker {down} has them", AwaitReport(cluster, 3).Detail);
    });

    [Fact]
    public void Are_kept_if_the_managers_could_redirect_a_move_from_their_lost_holder_to_an_in_sync_replica() =>
        SimulatedCluster.ForSeeds(3, 3, cluster =>
        {
            ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);
            AwaitReport(cluster, 3);
            cluster[1].Kill();
            cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Lost;
            cluster.Scheduler.Run(10);

            partition.Move(3, 1);
            cluster.Scheduler.Run(20);

            Assert.Contains(1, partition.State.Replicas);
            EndFaultsAndCheck(cluster, partition);
        });

    [Fact]
    public void Are_kept_on_the_lost_target_of_a_move_if_both_followers_lose_their_disks() => SimulatedCluster.ForSeeds(5, 4, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        cluster[2].Stop();
        cluster.Until("it is fenced", () => !partition.State.InSync.Contains(2));
        partition.Move(1, 4, 2);
        cluster.Until("the target has copied them", () => partition.State.InSync.Contains(4) && partition.State.InSync.Contains(3));
        cluster.Scheduler.Run(2);

        cluster[4].Stop();
        cluster[1].Stop();
        cluster.Until("broker 3 leads", () => partition.State.Leader == 3);
        foreach (SimulatedBroker broker in cluster.Brokers[..2])
        {
            broker.Disk = new SimulatedDisk();
            broker.Start();
        }

        cluster.Managers.Standings[cluster[4].Machine] = BrokerStanding.Lost;
        cluster.Scheduler.Run(30);

        Assert.Contains(4, partition.State.Replicas);
        Assert.Equal("broker 4 has them", AwaitReport(cluster, partition.State.Leader).Detail);
        EndFaultsAndCheck(cluster, partition);
    });

    [Fact]
    public void Survive_random_restarts_replacements_and_reassignments() => SimulatedCluster.ForSeeds(20, 5, TakeRandomSteps);

    [Fact]
    public void Are_kept_if_a_replica_that_has_just_copied_the_leader_restarts_and_leads() =>
        SimulatedCluster.Run(seed: 39862220, 5, TakeRandomSteps);

    [Fact]
    public void Are_kept_if_a_move_could_be_redirected_to_a_replica_that_is_just_rejoining() =>
        SimulatedCluster.Run(seed: 29669864, 5, TakeRandomSteps);

    [Fact]
    public void Survive_random_removals_of_replicas_right_after_each_fault() => SimulatedCluster.ForSeeds(20, 5, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        cluster.Scheduler.Run(2);
        LoseOneOfTwoCopies(cluster, partition);

        // Nothing can protect a copy that is removed before anyone knows that the other one is lost.
        cluster.Scheduler.Run(2);
        for (int step = 0; step < 8; step++)
        {
            TakeRandomStep(cluster, partition);
            cluster.Scheduler.Run(cluster.Random.Next(3) == 0 ? 6 : cluster.Random.NextDouble());
            RemoveReplicas(cluster, partition);
        }

        EndFaultsAndCheck(cluster, partition);
    });

    private static void RemoveTheOtherOne(SimulatedCluster cluster, int wiped, int down)
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        cluster[down].Kill();
        cluster[wiped].Kill();
        cluster.Until("only the leader is in sync", () => partition.State.InSync is [3]);
        partition.Move(3, wiped);

        cluster[wiped].Disk = new SimulatedDisk();
        cluster[wiped].Start();
        cluster.Scheduler.Run(30);

        Assert.Contains(down, partition.State.Replicas);
        Assert.Equal($"broker {down} has them", AwaitReport(cluster, 3).Detail);
        EndFaultsAndCheck(cluster, partition);
    }

    private static void TakeRandomSteps(SimulatedCluster cluster)
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        int stepOfDiskLoss = cluster.Random.Next(6);
        cluster.Scheduler.Run(2);

        for (int step = 0; step < 12; step++)
        {
            if (step == stepOfDiskLoss)
            {
                LoseOneOfTwoCopies(cluster, partition);
            }

            TakeRandomStep(cluster, partition);
            cluster.Scheduler.Run(cluster.Random.Next(3) == 0 ? 12 : 0.3);
        }

        EndFaultsAndCheck(cluster, partition);
    }

    private static void TakeRandomStep(SimulatedCluster cluster, ModelPartition partition)
    {
        int[] replicas = [.. partition.State.Replicas];
        SimulatedBroker broker = cluster[replicas[cluster.Random.Next(replicas.Length)]];
        switch (cluster.Random.Next(6))
        {
            case 0:
                cluster.Log.Note($"{broker.Machine} is killed, and counts as lost");
                broker.Kill();
                cluster.Managers.Standings[broker.Machine] = BrokerStanding.Lost;
                break;
            case 1:
                cluster.Log.Note($"{broker.Machine} is killed");
                broker.Kill();
                break;
            case 2 or 3:
                cluster.Log.Note($"{broker.Machine} restarts");
                broker.Kill();
                broker.Start();
                cluster.Managers.Standings.Remove(broker.Machine);
                break;
            case 4:
                partition.Produce();
                break;
            default:
                Reassign(cluster, partition);
                break;
        }
    }

    // As an operator does it: once the status is current, with the leader among the new replicas, and subject to the managers' refusal.
    private static void Reassign(SimulatedCluster cluster, ModelPartition partition)
    {
        cluster.Scheduler.Run(6);
        int leader = partition.State.Leader;
        if (leader < 0)
        {
            return;
        }

        int[] others = [.. cluster.Brokers.Select(static broker => broker.Id).Where(broker => broker != leader)];
        cluster.Random.Shuffle(others);
        int[] target = [leader, .. others[..cluster.Random.Next(1, 3)]];
        AskToReassign(cluster, leader, target);
    }

    // Without a look at the status.
    private static void RemoveReplicas(SimulatedCluster cluster, ModelPartition partition)
    {
        int[] replicas = [.. partition.State.Replicas];
        cluster.Random.Shuffle(replicas);
        if (replicas.Length > 2 && Array.Find(cluster.Brokers, static broker => broker.Process.Runs) is { } running)
        {
            AskToReassign(cluster, running.Id, replicas[..2]);
        }
    }

    private static void AskToReassign(SimulatedCluster cluster, int broker, int[] target)
    {
        cluster.Log.Note($"the operator reassigns to {string.Join(',', target)}");
        cluster.ClientOf(broker).Ask<AlterPartitionReassignmentsResponse>(1, new AlterPartitionReassignmentsRequest
        {
            Topics = [new ReassignTopic { Name = "topic1", Partitions = [new ReassignPartition { Index = 0, Replicas = target }] }],
        });
    }

    private static void LoseOneOfTwoCopies(SimulatedCluster cluster, ModelPartition partition)
    {
        bool HasCopy(SimulatedBroker broker) => partition.State.Replicas.Contains(broker.Id)
            && broker.Segments(partition.Id).Any(static name => long.Parse(name.Split('.')[^2], CultureInfo.InvariantCulture) == 0);

        // With two replicas, one may have acknowledged records alone.
        if (partition.State.ReplicationFactor == 3 && cluster.Brokers[..2].All(HasCopy))
        {
            SimulatedBroker broker = cluster[cluster.Random.Next(1, 3)];
            cluster.Log.Note($"{broker.Machine} loses its disk");
            broker.Kill();
            broker.Disk = new SimulatedDisk();
            broker.Start();
        }
    }

    private static void EndFaultsAndCheck(SimulatedCluster cluster, ModelPartition partition)
    {
        cluster.Managers.Standings.Clear();
        cluster.Heal();
        cluster.Scheduler.Run(10);
        cluster.Until(
            "all replicas are in sync",
            () => partition.State is { IsMoving: false } state && state.InSync.Length == state.Replicas.Length,
            60);
        cluster.Scheduler.Run(3);

        Assert.Contains(partition.State.Replicas, broker => LogOf(cluster[broker], partition).Start == 0);
        int leader = partition.State.Leader;
        Assert.Equal(LogOf(cluster[leader], partition).Start > 0, cluster.Reports(leader, Kind.MissingFirstRecords));
    }
}
