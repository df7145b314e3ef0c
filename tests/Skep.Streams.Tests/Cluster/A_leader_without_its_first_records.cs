using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using static Skep.Streams.Tests.Cluster.IncompleteReplicas;
using BrokerFault = Skep.V1.BrokerFault;
using BrokerStanding = Skep.V1.BrokerStanding;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Skep 0.3.0 left broker 3 in sync without its first records, and it leads after all brokers were stopped and upgraded.</summary>
[Slow]
public sealed class A_leader_without_its_first_records
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Is_reported_while_its_followers_keep_them_and_is_repaired_as_the_report_advises(bool isEmpty) =>
        SimulatedCluster.ForSeeds(5, 3, cluster =>
        {
            ModelPartition partition = cluster.Create([1, 2, 3]);
            partition.Write(40);
            cluster.Scheduler.Run(1);
            long start = isEmpty ? partition.End : FirstKept;
            UpgradeWithBroker3AsLeader(cluster, partition, incomplete: [3], log => SetStart(log, start));
            partition.Write(3, withinSeconds: 20);

            BrokerFault fault = AwaitReport(cluster, 3);
            Assert.Equal((0, start - 1), (fault.FirstOffset, fault.LastOffset));
            Assert.Matches("^broker [12] has them$", fault.Detail);
            Assert.Contains(
                cluster.Managers.Leader.Service.Findings().OfCluster().Findings,
                static finding => finding.Text.Contains("missing at the start of its replica", StringComparison.Ordinal));

            Move(cluster, partition, 1, 2);
            Move(cluster, partition, 1, 2, 3);

            partition.CheckAllReplicas();
            Assert.All(cluster.Brokers, broker => Assert.Equal(0, LogOf(broker, partition).Start));
            cluster.Scheduler.Run(70);
            Assert.All(cluster.Brokers, broker => Assert.False(cluster.Reports(broker.Id, Kind.MissingFirstRecords)));
        });

    [Fact]
    public void Does_not_make_a_follower_with_an_uncommitted_batch_truncate_them() => SimulatedCluster.ForSeeds(5, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(40);
        cluster.Scheduler.Run(1);
        long start = partition.End;
        cluster.Network.Block(cluster[1].Machine, cluster[2].Machine);
        cluster.Network.Block(cluster[1].Machine, cluster[3].Machine);
        partition.ProduceOnce();
        cluster.Until("the leader has synced it", () => LogOf(cluster[1], partition).Synced.Offset > start);

        UpgradeWithBroker3AsLeader(cluster, partition, incomplete: [3], log => SetStart(log, start));

        Assert.Equal((0, start), (LogOf(cluster[1], partition).Start, LogOf(cluster[1], partition).End.Offset));
    });

    [Fact]
    public void Does_not_let_a_follower_keep_uncommitted_records_before_its_start() => SimulatedCluster.ForSeeds(5, 3, cluster =>
    {
        ModelPartition partition = cluster.Create([1, 2, 3]);
        partition.Write(10);
        cluster.Scheduler.Run(1);
        cluster.CutOff(1);
        for (int i = 0; i < 20; i++)
        {
            partition.Produce();
        }

        cluster.Until("broker 2 leads", () => partition.State.Leader == 2);
        cluster[1].Stop();
        partition.Write(1);
        cluster.Scheduler.Run(1);
        long start = LogOf(cluster[3], partition).End.Offset;

        UpgradeWithBroker3AsLeader(cluster, partition, incomplete: [2, 3], log => SetStart(log, start));

        Assert.Equal(start, LogOf(cluster[1], partition).Start);
    });

    [Theory]
    [InlineData(new[] { 3, 2, 4 })]
    [InlineData(new[] { 4, 3 })]
    [InlineData(new[] { 4 })]
    public void Lets_a_move_end_only_when_a_remaining_replica_has_them(int[] target) => SimulatedCluster.ForSeeds(10, 4, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);

        Move(cluster, partition, target);

        partition.Write(1, withinSeconds: 20);
        Assert.Equal(0, LogOf(cluster[4], partition).Start);
    });

    [Fact]
    public void Keeps_a_move_waiting_while_the_replica_that_has_them_is_down() => SimulatedCluster.ForSeeds(5, 4, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);
        cluster[1].Kill();
        cluster.Until("it is fenced", () => !partition.State.InSync.Contains(1));

        partition.Move(3, 2, 4);
        cluster.Scheduler.Run(20);
        Assert.Contains(1, partition.State.Replicas);
        Assert.Equal("broker 1 has them", AwaitReport(cluster, 3).Detail);

        cluster.Heal();
        cluster.Until("it has moved", () => !partition.State.IsMoving, 30);
        Assert.Equal(0, LogOf(cluster[4], partition).Start);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keeps_a_move_waiting_after_it_has_replaced_the_frozen_leader_that_has_them(bool restarts) =>
        SimulatedCluster.ForSeeds(5, 4, cluster =>
        {
            ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);
            ElectPreferred(cluster, partition);
            cluster.Scheduler.Run(2);
            cluster[1].Process.Freeze();
            cluster.Until("another one leads", () => partition.State.Leader == 2);
            cluster.Scheduler.Run(2);
            Assert.Equal("broker 1 has them", AwaitReport(cluster, 2).Detail);
            if (restarts)
            {
                RestartBrokers2And3(cluster);
            }

            partition.Move(2, 3, 4);
            cluster.Scheduler.Run(20);
            Assert.Contains(1, partition.State.Replicas);

            cluster.Heal();
            cluster.Until("it has moved", () => !partition.State.IsMoving, 30);
            Assert.Contains(partition.State.Replicas, broker => LogOf(cluster[broker], partition).Start == 0);
        });

    [Fact]
    public void Takes_writes_after_a_follower_has_restarted_while_a_move_waits() => SimulatedCluster.ForSeeds(5, 4, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);
        cluster[1].Kill();
        cluster.Until("it is fenced", () => !partition.State.InSync.Contains(1));
        partition.Move(3, 2, 4);
        cluster[2].Kill();
        cluster.Until("only the leader is in sync", () => partition.State.InSync is [3]);

        cluster[2].Start();

        partition.Write(3);
        Assert.Contains(1, partition.State.Replicas);
    });

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Lets_the_other_follower_that_has_them_take_over_if_one_is_lost(int lost, int other) =>
        SimulatedCluster.ForSeeds(3, 4, cluster =>
        {
            ModelPartition partition = Upgraded(cluster, incomplete: [3]);
            cluster[lost].Kill();
            cluster.Managers.Standings[cluster[lost].Machine] = BrokerStanding.Lost;

            Move(cluster, partition, 3, other, 4);

            Assert.Equal(0, LogOf(cluster[4], partition).Start);
        });

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Keeps_the_lost_follower_that_has_them_if_the_other_one_loses_its_disk(int lost, int other) =>
        SimulatedCluster.ForSeeds(3, 4, cluster =>
        {
            ModelPartition partition = Upgraded(cluster, incomplete: [3]);
            LoseMachineAndDisk(cluster, lost, other);
            cluster.Until("it is fenced", () => !partition.State.InSync.Contains(lost));

            partition.Move(3, other, 4);
            cluster.Scheduler.Run(20);

            Assert.Contains(lost, partition.State.Replicas);
            Assert.Equal($"broker {lost} has them", AwaitReport(cluster, 3).Detail);
        });

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Keeps_them_if_a_move_starts_before_the_managers_notice_both_failures(int lost, int other) =>
        SimulatedCluster.ForSeeds(3, 4, cluster => MoveDuringBothFailures(cluster, lost, other));

    [Fact]
    public void Keeps_them_if_it_resigns_in_favor_of_a_follower_that_has_just_failed() =>
        SimulatedCluster.Run(seed: 19693084, 4, static cluster => MoveDuringBothFailures(cluster, lost: 1, other: 2));

    [Fact]
    public void Has_the_status_warn_before_the_removal_of_the_node_that_has_them() => SimulatedCluster.ForSeeds(1, 3, cluster =>
    {
        Upgraded(cluster, incomplete: [2, 3]);
        AwaitReport(cluster, 3);

        Array.ForEach(cluster.Brokers[..2], static broker => broker.Kill());
        cluster.Scheduler.Run(6);

        IEnumerable<int> warnedOf = cluster.Managers.Leader.Service.Findings().OfCluster().Findings
            .Where(static finding => finding.Text.Contains("removing its node gives them up", StringComparison.Ordinal))
            .Select(static finding => finding.Broker);
        Assert.Equal([1], warnedOf);
    });

    [Fact]
    public void Lets_a_move_replace_a_removed_broker_that_has_them() => SimulatedCluster.ForSeeds(3, 4, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);
        cluster[1].Kill();

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Removed;

        Move(cluster, partition, 2, 3, 4);
    });

    [Fact]
    public void Keeps_the_lost_broker_that_has_them_also_after_a_restart() => SimulatedCluster.ForSeeds(5, 4, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);
        AwaitReport(cluster, 3);
        cluster[1].Kill();
        cluster.Scheduler.Run(2);
        RestartBrokers2And3(cluster);

        cluster.Managers.Standings[cluster[1].Machine] = BrokerStanding.Lost;
        partition.Move(2, 3, 4);
        cluster.Scheduler.Run(20);

        Assert.Contains(1, partition.State.Replicas);
        Assert.All([2, 3], broker => Assert.Equal("broker 1 has them", AwaitReport(cluster, broker).Detail));
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Makes_the_managers_refuse_to_remove_their_holder(bool isDown, bool restarts) => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);
        AwaitReport(cluster, 3);
        if (isDown)
        {
            cluster[1].Kill();
            cluster.Until("it is fenced", () => !cluster.Managers.Metadata.IsAlive(1));
        }

        if (restarts)
        {
            cluster.Scheduler.Run(2);
            RestartBrokers2And3(cluster);
            cluster.Scheduler.Run(5);
            AwaitReport(cluster, 3);
        }

        var request = new AlterPartitionReassignmentsRequest
        {
            Topics = [new ReassignTopic { Name = "topic1", Partitions = [new ReassignPartition { Index = 0, Replicas = [3, 2] }] }],
        };

        AlterPartitionReassignmentsResponse? response = cluster.ClientOf(3).Ask<AlterPartitionReassignmentsResponse>(1, request);

        Assert.Equal(
            "broker 1 has offsets 0 to 9, which broker 3 lacks: keep broker 1, and remove broker 3 first",
            response!.Responses[0].Partitions[0].ErrorMessage);
        Assert.Contains(1, partition.State.Replicas);
    });

    [Fact]
    public void Is_guarded_and_reported_in_turn_if_it_lacks_those_of_more_partitions_than_a_report_lists() =>
        SimulatedCluster.Run(seed: 0, 3, cluster =>
        {
            ModelPartition[] partitions =
                [.. Enumerable.Range(0, BrokerFaults.MaxMissingFirstRecords + 1).Select(_ => cluster.Create([3, 1, 2]))];
            Array.ForEach(partitions, static partition => partition.Write(1));
            cluster.Scheduler.Run(1);
            UpgradeWithBroker3AsLeader(
                cluster, partitions[0], incomplete: [3], _ => Array.ForEach(partitions, p => SetStart(LogOf(cluster[3], p), p.End)));
            cluster.Scheduler.Run(3);
            HashSet<Guid> ReportedTopics() =>
            [
                .. cluster[3].Broker!.Faults.List().Where(static f => f is { Kind: Kind.MissingFirstRecords, IsResolved: false })
                    .Select(static f => Wire.Id(f.Partition.Topic)),
            ];
            HashSet<Guid> reported = ReportedTopics();
            ModelPartition unlisted = Assert.Single(partitions, p => !reported.Contains(p.Id.Topic));

            Assert.Equal(
                "broker 3 lacks the first records of too many partitions to report them all: repair the reported ones first",
                Reassign(cluster, unlisted, 3));

            Move(cluster, partitions.First(p => p != unlisted), 1, 2);
            cluster.Until("it is reported", () => ReportedTopics().Contains(unlisted.Id.Topic), 5);
        });

    [Fact]
    public void Stays_reported_when_it_becomes_a_follower_and_after_its_restart() => SimulatedCluster.ForSeeds(5, 3, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        AwaitReport(cluster, 3);

        ElectPreferred(cluster, partition);
        Assert.False(cluster.Scheduler.RunUntil(() => !cluster.Reports(3, Kind.MissingFirstRecords), 5));
        Assert.Equal((1, "broker 1 has them"), (partition.State.Leader, AwaitReport(cluster, 3).Detail));

        cluster[3].Kill();
        cluster[3].Start();
        cluster.Scheduler.Run(3);
        Assert.True(LogOf(cluster[3], partition).Start == 0 || cluster.Reports(3, Kind.MissingFirstRecords));
    });

    [Fact]
    public void Passes_its_doubt_on_to_a_replica_that_copies_its_log() => SimulatedCluster.ForSeeds(5, 3, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        cluster[2].Kill();
        cluster[2].Disk = new SimulatedDisk();
        cluster[2].Start();
        cluster.Until("it has copied the log", () => LogOf(cluster[2], partition).Start == FirstKept);
        cluster.Until("it is in sync", () => partition.State.InSync.Contains(2));

        Move(cluster, partition, 2, 1);

        partition.Write(1, withinSeconds: 20);
        Assert.Equal("broker 1 has them", AwaitReport(cluster, 2).Detail);
        Assert.Equal(0, LogOf(cluster[1], partition).Start);
    });

    [Theory]
    [InlineData(FirstKept)]
    [InlineData(FirstKept + 1)]
    public void Has_its_followers_delete_them_when_a_client_asks_for_it(long before) => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [2, 3]);
        AwaitReport(cluster, 3);

        partition.AtALeader(leader => leader.Delete(before));

        cluster.Until("it is resolved", () => !cluster.Reports(3, Kind.MissingFirstRecords));
        cluster.Until(
            "all have deleted them",
            () => cluster.Brokers.All(broker => LogOf(broker, partition) is { IsStartUnchecked: false } log && log.Start == before));
    });

    [Fact]
    public void Is_not_reported_if_all_replicas_have_deleted_them() => SimulatedCluster.ForSeeds(3, 3, cluster =>
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [1, 2, 3]);

        cluster.Scheduler.Run(70);

        Assert.All(cluster.Brokers, static broker => Assert.Empty(broker.Broker!.Faults.List()));
        Assert.All(cluster.Brokers, broker => Assert.False(LogOf(broker, partition).IsStartUnchecked));
    });

    [Theory]
    [InlineData(40, 2)]
    [InlineData(FirstKept - 1, FirstKept)]
    public void Tells_a_follower_of_the_previous_release_its_own_start_unless_it_is_too_far_behind(long end, long sent)
    {
        var request = new ReplicaRequest(Broker: 1, BrokerEpoch: 1, LeaderEpoch: 2, end, Synced: end, LastEpoch: 1) { LogStart = 2 };
        var response = new LeaderResponse(new(request, ReplicaResult.Records, 40), FirstKept, HasMore: false) { IsStartUnchecked = true };
        var writer = new KafkaWriter();

        PeerMessages.Write(writer, default, response, PeerPurpose.FollowCompacted);

        var reader = new KafkaReader(writer.Written);
        Assert.Equal(sent, PeerMessages.ReadResponse(ref reader, 1, 1, PeerPurpose.FollowCompacted).Response.LogStart);
        Assert.Equal(0, reader.Left);
    }

    [Fact]
    public void Has_a_follower_of_the_previous_release_truncate_to_its_start_if_it_has_none_of_its_epochs()
    {
        var epochs = new EpochHistory();
        epochs.Add(epoch: 1, start: 0);
        var follower = new PartitionFollower(1, 1, 2, epochs);
        var diverges = new ReplicaResponse(follower.Next(40, 40), ReplicaResult.Diverges, FirstKept, EpochHistory.None, FirstKept);
        var response = new LeaderResponse(diverges, FirstKept, HasMore: false) { IsStartUnchecked = true };
        var writer = new KafkaWriter();

        PeerMessages.Write(writer, default, response, PeerPurpose.FollowCompacted);

        var reader = new KafkaReader(writer.Written);
        LeaderResponse received = PeerMessages.ReadResponse(ref reader, 1, 1, PeerPurpose.FollowCompacted).Response;
        Assert.Equal(FirstKept, follower.TruncationOffset(received.Response, 40));
    }

    private static void LoseMachineAndDisk(SimulatedCluster cluster, int lost, int wiped)
    {
        cluster[lost].Kill();
        cluster[wiped].Kill();
        cluster[wiped].Disk = new SimulatedDisk();
        cluster[wiped].Start();
        cluster.Managers.Standings[cluster[lost].Machine] = BrokerStanding.Lost;
    }

    // Both followers still count as in sync, so the leader may resign. The partition is then offline until the lost one returns.
    private static void MoveDuringBothFailures(SimulatedCluster cluster, int lost, int other)
    {
        ModelPartition partition = Upgraded(cluster, incomplete: [3]);
        LoseMachineAndDisk(cluster, lost, other);

        partition.Move(3, other, 4);
        cluster.Scheduler.Run(20);

        Assert.Contains(lost, partition.State.Replicas);
        BrokerFault fault = AwaitReport(cluster, 3);
        Assert.Equal((0, FirstKept - 1), (fault.FirstOffset, fault.LastOffset));

        cluster.Managers.Standings[cluster[lost].Machine] = BrokerStanding.Active;
        cluster.Heal();
        cluster.Until("it has moved", () => !partition.State.IsMoving, 30);
        Assert.Contains(partition.State.Replicas, broker => LogOf(cluster[broker], partition).Start == 0);
    }

    private static void RestartBrokers2And3(SimulatedCluster cluster)
    {
        foreach (SimulatedBroker broker in cluster.Brokers[1..3])
        {
            broker.Kill();
            broker.Start();
        }
    }
}
