using Skep.Raft.Consensus;
using Skep.Raft.Log;

namespace Skep.Raft.Tests.Consensus;

/// <summary>The member's log ends with entry 2 of term 2. Member 2 leads term 3, and believes that it has more.</summary>
public sealed class LostEntriesTests
{
    private readonly HandDrivenMember _member = new(3, null, LogRecord.NoOp(0, 2, 2));

    [Theory]
    [InlineData(9, 3)]
    [InlineData(9, 0)]
    [InlineData(2, 3)]
    public void A_heartbeat_reveals_the_loss_and_commits_nothing(ulong commit, ulong logTerm)
    {
        Heartbeat(term: 3, commit, logTerm);

        Assert.Equal((true, 4UL, 1UL), (_member.Core.IsRecovering, _member.Core.Term, _member.Core.Commit));
    }

    [Fact]
    public void It_neither_votes_nor_campaigns_until_it_has_stored_an_entry_of_a_later_leader()
    {
        Heartbeat(term: 3, commit: 9, logTerm: 3);
        _member.Tick(10 * HandDrivenMember.ElectionMs);
        _member.Receive(new() { Type = MessageType.Vote, From = 3, To = 1, Term = 5, Index = 9, LogTerm = 3 });
        _member.Sync();
        Assert.True(Assert.Single(_member.Sent) is { Type: MessageType.VoteResponse, Reject: true });

        _member.Receive(
            new() { Type = MessageType.Append, From = 3, To = 1, Term = 5, Index = 2, LogTerm = 2, Entries = [LogRecord.NoOp(0, 3, 5)] });
        Assert.True(_member.Core.IsRecovering);
        _member.Sync();

        Assert.False(_member.Core.IsRecovering);
    }

    [Fact]
    public void The_leader_knows_which_member_is_recovering()
    {
        var leader = new HandDrivenMember(3);
        leader.Lead();

        leader.Receive(new() { Type = MessageType.HeartbeatResponse, From = 2, To = 1, Term = leader.Core.Term, Reject = true });

        Assert.Equal([2UL], leader.Core.MemberProgress().Where(static m => m.IsRecovering).Select(static m => m.Id));
    }

    [Fact]
    public void A_candidate_knows_which_member_abstains_until_there_is_a_leader()
    {
        Heartbeat(term: 3, commit: 9, logTerm: 3);
        _member.Tick(10 * HandDrivenMember.ElectionMs);
        _member.Receive(new() { Type = MessageType.PreVote, From = 3, To = 1, Term = 5, Index = 9, LogTerm = 3 });
        _member.Sync();
        Message refusal = _member.Sent.Single(static m => m.Type == MessageType.PreVoteResponse);
        var candidate = new HandDrivenMember(3);

        candidate.Receive(refusal with { From = 2, To = 1 });
        Assert.Equal([1UL], _member.Core.Abstaining);
        Assert.Equal([2UL], candidate.Core.Abstaining);

        candidate.Receive(new() { Type = MessageType.Heartbeat, From = 3, To = 1, Term = 5 });
        Assert.Empty(candidate.Core.Abstaining);
    }

    private void Heartbeat(ulong term, ulong commit, ulong logTerm) =>
        _member.Receive(new() { Type = MessageType.Heartbeat, From = 2, To = 1, Term = term, Commit = commit, LogTerm = logTerm });
}
