using Skep.Raft.Consensus;

namespace Skep.Raft.Tests.Consensus;

/// <summary>
/// A leader whose streams end is taken for gone sooner than one that is silent, and no promise to it is broken over that.
/// </summary>
public sealed class LeaderStreamEndedTests
{
    private const int PromiseMs = 50;
    private const ulong Leader = 2;

    [Fact]
    public void Votes_are_asked_for_when_the_leader_is_not_heard_again_for_as_long_as_was_promised_to_it()
    {
        HandDrivenMember member = Follower(1, voters: 3);
        member.Tick(10);
        member.Do(core => core.StreamEnded(member.NowMs, Leader));
        member.Tick(PromiseMs - 1);
        Assert.Equal(Role.Follower, member.Core.Role);

        member.Tick(1 + Stagger);
        Assert.Equal(Role.PreCandidate, member.Core.Role);
    }

    [Fact]
    public void A_leader_that_is_heard_again_leads_on()
    {
        HandDrivenMember member = Follower(1, voters: 3);
        member.Do(core => core.StreamEnded(member.NowMs, Leader));
        member.Tick(PromiseMs - 1);
        Hear(member, PromiseMs);
        member.Tick(HandDrivenMember.ElectionMs - 1);
        Assert.Equal((Role.Follower, Leader), (member.Core.Role, member.Core.Leader));
    }

    [Fact]
    public void The_extended_timeout_is_for_a_silent_leader_and_not_for_one_whose_stream_has_ended()
    {
        HandDrivenMember member = Follower(1, voters: 3);
        member.Core.ExtraTimeoutMs = 10 * HandDrivenMember.ElectionMs;
        Hear(member, PromiseMs);
        member.Tick(5 * HandDrivenMember.ElectionMs);
        Assert.Equal((Role.Follower, Leader), (member.Core.Role, member.Core.Leader));

        member.Do(core => core.StreamEnded(member.NowMs, Leader));
        member.Tick(PromiseMs + Stagger);
        Assert.Equal(Role.PreCandidate, member.Core.Role);
    }

    [Fact]
    public void A_follower_with_an_extended_timeout_grants_no_pre_vote_until_it_expires()
    {
        HandDrivenMember member = Follower(1, voters: 3);
        member.Core.ExtraTimeoutMs = 10 * HandDrivenMember.ElectionMs;
        Hear(member, PromiseMs);
        member.Tick(5 * HandDrivenMember.ElectionMs);
        Assert.False(IsGranted());

        member.Tick(6 * HandDrivenMember.ElectionMs);
        Assert.True(IsGranted());

        bool IsGranted()
        {
            member.Receive(new Message { Type = MessageType.PreVote, From = 3, To = 1, Term = 2, Index = 5, LogTerm = 5 });
            return member.Sent.Any(static m => m is { Type: MessageType.PreVoteResponse, Reject: false });
        }
    }

    [Fact]
    public void Members_take_turns_so_that_they_do_not_split_their_votes()
    {
        long[] due = [.. new ulong[] { 1, 3, 4, 5 }.Select(static id =>
        {
            HandDrivenMember member = Follower(id, voters: 5);
            member.Do(core => core.StreamEnded(member.NowMs, Leader));
            return member.Core.ElectionDueMs;
        })];
        Assert.All(due.Zip(due.Skip(1)), static pair => Assert.InRange(pair.Second - pair.First, Stagger / 2, 2 * Stagger));
    }

    [Fact]
    public void Who_told_another_that_it_could_win_leaves_it_the_time_to()
    {
        HandDrivenMember member = Follower(3, voters: 3);
        member.Do(core => core.StreamEnded(member.NowMs, Leader));
        member.Tick(PromiseMs);
        member.Receive(new Message { Type = MessageType.PreVote, From = 1, To = 3, Term = 2, Index = 5, LogTerm = 5 });
        Assert.Single(member.Sent, static m => m is { Type: MessageType.PreVoteResponse, Reject: false });

        member.Tick(Options(3).PostponementMs - 1);
        Assert.Equal(Role.Follower, member.Core.Role);
        member.Tick(1);
        Assert.Equal(Role.PreCandidate, member.Core.Role);
    }

    [Fact]
    public void Of_two_members_whose_pre_votes_cross_only_the_lower_id_becomes_a_candidate()
    {
        HandDrivenMember lower = PreCandidate(1), higher = PreCandidate(3);

        Exchange(MessageType.PreVote);
        Exchange(MessageType.PreVoteResponse);

        Assert.Equal((Role.Candidate, Role.Follower), (lower.Core.Role, higher.Core.Role));

        void Exchange(MessageType type)
        {
            higher.Receive(lower.Sent.Single(m => m.Type == type && m.To == 3));
            lower.Receive(higher.Sent.Single(m => m.Type == type && m.To == 1));
        }
    }

    [Fact]
    public void A_pre_candidate_that_withdrew_in_vain_campaigns_again_and_does_not_withdraw_twice()
    {
        HandDrivenMember member = PreCandidate(3);
        var request = new Message { Type = MessageType.PreVote, From = 1, To = 3, Term = 2, Index = 5, LogTerm = 5 };
        member.Receive(request);
        Assert.Equal(Role.Follower, member.Core.Role);

        member.Tick(Options(3).PostponementMs);
        member.Receive(request);

        Assert.Equal(Role.PreCandidate, member.Core.Role);
    }

    [Fact]
    public void But_not_to_one_that_asks_again_and_again_and_never_wins()
    {
        HandDrivenMember member = Follower(3, voters: 3);
        member.Do(core => core.StreamEnded(member.NowMs, Leader));
        member.Tick(PromiseMs);
        for (int ms = 0; member.Core.Role == Role.Follower; ms += HandDrivenMember.HeartbeatMs / 2)
        {
            Assert.InRange(ms, 0, 2 * HandDrivenMember.ElectionMs);
            member.Receive(new Message { Type = MessageType.PreVote, From = 1, To = 3, Term = 2, Index = 5, LogTerm = 5 });
            member.Tick(HandDrivenMember.HeartbeatMs / 2);
        }
    }

    [Theory]
    [InlineData(false, HandDrivenMember.ElectionMs - 1, false)]
    [InlineData(false, HandDrivenMember.ElectionMs, true)]
    [InlineData(true, PromiseMs - 1, false)]
    [InlineData(true, PromiseMs, true)]
    public void Who_alone_lost_the_leader_wins_nobody_over_between_two_heartbeats(bool lost, int afterMs, bool wins)
    {
        HandDrivenMember member = Follower(1, voters: 3);
        if (lost)
        {
            member.Do(core => core.StreamEnded(member.NowMs, Leader));
        }

        member.Tick(afterMs);
        member.Receive(new Message { Type = MessageType.PreVote, From = 3, To = 1, Term = 2, Index = 5, LogTerm = 5 });
        Assert.Equal(wins, member.Sent.Any(static m => m is { Type: MessageType.PreVoteResponse, Reject: false }));
    }

    [Fact]
    public void A_promise_holds_in_a_term_that_was_heard_of_otherwise_too()
    {
        // Its request for votes in term 2 got a response from a member already in that term; then the leader of term 1 was heard again.
        HandDrivenMember member = Follower(1, voters: 3);
        member.Receive(new Message { Type = MessageType.PreVoteResponse, From = 3, To = 1, Term = 2, Reject = true });
        Assert.Equal(2UL, member.Core.Term);
        member.Receive(new Message { Type = MessageType.Vote, From = 3, To = 1, Term = 2, Index = 5, LogTerm = 5 });
        member.Sync();
        Assert.DoesNotContain(member.Sent, static m => m.Type == MessageType.VoteResponse);

        member.Tick(PromiseMs);
        member.Receive(new Message { Type = MessageType.Vote, From = 3, To = 1, Term = 2, Index = 5, LogTerm = 5 });
        member.Sync();
        Assert.Single(member.Sent, static m => m is { Type: MessageType.VoteResponse, Reject: false });
    }

    [Fact]
    public void It_matters_only_whose_streams_end()
    {
        HandDrivenMember member = Follower(1, voters: 3);
        long dueMs = member.Core.ElectionDueMs;
        member.Do(core => core.StreamEnded(member.NowMs, 3));
        member.Do(core => core.StreamEnded(member.NowMs, 0));
        Assert.Equal(dueMs, member.Core.ElectionDueMs);
    }

    [Fact]
    public void Nobody_waits_longer_for_it()
    {
        HandDrivenMember member = Follower(5, voters: 5);
        member.Tick((int)(member.Core.ElectionDueMs - member.NowMs) - 1);
        member.Do(core => core.StreamEnded(member.NowMs, Leader));
        member.Tick(1);
        Assert.Equal(Role.PreCandidate, member.Core.Role);
    }

    [Fact]
    public void A_leader_is_not_moved_by_the_end_of_a_followers_streams()
    {
        var member = new HandDrivenMember(3);
        member.Lead();
        member.Do(core => core.StreamEnded(member.NowMs, 2));
        member.Do(core => core.StreamEnded(member.NowMs, 1));
        Assert.Equal(Role.Leader, member.Core.Role);
    }

    [Theory]
    [InlineData(PromiseMs, PromiseMs - 1, false)]
    [InlineData(PromiseMs, PromiseMs, true)]
    [InlineData(PromiseMs / 2, PromiseMs / 2, true)]
    [InlineData(2 * HandDrivenMember.ElectionMs, (2 * HandDrivenMember.ElectionMs) - 1, false)]
    [InlineData(0, HandDrivenMember.ElectionMs - 1, false)]
    [InlineData(0, HandDrivenMember.ElectionMs, true)]
    public void A_vote_is_refused_for_as_long_as_the_leader_asked_for_or_an_election_timeout_where_it_did_not_say(
        int askedMs, int afterMs, bool votes)
    {
        HandDrivenMember member = Follower(1, voters: 3, askedMs);
        member.Do(core => core.StreamEnded(member.NowMs, Leader));
        member.Tick(afterMs);
        member.Receive(new Message { Type = MessageType.Vote, From = 3, To = 1, Term = 9, Index = 5, LogTerm = 5 });
        member.Sync();
        Assert.Equal(votes, member.Sent.Any(static m => m is { Type: MessageType.VoteResponse, Reject: false, To: 3 }));
    }

    [Fact]
    public void A_leader_says_in_every_message_what_its_lease_stands_on()
    {
        var member = new HandDrivenMember(3, Options(1));
        member.Lead();
        member.Tick(HandDrivenMember.HeartbeatMs);
        var told = member.Sent.Where(static m => m.IsFromLeader).ToList();
        Assert.Equal([MessageType.Append, MessageType.Heartbeat], told.Select(static m => m.Type).Distinct().Order());
        Assert.All(told, static m => Assert.Equal((ulong)PromiseMs, m.Context));
        Assert.InRange(Options(1).LeaseMs, 1, PromiseMs - 1);
    }

    private static int Stagger => Options(1).StaggerMs;

    private static CoreOptions Options(ulong id) =>
        new()
        {
            Id = id,
            ElectionTimeoutMs = HandDrivenMember.ElectionMs,
            HeartbeatMs = HandDrivenMember.HeartbeatMs,
            PromiseMs = PromiseMs,
        };

    private static HandDrivenMember Follower(ulong id, int voters, int askedMs = PromiseMs)
    {
        var member = new HandDrivenMember(voters, Options(id));
        Hear(member, askedMs);
        return member;
    }

    private static HandDrivenMember PreCandidate(ulong id)
    {
        HandDrivenMember member = Follower(id, voters: 3);
        member.Do(core => core.StreamEnded(member.NowMs, Leader));
        member.Tick(PromiseMs + (2 * Stagger));
        return member;
    }

    private static void Hear(HandDrivenMember member, int askedMs) =>
        member.Receive(
            new Message { Type = MessageType.Heartbeat, From = Leader, To = member.Core.Id, Term = 1, Context = (ulong)askedMs });
}
