using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Streams.Metadata;
using Skep.Streams.Monitoring;
using Skep.Streams.Replication;
using Skep.Streams.Tests.Metadata;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Monitoring;

/// <summary>Brokers 1 to 3 have the topic "orders", and broker 4 has "other".</summary>
public sealed class Findings_about_streams
{
    private readonly ManagersAtWork _managers = new();
    private readonly Dictionary<int, BrokerFault[]> _reports = new() { [1] = [], [2] = [], [3] = [], [4] = [] };

    public Findings_about_streams()
    {
        _managers.StartBrokers(4);
        _managers.Create("orders", 1, [1, 2, 3]);
        _managers.Create("other", 2, [4]);
    }

    public static TheoryData<Kind> Kinds => [.. Enum.GetValues<Kind>()];

    private StreamsFindings Findings => Of(_managers.State);

    [Fact]
    public void A_healthy_cluster_has_none() => Assert.Equal(
        new StreamsStatus { Brokers = 4, Topics = 2, Partitions = 2, IsHealthy = true }, Findings.OfCluster());

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Every_kind_of_fault_has_its_own_sentence_with_broker_and_cause(Kind kind)
    {
        _reports[2] = [new BrokerFault { Kind = kind, Peer = 1, Detail = "the cause" }];

        StreamsStatus status = Findings.OfCluster();
        Assert.Equal((false, 1u), (status.IsHealthy, status.ActiveFaults));
        Assert.Matches(
            @"^Broker 2 \(node 2\) reports that (?!it has a fault of kind).+: the cause\. \w.+", Assert.Single(status.Findings).Text);
        Assert.Equal(status.Findings, About("orders"));
        Assert.Empty(About("other"));
    }

    [Fact]
    public void A_fault_of_a_partition_names_topic_and_offsets_and_concerns_no_other_topic()
    {
        _managers.Create("third", 3, [2]);
        _reports[2] = [Lost(topic: 1)];

        Assert.Equal(
            "Broker 2 (node 2) reports that offsets 104 to 106 of orders-0 are lost (since 1970-01-01 00:00:01Z): a gap. No replica has "
            + "them, so consumers skip them. Produce them again if you still have them.",
            Assert.Single(About("orders")).Text);
        Assert.Empty(About("third"));

        _managers.Delete(1);
        Assert.True(Findings.OfCluster().IsHealthy);
    }

    [Fact]
    public void A_resolved_fault_is_a_past_event_and_comes_last()
    {
        _reports[1] = [new BrokerFault { Kind = Kind.DiskFull, IsResolved = true, Detail = "there is room again" }];
        Assert.Equal((true, 0u, ""), (Findings.OfCluster().IsHealthy, Findings.OfCluster().ActiveFaults, Findings.DiskFaultOf(1)));
        Assert.StartsWith("Resolved: broker 1 (node 1) reported", Assert.Single(About("orders")).Text, StringComparison.Ordinal);

        _managers.Miss(3);
        Assert.Equal(["unreachable_broker", "under_replicated", "disk_full"], About("orders").Select(static f => f.Kind));
    }

    [Fact]
    public void A_broker_with_a_failed_disk_is_named_for_that_and_not_as_silent()
    {
        _managers.Miss(4);
        _reports[4] = [new BrokerFault { Kind = Kind.DiskFailed }];

        Assert.Equal(["disk_failed", "offline"], About("other").Select(static f => f.Kind));
        Assert.Equal("disk_failed", Findings.DiskFaultOf(4));
    }

    [Fact]
    public void Nothing_is_healthy_before_each_broker_has_reported_or_without_a_leading_manager()
    {
        _reports.Remove(2);
        foreach (StreamsFindings findings in (StreamsFindings[])[Findings, new(_managers.State, faultsOf: null, static id => id)])
        {
            Assert.False(findings.OfCluster().IsHealthy);
            Assert.Equal("unknown", Assert.Single(findings.OfCluster().Findings).Kind);
        }
    }

    [Fact]
    public void A_partition_below_its_minimum_also_counts_as_under_replicated()
    {
        _managers.Miss(2);
        _managers.Miss(3);

        StreamsStatus status = Findings.OfCluster();
        Assert.Equal((2u, 1u, 1u), (status.UnreachableBrokers, status.UnderMinIsrPartitions, status.UnderReplicatedPartitions));
        Assert.Equal(
            "Partition 0 of orders rejects writes with acks=all: 1 of 3 replicas are in sync, and min.insync.replicas is 2. Start the "
            + "brokers 2, 3.",
            status.Findings[^1].Text);
    }

    [Theory]
    [InlineData(new[] { 3 }, new int[0], new int[0], "only broker 3 is known to have all acknowledged records")]
    [InlineData(new[] { 3 }, new[] { 2 }, new int[0], "the brokers 2, 3 have all acknowledged records, and they are down. Start any one")]
    [InlineData(new int[0], new int[0], new[] { 1, 3 }, "the longest log is elected once all of them are up: start broker 3.")]
    [InlineData(new int[0], new int[0], new[] { 1 }, "is elected as soon as they have reported")]
    [InlineData(new int[0], new int[0], new int[0], "no replica is known to be complete")]
    public void A_partition_without_a_leader_names_the_replicas_that_can_lead(int[] inSync, int[] eligible, int[] suspect, string advice)
    {
        _managers.Miss(2);
        _managers.Miss(3);
        Topic orders = _managers.State.Find("orders")!;
        PartitionState offline = orders.Partitions[0] with
        {
            Leader = PartitionState.NoLeader,
            InSync = [.. inSync],
            Eligible = [.. eligible],
            Suspect = [.. suspect],
        };
        StreamsMetadata state = _managers.State.With(new() { Records = { orders.ToRecord(0, offline), new StreamsRecord { Level = 2 } } });

        string text = Of(state).OfTopic(state.Find("orders")!).Single(static f => f.Kind == "offline").Text;
        Assert.Contains(advice, text, StringComparison.Ordinal);
        Assert.EndsWith(
            "As a last resort, elect the live replica with the longest log "
            + "and lose the records that it lacks: swarmctl streams elect orders "
            + "--partition 0 --unclean",
            text,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_removed_node_is_not_to_be_started_with_its_old_state()
    {
        _managers.Miss(4);
        Broker removed = _managers.State.Brokers[4] with { Standing = BrokerStanding.Removed };
        StreamsMetadata state = _managers.State.With(new() { Records = { removed.ToRecord() } });

        string text = Of(state).OfTopic(state.Find("other")!).Single(static f => f.Kind == "offline").Text;

        Assert.Contains("a new state directory and its previous --streams-dir", text, StringComparison.Ordinal);
        Assert.DoesNotContain("start ", text, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void A_suspect_replica_on_a_removed_node_is_not_to_be_started_either()
    {
        _managers.Miss(2);
        _managers.Miss(3);
        Topic orders = _managers.State.Find("orders")!;
        PartitionState offline = orders.Partitions[0] with { Leader = PartitionState.NoLeader, InSync = [], Suspect = [1, 2, 3] };
        Broker removed = _managers.State.Brokers[3] with { Standing = BrokerStanding.Removed };
        StreamsMetadata state = _managers.State.With(new() { Records = { orders.ToRecord(0, offline), removed.ToRecord() } });

        string text = Of(state).OfTopic(state.Find("orders")!).Single(static f => f.Kind == "offline").Text;

        Assert.Contains("start broker 2, and join each removed node (broker 3) with a new state directory", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_advice_for_a_silent_broker_fits_its_node()
    {
        _managers.Miss(4);
        string AdviceFor(Node? node) => new StreamsFindings(_managers.State, _reports.GetValueOrDefault, static id => id)
        {
            FindNode = _ => node,
        }.OfCluster().Findings[0].Text;
        var shutDown = new Node { Description = new() { Engine = new() { Labels = { [NodeTraits.ShutdownLabel] = "yes" } } } };
        var withoutFlag = new Node { Status = new() { State = NodeStatus.Types.State.Ready }, Description = new() { Engine = new() } };

        Assert.EndsWith("remove it: swarmctl node rm --force node 4", AdviceFor(new()), StringComparison.Ordinal);
        Assert.Contains("swarmctl node demote node 4, and then", AdviceFor(new() { Role = NodeRole.Manager }), StringComparison.Ordinal);
        Assert.Contains("Its machine was shut down: start it", AdviceFor(shutDown), StringComparison.Ordinal);
        Assert.EndsWith("sudo swarmd install --streams 9092", AdviceFor(withoutFlag), StringComparison.Ordinal);
        Assert.DoesNotContain("node rm", AdviceFor(null), StringComparison.Ordinal);
    }

    [Fact]
    public void An_offline_topic_is_to_be_restored_and_the_replaced_one_to_be_deleted()
    {
        Array.ForEach([1, 2, 3], id => _managers.Miss(id));
        Topic orders = _managers.State.Find("orders")!;
        string AdviceFor(Topic topic) => Findings.OfTopic(topic).Single(static f => f.Kind == "offline").Text;

        Assert.Contains("swarmctl streams restore --replace", AdviceFor(orders), StringComparison.Ordinal);
        Assert.EndsWith("swarmctl streams delete orders", AdviceFor(orders with { IsReplaced = true }), StringComparison.Ordinal);
    }

    [Fact]
    public void A_partition_with_one_replica_has_no_other_broker_to_start()
    {
        _managers.Miss(4);

        string text = About("other").Single(static f => f.Kind == "offline").Text;

        Assert.Contains("Start it. There is no other replica. If that machine is lost, restore a backup", text, StringComparison.Ordinal);
        Assert.DoesNotContain("any broker with a replica", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Ten_thousand_offline_partitions_take_a_few_lines()
    {
        _managers.Create("wide", 3, [.. Enumerable.Repeat<int[]>([4], 9_999)]);
        _managers.Miss(4);

        StreamsStatus status = Findings.OfCluster();
        Assert.Equal((10_000u, 7, 9_995u), (status.OfflinePartitions, status.Findings.Count, status.Findings[^1].Omitted));
        Assert.Equal(102, About("wide").Length);
    }

    private static BrokerFault Lost(byte topic) => new()
    {
        Kind = Kind.LostRecords,
        Partition = new PartitionKey { Topic = Wire.Bytes(ManagersAtWork.Id(topic)) },
        FirstOffset = 104,
        LastOffset = 106,
        Detail = "a gap",
        SinceMs = 1_000,
    };

    private StreamsFindings Of(StreamsMetadata state) => new(state, _reports.GetValueOrDefault, static id => id);

    private StreamsFinding[] About(string topic) => [.. Findings.OfTopic(_managers.State.Find(topic)!)];
}
