using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Brokers and managers that die, freeze or are cut off.</summary>
[Slow]
public sealed class Brokers_that_are_away
{
    private const int Seeds = 10;

    [Fact]
    public void One_with_the_directory_of_another_is_refused_and_both_keep_their_records() => SimulatedCluster.ForSeeds(Seeds, 2, cluster =>
    {
        ModelPartition[] partitions = [cluster.Create([1]), cluster.Create([2])];
        Array.ForEach(partitions, static partition => partition.Write(5));

        SwapDisks();

        Assert.All(cluster.Brokers, broker => Assert.False(cluster.Managers.Metadata.IsAlive(broker.Id)));
        Assert.StartsWith(
            "Broker 1 (broker 1) is refused by the managers: this node is broker 1, but its --streams-dir belongs to broker 2",
            cluster.Managers.Leader.Service.Findings().OfCluster().Findings[0].Text,
            StringComparison.Ordinal);
        SwapDisks();
        Array.ForEach(partitions, static partition => partition.CheckAllReplicas());

        void SwapDisks()
        {
            Array.ForEach(cluster.Brokers, static broker => broker.Kill());
            cluster.Scheduler.Run(10);
            (cluster[1].Disk, cluster[2].Disk) = (cluster[2].Disk, cluster[1].Disk);
            Array.ForEach(cluster.Brokers, static broker => broker.Start());
            cluster.Scheduler.Run(10);
        }
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_frozen_node_with_a_manager_takes_no_other_broker_with_it(int manager) => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(3);
        long[] Epochs() => [.. ((int[])[2, 3]).Select(b => cluster.Managers.Metadata.Brokers[b].Record.Epoch)];
        long[] before = Epochs();

        cluster.Managers.Processes.ElementAt(manager).Freeze();
        cluster[1].Process.Freeze();

        partition.Write(1, withinSeconds: 6);
        cluster.Scheduler.Run(10);
        Assert.Equal(before, Epochs());
        Assert.Equal([2, 3], partition.State.InSync);
        cluster.Heal();
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Managers_that_were_paused_give_no_broker_up() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        PartitionState before = partition.State;

        Array.ForEach([.. cluster.Managers.Processes], static p => p.Freeze());
        cluster.Scheduler.Run(30);
        partition.Write(3, withinSeconds: 1);
        cluster.Heal();
        cluster.Scheduler.Run(15);

        Assert.Equal(before.Version, partition.State.Version);
    });

    [Fact]
    public void A_leader_that_its_followers_cannot_reach_resigns_until_they_can() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        cluster[1].IsFirewalled = true;
        ModelPartition partition = cluster.Create([1, 2, 3]);

        partition.Write(1, withinSeconds: 10);

        Assert.True(cluster.Reports(2, Kind.UnreachableLeader));
        for (int second = 0; second < 30; second++)
        {
            cluster.Scheduler.Run(1);
            partition.Write(1, withinSeconds: 1);
        }

        cluster[1].IsFirewalled = false;
        cluster.Until("it leads again", () => partition.State.Leader == 1);
        partition.CheckAllReplicas();
    });

    [Fact]
    public void Of_those_that_die_one_by_one_an_eligible_one_leads_when_the_last_is_lost() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = DieOneByOne(cluster);

        cluster[1].Start();
        cluster.Scheduler.Run(5);
        Assert.Equal(PartitionState.NoLeader, partition.State.Leader);
        cluster[2].Start();

        partition.Write(1);
        Assert.Equal(partition.End, partition.ConsumeAll());
    });

    [Fact]
    public void A_lone_leader_serves_all_that_was_committed_also_after_a_restart() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = DieOneByOne(cluster);

        cluster[3].Start();

        cluster.Until("it leads", () => cluster[3].Broker!.Find(partition.Id) is { Leads: true });
        Assert.Equal(partition.End, partition.ConsumeAll());
    });

    [Fact]
    public void An_unclean_election_takes_the_longest_log() => SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
    {
        ModelPartition partition = DieOneByOne(cluster, ("min.insync.replicas", "1"));
        cluster[1].Start();
        cluster[2].Start();
        cluster.Scheduler.Run(2);
        Assert.Equal(PartitionState.NoLeader, partition.State.Leader);
        StreamsMetadata now = cluster.Managers.Metadata;

        StreamsCommand election = cluster.Managers.Leader.Service.Reports.ElectLongest(now, now.Find(partition.Id.Topic)!, 0)!;
        cluster.Managers.Propose(election);

        partition.Write(1);
        Assert.Equal(partition.End, partition.ConsumeAll());
    });

    // Until the upgrade from 0.3.0 is finalized, the elected leader skips no offsets.
    [Theory]
    [InlineData(3)]
    [InlineData(40)]
    public void One_that_had_deleted_the_offsets_that_an_unclean_leader_reuses_copies_their_new_records(int newBatches) =>
        SimulatedCluster.ForSeeds(Seeds, 3, cluster =>
        {
            ModelPartition partition = cluster.Create([1, 2, 3], ("min.insync.replicas", "1"));
            partition.Write(2);
            long commonEnd = partition.End;
            cluster[2].Stop();
            cluster[3].Stop();
            partition.Write(20);
            partition.AtALeader(static leader => leader.Delete(leader.End));
            cluster[3].Start();
            cluster.Until("it has an empty log in sync", () => partition.State.InSync.Contains(3));
            cluster[3].Stop();
            cluster[1].Kill();
            cluster.Until("it is offline", () => partition.State.Leader == PartitionState.NoLeader);

            cluster[2].Start();
            cluster.Scheduler.Run(2);
            StreamsMetadata now = cluster.Managers.Metadata;
            StreamsCommand election = cluster.Managers.Leader.Service.Reports.ElectLongest(now, now.Find(partition.Id.Topic)!, 0)!;
            election.Elect.MinNextOffset = 0;
            cluster.Managers.Propose(election);
            partition.Lose(commonEnd, long.MaxValue);
            partition.Write(newBatches, withinSeconds: 60);
            cluster[3].Start();
            partition.Move(3, 2);
            cluster.Until("it replaces the dead broker", () => partition.State.Replicas is [3, 2]);
            cluster[2].Stop();
            cluster.Until("it leads", () => partition.State.Leader == 3);
            cluster[2].Start();

            partition.CheckAllReplicas();
        });

    [Fact]
    public void An_unclean_election_does_not_leave_out_a_live_broker_with_later_records() => SimulatedCluster.ForSeeds(3, 2, cluster =>
    {
        ModelPartition partition = cluster.Create([1]);
        partition.Write(5);
        cluster[1].Kill();
        cluster.Until("it is offline", () => partition.State.Leader == PartitionState.NoLeader);
        partition.Move(2);
        Assert.Equal(0, ElectUnclean(cluster, at: 2).ErrorCode);
        cluster.Until("the move ends", () => partition.State is { Leader: 2, IsMoving: false });
        cluster[2].Kill();
        cluster[2].Disk.Files = new();
        cluster.Until("it is offline again", () => partition.State.Leader == PartitionState.NoLeader);
        cluster.Heal();

        Assert.Contains("reassign topic1 --partition 0 --to 2,1.", ElectUnclean(cluster, at: 2).ErrorMessage, StringComparison.Ordinal);

        partition.Move(2, 1);
        Assert.Equal(0, ElectUnclean(cluster, at: 2).ErrorCode);
        partition.CheckAllReplicas();
    });

    [Fact]
    public void One_that_returns_to_many_partitions_costs_slow_managers_one_command_each() => SimulatedCluster.ForSeeds(1, 3, cluster =>
    {
        const int Partitions = 300;
        var topic = new TopicInfo { Id = Wire.Bytes(new Guid(9, 0, 0, new byte[8])), Name = "many" };
        IEnumerable<Replicas> replicas = Enumerable.Range(0, Partitions).Select(static _ => new Replicas { Brokers = { 1, 2, 3 } });
        cluster.Managers.Propose(new StreamsCommand { Create = new() { Topic = topic, Partitions = { replicas } } });
        cluster[3].Kill();
        cluster.Scheduler.Run(6);
        cluster.Managers.CommitTime = TimeSpan.FromSeconds(1.2);
        int before = cluster.Managers.InSyncCommands;

        // The managers refuse a proposal that overtakes the broker's own command to serve, and the leader then has to repeat it.
        cluster.Network.Block(cluster[3].Machine, cluster[1].Machine);
        cluster[3].Start();
        cluster.Until("it serves", () => cluster.Managers.Metadata.IsAlive(3));
        cluster.Network.Heal();

        cluster.Until(
            "all are in sync", () => cluster.Managers.Metadata.Find("many")!.Partitions.All(static p => p.InSync.Length == 3));
        cluster.Scheduler.Run(3);
        Assert.Equal(Partitions, cluster.Managers.InSyncCommands - before);
    });

    private static ElectedPartition ElectUnclean(SimulatedCluster cluster, int at)
    {
        cluster.Scheduler.Run(2);
        var request = new ElectLeadersRequest { ElectionType = 1, TopicPartitions = [new() { Topic = "topic1", Partitions = [0] }] };
        return cluster.ClientOf(at).Ask<ElectLeadersResponse>(2, request)!.ReplicaElectionResults[0].PartitionResult[0];
    }

    private static ModelPartition DieOneByOne(SimulatedCluster cluster, params (string, string)[] settings)
    {
        ModelPartition partition = cluster.Create([1, 2, 3], settings);
        foreach (SimulatedBroker broker in cluster.Brokers)
        {
            partition.Write(broker.Id < 3 ? 10 : 0);
            cluster.Scheduler.Run(0.7);
            broker.LosePower();
            cluster.Until($"{broker.Machine} is given up", () => !cluster.Managers.Metadata.IsAlive(broker.Id));
        }

        return partition;
    }
}
