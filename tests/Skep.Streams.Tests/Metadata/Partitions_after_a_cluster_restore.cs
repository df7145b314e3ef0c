using System.Text.RegularExpressions;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Monitoring;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Tests.Metadata;

/// <summary>A replica that was in sync at the time of the backup may have fallen behind since.</summary>
public sealed class Partitions_after_a_cluster_restore
{
    private static readonly DateTimeOffset Now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly ManagersAtWork _managers = new();

    public Partitions_after_a_cluster_restore()
    {
        _managers.StartBrokers(3);
        _managers.Do(new StreamsCommand { SetLevel = StreamsLevel.Second });
    }

    private bool ElectsLongestLog => EligibleReplicas.NeedsLongestLog(_managers.Partition(1), _managers.State.IsAlive);

    [Fact]
    public void Have_no_leader_until_all_replicas_have_started()
    {
        _managers.Create("a", 1, [1, 2, 3]);
        _managers.Restore();

        foreach (int broker in (int[])[1, 2, 3])
        {
            Assert.False(ElectsLongestLog);
            Start(broker);
            Assert.Equal(PartitionState.NoLeader, _managers.Partition(1).Leader);
        }

        Assert.True(ElectsLongestLog);
    }

    [Fact]
    public void Still_wait_for_the_others_if_one_returns_empty()
    {
        _managers.Create("a", 1, [1, 2, 3]);
        _managers.Restore();

        _managers.Start("node 2", directory: 9);
        _managers.Serve(2);
        Start(3);

        Assert.False(ElectsLongestLog);
        Assert.Equal([1, 3], _managers.Partition(1).Suspect);
    }

    [Fact]
    public void Keep_the_targets_of_a_move_that_may_have_ended_since()
    {
        _managers.Create("a", 1, [1]);
        _managers.Move(1, 2);
        _managers.Restore();
        SetStanding(2, BrokerStanding.Removed);

        var views = _managers.State.Brokers.Keys.ToDictionary(static id => id, static _ => default(BrokerView));

        Assert.Empty(Balancer.Next(_managers.State, views, sizeOf: static _ => 0));
    }

    [Fact]
    public void Wait_for_the_operator_if_a_replica_is_empty_because_it_may_have_moved()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();

        Start(1);
        _managers.Start("node 2", directory: 9);
        _managers.Serve(2);

        Assert.False(ElectsLongestLog);
    }

    [Fact]
    public void Recover_until_an_election_even_if_a_reassignment_is_canceled()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        Start(1);
        Start(3);

        _managers.Move(1, 1, 2, 3);
        _managers.Move(1);
        Assert.True(_managers.Partition(1).IsRecovering);

        _managers.Elect(1, isUnclean: true);
        Assert.Empty(_managers.Partition(1).Recovered);
    }

    [Fact]
    public void Get_later_leader_epochs_and_producer_ids_from_each_restore_whichever_backup_it_takes()
    {
        _managers.Create("a", 1, [1, 2]);
        StreamsMetadata oldest = _managers.State;

        StreamsMetadata first = Restored(oldest, Now);
        StreamsMetadata ofLaterBackup = Restored(first, Now.AddMinutes(5));
        StreamsMetadata again = Restored(oldest, Now.AddMinutes(10));

        StreamsMetadata[] states = [oldest, first, ofLaterBackup, again];
        foreach ((StreamsMetadata earlier, StreamsMetadata later) in states.Zip(states.Skip(1)))
        {
            Assert.True(LeaderEpochOf(later) >= LeaderEpochOf(earlier) + 300);
            Assert.True(later.NextProducerId >= earlier.NextProducerId + 1_000_000);
        }
    }

    [Fact]
    public void Get_later_leader_epochs_and_producer_ids_if_the_clock_is_behind()
    {
        _managers.Create("a", 1, [1, 2]);
        StreamsMetadata first = Restored(_managers.State, Now);

        StreamsMetadata second = Restored(first, DateTimeOffset.UnixEpoch);

        Assert.Equal(LeaderEpochOf(first) + 1_000_000, LeaderEpochOf(second));
        Assert.Equal(first.NextProducerId + 1_000_000, second.NextProducerId);
    }

    [Fact]
    public void Compare_their_logs_if_the_backup_is_of_the_first_level()
    {
        RestoreFirstLevel();
        Assert.Equal(StreamsLevel.Second, StreamsLevel.Wanted(_managers.State, StreamsLevel.Supported));

        Start(1);
        Assert.Empty(_managers.Partition(1).InSync);
        Start(2);

        Assert.True(ElectsLongestLog);
    }

    [Fact]
    public void Wait_for_the_operator_if_the_level_falls_again()
    {
        RestoreFirstLevel();

        Start(1);
        _managers.Do(new StreamsCommand { SetLevel = StreamsLevel.Wanted(_managers.State, StreamsLevel.Supported) });
        Start(2);

        Assert.Equal(PartitionState.NoLeader, _managers.Partition(1).Leader);
        string text = PartitionTexts.Of(_managers.State, _managers.State.Find("a")!, 0, risk: default);
        Assert.Contains("Upgrade all nodes", text, StringComparison.Ordinal);
        _managers.Elect(1, isUnclean: true);
        Assert.Equal(1, _managers.Partition(1).Leader);
    }

    [Fact]
    public void Have_brokers_whose_epochs_exceed_those_after_an_earlier_restore()
    {
        Assert.True(IndexAfterRestore(Now.AddMinutes(5)) >= IndexAfterRestore(Now) + 1_000_000);

        static ulong IndexAfterRestore(DateTimeOffset now) =>
            RestoredStreams.Groups(new(), now).Single(static group => group.GroupId == StreamsService.MetadataGroupId).Index;
    }

    [Fact]
    public void Elect_the_log_with_a_known_start_among_the_longest()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        BrokerReports reports = Report(new() { EndOffset = 100, IsStartUncertain = true }, new() { EndOffset = 100 }, new());

        Assert.Equal(2, Assert.Single(reports.DueElections(_managers.State)).Elect.Longest.Broker);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(40, true)]
    public void Elect_a_salvaged_log_only_if_no_replica_has_earlier_records(long otherStart, bool isElected)
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        var salvaged = new LogEnd { StartOffset = 40, EndOffset = 100, IsStartUncertain = true };

        BrokerReports reports = Report(salvaged, new() { StartOffset = otherStart, EndOffset = 90 }, new());

        Assert.Equal(isElected, reports.DueElections(_managers.State).Any());
        Assert.Equal(!isElected, Regex.IsMatch(Describe(reports), "before offset 40, .* stop broker 1, .* offset 90 instead of 100"));
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(101, false)]
    public void Elect_no_replica_while_an_unassigned_broker_has_later_records(long unassignedEnd, bool isElected)
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();

        BrokerReports reports = Report(new() { EndOffset = 100 }, new() { EndOffset = 90 }, new() { EndOffset = unassignedEnd });

        Assert.Equal(isElected, reports.DueElections(_managers.State).Any());
        Assert.Equal(!isElected, Describe(reports).Contains("it was reassigned after", StringComparison.Ordinal));
    }

    [Fact]
    public void Are_known_to_have_moved_if_no_replica_is_left_and_another_broker_has_records()
    {
        _managers.Create("a", 1, [3]);
        _managers.Restore();
        SetStanding(3, BrokerStanding.Removed);

        BrokerReports reports = Report(new() { EndOffset = 100 }, new());

        Assert.Contains("it was reassigned after", Describe(reports), StringComparison.Ordinal);
    }

    [Fact]
    public void Wait_until_every_live_broker_has_listed_its_logs()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        BrokerReports reports = Report(new() { EndOffset = 100 }, new() { EndOffset = 90 });
        Start(3);
        Assert.Empty(reports.DueElections(_managers.State));

        reports.Put(3, _managers.EpochOf(3), new() { LacksMetadata = true });
        Assert.Empty(reports.DueElections(_managers.State));

        reports.Put(3, _managers.EpochOf(3), new());
        Assert.Single(reports.DueElections(_managers.State));
    }

    [Theory]
    [InlineData(BrokerStanding.Active)]
    [InlineData(BrokerStanding.Drained)]
    [InlineData(BrokerStanding.Lost)]
    public void Wait_for_a_broker_that_is_down_and_may_have_been_given_them_until_its_node_is_removed(BrokerStanding standing)
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        SetStanding(3, standing);
        BrokerReports reports = Report(new() { EndOffset = 100 }, new() { EndOffset = 90 });

        Assert.Empty(reports.DueElections(_managers.State));
        Assert.Contains("also waits for broker 3: start each, or remove its node", Describe(reports), StringComparison.Ordinal);

        SetStanding(3, BrokerStanding.Removed);
        Assert.Single(reports.DueElections(_managers.State));
    }

    [Fact]
    public void Still_wait_for_the_operator_if_the_broker_with_later_records_restarts()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        BrokerReports reports = Report(new() { EndOffset = 100 }, new() { EndOffset = 90 }, new() { EndOffset = 101 });

        _managers.Start("node 3", directory: 3, _managers.EpochOf(3));
        reports.Put(3, _managers.EpochOf(3), new() { LacksMetadata = true });

        Assert.False(_managers.State.IsAlive(3));
        Assert.Empty(reports.DueElections(_managers.State));
    }

    [Fact]
    public void Still_wait_for_the_operator_once_the_broker_with_later_records_is_assigned()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        Start(3);
        _managers.Move(1, 1, 2, 3);

        BrokerReports reports = Report(new() { EndOffset = 100 }, new() { EndOffset = 90 }, new() { EndOffset = 101 });

        Assert.Empty(reports.DueElections(_managers.State));
        Assert.Equal(3, reports.ElectLongest(_managers.State, _managers.State.Find("a")!, 0)!.Elect.Longest.Broker);
    }

    [Fact]
    public void Do_not_take_deleted_records_on_an_unassigned_broker_for_later_ones()
    {
        _managers.Create("a", 1, [1]);
        _managers.Restore();

        BrokerReports reports =
            Report(new() { LastEpoch = -1, StartOffset = 90, EndOffset = 90 }, new() { LastEpoch = 3, EndOffset = 50 }, new());

        Assert.Single(reports.DueElections(_managers.State));
    }

    [Fact]
    public void Name_the_missing_brokers_and_no_reassignment_without_them_if_they_have_moved()
    {
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
        Start(1);

        string text = PartitionTexts.Of(_managers.State, _managers.State.Find("a")!, 0, new ElectionRisk(WasReassigned: true));

        Assert.Matches("First start or rejoin the brokers 2, 3, .* --to BROKERS\\. .*loses the records of any broker", text);
    }

    private static int LeaderEpochOf(StreamsMetadata metadata) => metadata.Find("a")!.Partitions[0].LeaderEpoch;

    private static StreamsMetadata Restored(StreamsMetadata state, DateTimeOffset now)
    {
        var backup = new StreamsBackup { Records = { state.ToRecords() } };
        _ = RestoredStreams.Groups(backup, now);
        return StreamsMetadata.Empty.With(new StreamsRecords { IsWhole = true, Records = { backup.Records } });
    }

    // Starts the brokers 1, 2 and so on, and has each report one of the logs.
    private BrokerReports Report(params LogEnd[] logs)
    {
        var reports = new BrokerReports();
        for (int broker = 1; broker <= logs.Length; broker++)
        {
            Start(broker);
            LogEnd log = logs[broker - 1];
            log.Partition = new() { Topic = Wire.Bytes(ManagersAtWork.Id(1)) };
            log.LeaderEpoch = _managers.Partition(1).LeaderEpoch;
            reports.Put(broker, _managers.EpochOf(broker), new() { LogEnds = { log } });
        }

        return reports;
    }

    private string Describe(BrokerReports reports)
    {
        Topic topic = _managers.State.Find("a")!;
        return PartitionTexts.Of(_managers.State, topic, 0, reports.RiskOf(_managers.State, topic, 0));
    }

    private void RestoreFirstLevel()
    {
        _managers.Do(new StreamsCommand { SetLevel = StreamsLevel.First });
        _managers.Create("a", 1, [1, 2]);
        _managers.Restore();
    }

    private void SetStanding(int broker, BrokerStanding standing) =>
        _managers.Do(new StreamsCommand { Standing = new ChangeStanding { Broker = broker, Standing = standing } });

    private void Start(int broker)
    {
        _managers.Start($"node {broker}", (byte)broker, _managers.EpochOf(broker));
        _managers.Serve(broker);
    }
}
