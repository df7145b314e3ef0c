using Skep.Kafka;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Groups;

/// <summary>Clients that start again keep their partitions if they say who they are.</summary>
public sealed class Members_with_a_fixed_instance
{
    private readonly GroupAtWork _group = new();

    [Fact]
    public void Come_back_to_their_partitions_and_the_others_notice_nothing()
    {
        (string leader, string member) = Begin();

        JoinGroupResponse back = _group.Join(instance: "two").Value;

        Assert.Equal((0, 1, leader), (back.ErrorCode, back.GenerationId, back.Leader));
        Assert.NotEqual(member, back.MemberId);
        Assert.Equal(2, _group.Sync(back.MemberId, 1, "two").Value.Assignment.Span[0]);
        Assert.Equal(0, _group.Heartbeat(leader, "one"));
        Assert.Contains(_group.Stored!.Members, m => m.Id == back.MemberId);
    }

    [Fact]
    public void Do_not_reassign_when_they_come_back_as_leader()
    {
        (string leader, string member) = Begin();

        JoinGroupResponse back = _group.Join(instance: "one").Value;

        Assert.True(back.SkipAssignment);
        Assert.Equal(back.MemberId, back.Leader);
        Assert.Equal([back.MemberId, member], back.Members.Select(static m => m.MemberId).OrderBy(m => m == member));
        Assert.NotEqual(leader, back.MemberId);
        Assert.Equal(1, _group.Sync(back.MemberId, 1, "one").Value.Assignment.Span[0]);
    }

    [Fact]
    public void Do_not_learn_that_they_lead_if_their_client_is_too_old_to_skip_the_assignment()
    {
        (string leader, _) = Begin();

        JoinGroupResponse back = _group.Join(instance: "one", version: 8).Value;

        Assert.Equal(leader, back.Leader);
        Assert.Empty(back.Members);
    }

    [Fact]
    public void Rebalance_if_they_come_back_with_other_topics()
    {
        (string leader, _) = Begin();

        Reply<JoinGroupResponse> back = _group.Join(instance: "two", topics: "b");

        Assert.True(back.Waits);
        Assert.Equal(KafkaError.RebalanceInProgress, _group.Heartbeat(leader, "one"));
    }

    [Theory]
    [InlineData("range", 7)]
    [InlineData("range,sticky", -1)]
    public void Cause_no_rebalance_if_only_other_parts_of_their_subscription_differ(string protocols, int generation)
    {
        (string leader, _) = Begin();

        JoinGroupResponse back = _group.Join(instance: "two", protocols: protocols, generation: generation).Value;

        Assert.Equal((0, 1), (back.ErrorCode, back.GenerationId));
        Assert.Equal(0, _group.Heartbeat(leader, "one"));
    }

    [Fact]
    public void Cause_a_rebalance_if_the_group_then_chooses_another_protocol()
    {
        Reply<JoinGroupResponse> one = _group.Join(instance: "one", protocols: "sticky,range");
        Reply<JoinGroupResponse> two = _group.Join(instance: "two", protocols: "range");
        _group.Wait(1);
        _group.Share(one.Value.MemberId, two.Value.MemberId);

        Assert.True(_group.Join(instance: "two", protocols: "sticky,range").Waits);
        Assert.Equal(KafkaError.RebalanceInProgress, _group.Heartbeat(one.Value.MemberId, "one"));
    }

    [Fact]
    public void Lock_out_the_client_that_had_their_instance_before()
    {
        (_, string former) = Begin();
        _group.Join(instance: "two");

        Assert.Equal(KafkaError.FencedInstanceId, _group.Heartbeat(former, "two"));
        Assert.Equal(KafkaError.FencedInstanceId, _group.Join(former, "two").Value.ErrorCode);
        Assert.Equal(KafkaError.FencedInstanceId, _group.Sync(former, 1, "two").Value.ErrorCode);
        Assert.Equal(KafkaError.FencedInstanceId, _group.Group.CheckCommit(former, "two", 1, _group.Now));
        Assert.Equal(KafkaError.FencedInstanceId, _group.Leave(former, "two"));
    }

    [Fact]
    public void Are_removed_by_their_instance_if_an_operator_wants_it()
    {
        (string leader, _) = Begin();

        Assert.Equal(0, _group.Leave("", "two"));
        Assert.Equal(leader, Assert.Single(_group.Group.Members).State.Id);
        Assert.Equal(KafkaError.UnknownMemberId, _group.Leave("", "two"));
    }

    [Fact]
    public void Keep_their_place_for_their_session_time_however_many_rebalances_there_are()
    {
        (string leader, _) = Begin(rebalanceMs: 1_000);
        _group.Wait(5);
        _group.Join(leader, "one", rebalanceMs: 1_000);
        _group.Wait(1.1);
        _group.Share(leader);
        Assert.Equal((GroupPhase.Stable, 2), (_group.Group.Phase, _group.Group.Members.Count));

        _group.Wait(4.5, leader);

        Assert.Equal(leader, Assert.Single(_group.Group.Members).State.Id);
    }

    [Fact]
    public void Do_not_change_the_stored_state_by_themselves()
    {
        (string leader, string member) = Begin(rebalanceMs: 1_000);
        GroupState stored = _group.Stored!.Clone();
        var group = ConsumerGroup.From(stored, _group.Now);
        GroupState before = stored.Clone();
        var joined = new Reply<JoinGroupResponse>();
        group.Join(
            new JoinGroupRequest
            {
                GroupId = "orders",
                MemberId = leader,
                GroupInstanceId = "one",
                SessionTimeoutMs = GroupAtWork.SessionMs,
                RebalanceTimeoutMs = 1_000,
                ProtocolType = "consumer",
                Protocols = [new JoinProtocol { Name = "range" }],
            },
            9, ("client", "host"), "", ClusterDefaults.None, _group.Now, joined.Take);
        group.Tick(_group.Now + TimeSpan.FromSeconds(2));

        var assignment = new SyncAssignment { MemberId = member, Assignment = new byte[] { 9 } };
        group.Sync(
            new SyncGroupRequest { MemberId = leader, GenerationId = joined.Value.GenerationId, Assignments = [assignment] },
            _group.Now, static _ => { });

        Assert.True(group.MustStore);
        Assert.Equal(before, stored);
    }

    private (string Leader, string Other) Begin(int rebalanceMs = 60_000)
    {
        Reply<JoinGroupResponse> one = _group.Join(instance: "one", rebalanceMs: rebalanceMs);
        Reply<JoinGroupResponse> two = _group.Join(instance: "two", rebalanceMs: rebalanceMs);
        _group.Wait(1);
        Assert.Equal(one.Value.MemberId, one.Value.Leader);
        Assert.Equal([1, 2], _group.Share(one.Value.MemberId, two.Value.MemberId));
        return (one.Value.MemberId, two.Value.MemberId);
    }
}
