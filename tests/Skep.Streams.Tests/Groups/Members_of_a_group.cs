using Skep.Kafka;
using Skep.Streams.Groups;

namespace Skep.Streams.Tests.Groups;

/// <summary>How clients share partitions by Kafka's classic protocol.</summary>
public sealed class Members_of_a_group
{
    private readonly GroupAtWork _group = new();

    [Fact]
    public void Get_their_ids_before_they_join_so_that_a_lost_response_leaves_nobody_behind()
    {
        JoinGroupResponse answer = _group.Join().Value;

        Assert.Equal(KafkaError.MemberIdRequired, answer.ErrorCode);
        Assert.NotEmpty(answer.MemberId);
        Assert.Empty(_group.Group.Members);
    }

    [Fact]
    public void Enter_at_once_if_their_client_is_older_than_that()
    {
        Reply<JoinGroupResponse> joined = _group.Join(version: 3);
        _group.Wait(1);

        Assert.Equal(0, joined.Value.ErrorCode);
        Assert.Equal(joined.Value.MemberId, Assert.Single(_group.Group.Members).State.Id);
    }

    [Fact]
    public void Have_one_first_rebalance_when_they_come_soon_after_one_another()
    {
        Reply<JoinGroupResponse> first = _group.Enter().Reply;
        _group.Wait(0.4);
        Reply<JoinGroupResponse> second = _group.Enter().Reply;
        _group.Wait(0.4);
        Assert.True(first.Waits);
        _group.Wait(0.2);

        Assert.Equal((1, 1), (first.Value.GenerationId, second.Value.GenerationId));
    }

    [Fact]
    public void Begin_within_seconds_even_if_others_keep_coming()
    {
        Reply<JoinGroupResponse> first = _group.Enter().Reply;
        for (int i = 0; i < 12; i++)
        {
            _group.Wait(0.3);
            _group.Enter();
        }

        Assert.False(first.Waits);
    }

    [Fact]
    public void Are_told_to_their_leader_only()
    {
        Reply<JoinGroupResponse>[] joined = [_group.Enter().Reply, _group.Enter().Reply, _group.Enter().Reply];
        _group.Wait(1);

        JoinGroupResponse leader = Assert.Single(joined, static j => j.Value.MemberId == j.Value.Leader).Value;
        Assert.Equal(joined.Select(static j => j.Value.MemberId).Order(), leader.Members.Select(static m => m.MemberId).Order());
        Assert.All(joined.Where(j => j.Value != leader), static j => Assert.Empty(j.Value.Members));
    }

    [Fact]
    public void Wait_for_the_assignment_of_their_leader_and_for_its_storage()
    {
        var group = new GroupAtWork { StoresLater = true };
        (string one, string other) = (group.Enter().Id, group.Enter().Id);
        group.Wait(1);
        (string leader, string follower) = group.Group.Leader == one ? (one, other) : (other, one);

        Reply<SyncGroupResponse> followers = group.Sync(follower, 1);
        Reply<SyncGroupResponse> leaders = group.Sync(leader, 1, parts: [(leader, 7), (follower, 8)]);
        Assert.True(followers.Waits && leaders.Waits && group.Group.MustStore);
        group.Group.Stored(1);

        Assert.Equal((7, 8), (leaders.Value.Assignment.Span[0], followers.Value.Assignment.Span[0]));
        Assert.Equal(GroupPhase.Stable, group.Group.Phase);
    }

    [Fact]
    public void Ask_again_if_the_assignment_could_not_be_stored()
    {
        var group = new GroupAtWork { StoresLater = true };
        string member = group.Enter().Id;
        group.Wait(1);
        Reply<SyncGroupResponse> first = group.Sync(member, 1, parts: [(member, 7)]);
        group.Group.Stored(1, KafkaError.CoordinatorNotAvailable);
        Reply<SyncGroupResponse> second = group.Sync(member, 1, parts: [(member, 7)]);
        group.Group.Stored(1);

        Assert.Equal((KafkaError.CoordinatorNotAvailable, 0), (first.Value.ErrorCode, second.Value.ErrorCode));
    }

    [Fact]
    public void Repeat_their_request_for_an_assignment_and_the_first_one_still_gets_a_response()
    {
        _group.Enter();
        _group.Enter();
        _group.Wait(1);
        string follower = _group.Group.Members.First(m => m.State.Id != _group.Group.Leader).State.Id;

        Reply<SyncGroupResponse> first = _group.Sync(follower, 1);
        Reply<SyncGroupResponse> second = _group.Sync(follower, 1);

        Assert.Equal(KafkaError.RebalanceInProgress, first.Value.ErrorCode);
        Assert.True(second.Waits);
    }

    [Fact]
    public void Rebalance_when_one_joins()
    {
        string[] members = _group.Begin(2);
        (string third, Reply<JoinGroupResponse> joined) = _group.Enter();

        Assert.All(members, m => Assert.Equal(KafkaError.RebalanceInProgress, _group.Heartbeat(m)));
        Assert.True(joined.Waits);
        _group.Join(members[0]);
        _group.Join(members[1]);
        _group.Wait(1);

        Assert.Equal(2, joined.Value.GenerationId);
        Assert.Equal([1, 2, 3], _group.Share(members[0], members[1], third));
    }

    [Fact]
    public void Rebalance_when_one_leaves()
    {
        string[] members = _group.Begin(3);

        Assert.Equal(0, _group.Leave(members[0]));
        Assert.Equal(KafkaError.RebalanceInProgress, _group.Heartbeat(members[1]));
        _group.Join(members[1]);
        _group.Join(members[2]);

        Assert.Equal([1, 2], _group.Share(members[1], members[2]));
        Assert.Equal(KafkaError.UnknownMemberId, _group.Heartbeat(members[0]));
    }

    [Fact]
    public void Are_removed_when_they_are_silent_for_their_session_time()
    {
        string[] members = _group.Begin(2);

        _group.Wait(9.9, members[0]);
        Assert.Equal(2, _group.Group.Members.Count);
        _group.Wait(0.2, members[0]);

        Assert.Equal(members[0], Assert.Single(_group.Group.Members).State.Id);
        Assert.Equal(KafkaError.RebalanceInProgress, _group.Heartbeat(members[0]));
    }

    [Fact]
    public void Are_removed_when_they_do_not_join_again_in_time()
    {
        string[] members = _group.Begin(2);
        Reply<JoinGroupResponse> joined = _group.Join(members[0]);

        _group.Wait(59, members[1]);
        Assert.True(joined.Waits);
        _group.Wait(1.1, members[1]);

        Assert.Equal(members[0], Assert.Single(joined.Value.Members).MemberId);
    }

    [Fact]
    public void Do_not_fall_silent_while_they_wait_for_others()
    {
        string[] members = _group.Begin(2);
        Reply<JoinGroupResponse> joined = _group.Join(members[0]);

        _group.Wait(30, members[1]);

        Assert.True(joined.Waits);
        Assert.Equal(2, _group.Group.Members.Count);
    }

    [Fact]
    public void Stay_when_their_leader_dies_before_it_has_assigned_anything()
    {
        _group.Enter();
        _group.Enter();
        _group.Wait(1);
        string follower = _group.Group.Members.First(m => m.State.Id != _group.Group.Leader).State.Id;
        Reply<SyncGroupResponse> synced = _group.Sync(follower, 1);
        _group.Wait(11);

        Assert.Equal(KafkaError.RebalanceInProgress, synced.Value.ErrorCode);
        _group.Join(follower);
        Assert.Equal([1], _group.Share(follower));
    }

    [Fact]
    public void Do_not_wait_for_ever_for_a_leader_that_lives_but_assigns_nothing()
    {
        _group.Enter();
        _group.Enter();
        _group.Wait(1);
        string leader = _group.Group.Leader;
        string follower = _group.Group.Members.First(m => m.State.Id != leader).State.Id;
        Reply<SyncGroupResponse> synced = _group.Sync(follower, 1);
        _group.Wait(61, leader);

        Assert.Equal(KafkaError.RebalanceInProgress, synced.Value.ErrorCode);
        Assert.Equal(follower, Assert.Single(_group.Group.Members).State.Id);
    }

    [Fact]
    public void Get_the_last_response_again_when_they_join_unchanged()
    {
        string[] members = _group.Begin(2);

        JoinGroupResponse again = _group.Join(members[1]).Value;

        Assert.Equal((1, members[0]), (again.GenerationId, again.Leader));
        Assert.Equal(2, _group.Sync(members[1], 1).Value.Assignment.Span[0]);
        Assert.Equal(GroupPhase.Stable, _group.Group.Phase);
    }

    [Fact]
    public void Rebalance_when_their_leader_rejoins_or_one_changes_its_topics()
    {
        string[] members = _group.Begin(2);
        _group.Join(members[0]);
        Assert.Equal(GroupPhase.PreparingRebalance, _group.Group.Phase);
        _group.Join(members[1]);
        _group.Share(members);

        _group.Join(members[1], topics: "b");

        Assert.Equal(GroupPhase.PreparingRebalance, _group.Group.Phase);
    }

    [Fact]
    public void Repeat_their_join_by_another_connection()
    {
        (string id, Reply<JoinGroupResponse> first) = _group.Enter();
        Reply<JoinGroupResponse> second = _group.Join(id);
        _group.Wait(1);

        Assert.NotEqual(0, first.Value.ErrorCode);
        Assert.Equal((0, 1), (second.Value.ErrorCode, second.Value.GenerationId));
        Assert.Single(_group.Group.Members);
    }

    [Fact]
    public void Must_be_of_the_latest_generation()
    {
        string member = _group.Begin(1)[0];

        Assert.Equal(KafkaError.IllegalGeneration, _group.Group.Heartbeat(member, null, 0, _group.Now));
        Assert.Equal(KafkaError.IllegalGeneration, _group.Group.CheckCommit(member, null, 0, _group.Now));
        Assert.Equal(KafkaError.IllegalGeneration, _group.Sync(member, 2).Value.ErrorCode);
    }

    [Fact]
    public void Commit_offsets_except_while_they_wait_for_their_assignment()
    {
        string[] members = _group.Begin(2);
        short Commit(string member) => _group.Group.CheckCommit(member, null, _group.Group.Generation, _group.Now);

        Assert.Equal(0, Commit(members[0]));
        _group.Join(members[0]);
        Assert.Equal(0, Commit(members[1]));
        _group.Join(members[1]);
        Assert.Equal(KafkaError.RebalanceInProgress, Commit(members[1]));
    }

    [Fact]
    public void Keep_others_from_committing_offsets()
    {
        short Commit() => _group.Group.CheckCommit("", null, -1, _group.Now);

        Assert.Equal(0, Commit());
        _group.Begin(1);
        Assert.Equal(KafkaError.UnknownMemberId, Commit());
    }

    [Fact]
    public void Use_the_protocol_that_all_have_and_most_prefer()
    {
        _group.Enter("sticky,range,robin");
        _group.Enter("range,robin");
        Reply<JoinGroupResponse> last = _group.Enter("robin,range").Reply;
        _group.Wait(1);

        Assert.Equal("range", last.Value.ProtocolName);
    }

    [Fact]
    public void Cannot_join_without_a_common_protocol()
    {
        _group.Begin(1);

        Assert.Equal(KafkaError.InconsistentProtocol, _group.Join(protocols: "sticky").Value.ErrorCode);
        Assert.Equal(KafkaError.InconsistentProtocol, _group.Join(type: "connect").Value.ErrorCode);
        Assert.Equal(KafkaError.InconsistentProtocol, _group.Join(protocols: "").Value.ErrorCode);
        Assert.Equal(GroupPhase.Stable, _group.Group.Phase);
    }

    [Fact]
    public void Are_refused_for_the_first_thing_that_is_wrong()
    {
        Assert.Equal(KafkaError.InvalidGroupId, _group.Join(name: "", sessionMs: 1).Value.ErrorCode);
        Assert.Equal(KafkaError.InvalidSessionTimeout, _group.Join(sessionMs: 5_999, type: "").Value.ErrorCode);
        Assert.Equal(KafkaError.InvalidSessionTimeout, _group.Join(sessionMs: 1_800_001).Value.ErrorCode);
        Assert.Equal(KafkaError.InconsistentProtocol, _group.Join("nobody", type: "").Value.ErrorCode);
        Assert.Equal(KafkaError.UnknownMemberId, _group.Join("nobody").Value.ErrorCode);
    }

    [Fact]
    public void Ask_for_an_assignment_by_the_protocol_that_was_chosen()
    {
        string member = _group.Begin(1)[0];

        Assert.Equal(KafkaError.InconsistentProtocol, _group.Sync(member, 1, protocol: "sticky").Value.ErrorCode);
        Assert.Equal(0, _group.Sync(member, 1, protocol: "range").Value.ErrorCode);
    }

    [Fact]
    public void Leave_an_empty_group_of_another_generation_behind()
    {
        string[] members = _group.Begin(2);
        _group.Leave(members[0]);
        _group.Leave(members[1]);

        Assert.Equal((GroupPhase.Empty, 2), (_group.Group.Phase, _group.Group.Generation));
        Assert.Empty(_group.Stored!.Members);
        Assert.NotEqual(0, _group.Stored.EmptySinceMs);
        Assert.Equal(KafkaError.UnknownMemberId, _group.Heartbeat(members[0]));
    }

    [Fact]
    public void Take_the_last_place_that_was_kept_for_them()
    {
        const int Max = 10_000;
        string[] ids = [.. Enumerable.Range(0, Max).Select(_ => _group.Join().Value.MemberId)];

        Assert.Equal(KafkaError.GroupMaxSizeReached, _group.Join().Value.ErrorCode);
        Assert.True(_group.Join(ids[0]).Waits);
    }

    [Fact]
    public void Continue_at_another_manager()
    {
        string[] members = _group.Begin(2);
        _group.MoveToAnotherManager();

        Assert.All(members, m => Assert.Equal(0, _group.Heartbeat(m)));
        Assert.Equal(2, _group.Sync(members[1], 1).Value.Assignment.Span[0]);
        _group.Wait(9.9, members[0]);
        Assert.Equal(GroupPhase.Stable, _group.Group.Phase);
        _group.Wait(0.2, members[0]);
        Assert.Equal(GroupPhase.PreparingRebalance, _group.Group.Phase);
    }

    [Fact]
    public void Are_told_when_their_manager_does_not_lead_any_more()
    {
        string[] members = _group.Begin(2);
        Reply<JoinGroupResponse> joined = _group.Join(members[0]);
        _group.MoveToAnotherManager();

        Assert.Equal(KafkaError.NotCoordinator, joined.Value.ErrorCode);
    }
}
