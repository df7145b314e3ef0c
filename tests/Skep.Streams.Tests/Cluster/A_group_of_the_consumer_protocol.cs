using Skep.Kafka;
using Skep.Streams.Groups.Assigned;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster;

/// <summary>KIP-848 on the real brokers and coordinator. SKEP_STREAMS_SEED replays a run.</summary>
[Slow]
public sealed class A_group_of_the_consumer_protocol
{
    private const string Group = AssignedConsumer.Group;

    [Theory]
    [InlineData("uniform")]
    [InlineData("range")]
    public void Never_gives_a_partition_two_owners_in_a_storm(string assignor) => WithTopic(seeds: 10, cluster =>
    {
        List<AssignedConsumer> members = [];
        for (int round = 0; round < 60; round++)
        {
            Disturb(cluster, members, assignor);
            cluster.Scheduler.RunUntil(() => HasOneOwnerEach(members) is false, cluster.Random.NextDouble() * 3);
            Assert.True(HasOneOwnerEach(members), "a partition has two owners");
        }

        cluster.Heal();
        members.ForEach(static member => member.Process.Thaw());
        members.Add(Join(cluster, "last", assignor));

        // A manager that thaws may still create a topic, so the number of partitions is not final yet.
        Settle(cluster, members, () => cluster.Managers.Metadata.Topics.Values.Sum(static topic => topic.Partitions.Length));
        Assert.All(members, static member => Assert.Null(member.Running.Exception));
    });

    [Fact]
    public void Moves_only_the_partitions_that_a_new_member_needs() => WithTopic(seeds: 3, cluster =>
    {
        List<AssignedConsumer> members = [Join(cluster, "a"), Join(cluster, "b")];
        Settle(cluster, members, 12, static member => member.Owned.Count == 6);
        HashSet<PartitionId>[] before = [.. members.Select(static member => member.Owned.ToHashSet())];

        members.Add(Join(cluster, "c"));
        Settle(cluster, members, 12, static member => member.Owned.Count == 4);

        Assert.All(members.Zip(before), static pair => Assert.Subset(pair.Second, pair.First.Owned.ToHashSet()));
    });

    [Fact]
    public void Keeps_its_assignment_when_the_coordinator_is_killed() => WithTopic(seeds: 3, cluster =>
    {
        List<AssignedConsumer> members = [Join(cluster, "a"), Join(cluster, "b")];
        Settle(cluster, members, 12, static member => member.Owned.Count == 6);
        PartitionId[] before = [.. members[0].Owned];

        cluster.Managers.Leader.Process.Kill(isSilent: false);

        Assert.False(cluster.Scheduler.RunUntil(() => !members[0].Owned.SetEquals(before), seconds: 30));
    });

    [Fact]
    public void Repeats_an_assignment_until_the_member_confirms_it() => WithTopic(seeds: 1, cluster =>
    {
        var group = new AssignedGroup(Group, 0);
        ConsumerGroupHeartbeatResponse Send(string member, int epoch, OwnedTopic[]? owned) => group.Heartbeat(
            new() { MemberId = member, MemberEpoch = epoch, SubscribedTopicNames = ["orders"], TopicPartitions = owned },
            new("client", "host", ""), cluster.Managers.Metadata, cluster.Scheduler.Now);
        int Confirm(ConsumerGroupHeartbeatResponse response) => Send(
            "a",
            response.MemberEpoch,
            [.. response.Assignment!.TopicPartitions.Select(static t => new OwnedTopic { TopicId = t.TopicId, Partitions = t.Partitions })])
            .MemberEpoch;
        int epoch = Confirm(Send("a", 0, []));
        Send("b", 0, []);

        ConsumerGroupHeartbeatResponse lost = Send("a", epoch, owned: null), repeated = Send("a", epoch, owned: null);

        Assert.Equal(6, lost.Assignment!.TopicPartitions[0].Partitions.Length);
        Assert.Equal(lost.Assignment.TopicPartitions[0].Partitions, repeated.Assignment?.TopicPartitions[0].Partitions);
        Assert.Null(Send("a", Confirm(repeated), owned: null).Assignment);
    });

    [Fact]
    public void Follows_the_topics_that_match_a_regular_expression() => WithTopic(seeds: 1, cluster =>
    {
        var member = new AssignedConsumer(cluster, new() { MemberId = "a", SubscribedTopicRegex = "shop-.*" });

        CreateTopic(cluster, "shop-eu", partitions: 2);
        CreateTopic(cluster, "workshop-eu", partitions: 3);

        Settle(cluster, [member], 2);
    });

    [Fact]
    public void Keeps_the_partitions_of_a_static_member_through_its_restart() => WithTopic(seeds: 3, cluster =>
    {
        AssignedConsumer Start(string id) => new(cluster, new() { MemberId = id, InstanceId = "one", SubscribedTopicNames = ["orders"] });
        (AssignedConsumer first, AssignedConsumer other) = (Start("a"), Join(cluster, "b"));
        Settle(cluster, [first, other], 12, static member => member.Owned.Count == 6);
        PartitionId[] before = [.. first.Owned];

        AssignedConsumer second = Start("c");
        cluster.Until("the duplicate is refused", () => second.LastError == KafkaError.UnreleasedInstanceId);
        first.Leave(keepsPlace: true);

        cluster.Until("the successor has its partitions", () => second.Owned.SetEquals(before) || other.Owned.Count != 6);
        Assert.Equal(6, other.Owned.Count);
    });

    [Fact]
    public void Names_a_static_member_that_is_away_until_an_administrator_removes_it() => WithTopic(seeds: 1, cluster =>
    {
        var away = new AssignedConsumer(cluster, new() { MemberId = "a", InstanceId = "one", SubscribedTopicNames = ["orders"] });
        AssignedConsumer other = Join(cluster, "b");
        Settle(cluster, [away, other], 12, static member => member.Owned.Count == 6);
        away.Leave(keepsPlace: true);
        cluster.Until("it has left", () => away.Running.IsCompleted);
        SimulatedClient admin = cluster.ClientOf(1);
        DescribedGroup described = admin.Ask<DescribeGroupsResponse>(6, new DescribeGroupsRequest { Groups = [Group] })!.Groups[0];
        Assert.Equal("the rebalance waits for a", described.ErrorMessage);

        var removal = new LeaveGroupRequest { GroupId = Group, Members = [new() { MemberId = "", GroupInstanceId = "one" }] };
        Assert.Equal(0, admin.Ask<LeaveGroupResponse>(5, removal)!.Members[0].ErrorCode);

        cluster.Until("the other member has all partitions", () => other.Owned.Count == 12, seconds: 4);
    });

    [Fact]
    public void Changes_its_protocol_only_while_it_is_empty_and_keeps_its_offsets() => WithTopic(seeds: 1, cluster =>
    {
        var classic = new JoinGroupRequest
        {
            GroupId = Group,
            MemberId = "",
            SessionTimeoutMs = 6_000,
            RebalanceTimeoutMs = 6_000,
            ProtocolType = "consumer",
            Protocols = [new JoinProtocol { Name = "range", Metadata = new byte[10] }],
        };
        SimulatedClient client = cluster.ClientOf(1);
        Assert.Equal(0, client.Commit(Group, "orders", 7));
        AssignedConsumer member = Join(cluster, "a");
        Settle(cluster, [member], 12);
        Assert.Equal(KafkaError.InconsistentProtocol, client.Ask<JoinGroupResponse>(3, classic)!.ErrorCode);
        Assert.Equal(KafkaError.UnknownMemberId, client.Commit(Group, "orders", 0));

        member.Leave();
        cluster.Until("it has left", () => member.Running.IsCompleted);
        Assert.Equal(0, client.Ask<JoinGroupResponse>(3, classic)!.ErrorCode);

        member = Join(cluster, "b");
        cluster.Until("it is refused", () => member.LastError == KafkaError.GroupIdNotFound);
        Settle(cluster, [member], 12);
        Assert.Equal(7, client.OffsetOf(Group, "orders"));
    });

    private static bool HasOneOwnerEach(List<AssignedConsumer> members) =>
        members.Sum(static member => member.Owned.Count) == members.SelectMany(static member => member.Owned).Distinct().Count();

    private static void Settle(
        SimulatedCluster cluster, List<AssignedConsumer> members, int partitions, Predicate<AssignedConsumer>? each = null) =>
        Settle(cluster, members, () => partitions, each);

    private static void Settle(
        SimulatedCluster cluster, List<AssignedConsumer> members, Func<int> partitions, Predicate<AssignedConsumer>? each = null)
    {
        bool IsSettled() => members.Sum(static m => m.Owned.Count) == partitions() && members.TrueForAll(each ?? (static _ => true));
        cluster.Until("all partitions have an owner", () => IsSettled() || !HasOneOwnerEach(members), seconds: 40);
        Assert.True(HasOneOwnerEach(members), "a partition has two owners");
    }

    private static AssignedConsumer Join(SimulatedCluster cluster, string id, string? assignor = null, double lateShare = 0) =>
        new(cluster, new() { MemberId = id, SubscribedTopicNames = ["orders", "later"], ServerAssignor = assignor }, lateShare);

    private static void Disturb(SimulatedCluster cluster, List<AssignedConsumer> members, string assignor)
    {
        Random random = cluster.Random;
        AssignedConsumer? member = members.Count == 0 ? null : members[^random.Next(1, Math.Min(members.Count, 6) + 1)];
        SimulatedBroker broker = cluster.Brokers[random.Next(cluster.Brokers.Length)];
        (string What, Action Do) fault = random.Next(20) switch
        {
            < 5 => ("a member joins", () => members.Add(Join(cluster, $"m{members.Count}", assignor, lateShare: 0.1))),
            < 7 => ("a member leaves", () => member?.Leave()),
            7 => ("a member is killed", () => member?.Process.Kill(isSilent: true)),
            8 => ("a member freezes", () => member?.Process.Freeze()),
            < 11 => ("members thaw", () => members.ForEach(static m => m.Process.Thaw())),
            11 => ("the coordinator freezes", cluster.Managers.Leader.Process.Freeze),
            12 => ($"{broker.Machine} is killed", broker.Kill),
            13 => ($"{broker.Machine} is cut off", () => cluster.CutOff(broker.Id)),
            14 => ("a topic is created", () => CreateTopic(cluster, "later", partitions: 5)),
            _ => ("brokers and managers recover", cluster.Heal),
        };
        cluster.Log.Note(fault.What);
        fault.Do();
    }

    private static void CreateTopic(SimulatedCluster cluster, string name, int partitions)
    {
        var topic = new TopicInfo { Id = Wire.Bytes(new Guid(name.Length, 1, 0, new byte[8])), Name = name };
        IEnumerable<Replicas> replicas = Enumerable.Range(0, partitions).Select(static _ => new Replicas { Brokers = { 1, 2, 3 } });
        cluster.Managers.Propose(new StreamsCommand { Create = new() { Topic = topic, Partitions = { replicas } } });
    }

    private static void WithTopic(int seeds, Action<SimulatedCluster> test) => SimulatedCluster.ForSeeds(seeds, brokers: 3, cluster =>
    {
        cluster.Managers.Propose(
            new() { Defaults = new() { Set = { ["group.consumer.session.timeout.ms"] = $"{AssignedConsumer.SessionMs}" } } });
        CreateTopic(cluster, "orders", partitions: 12);
        cluster.Scheduler.Run(1);
        test(cluster);
    });
}
