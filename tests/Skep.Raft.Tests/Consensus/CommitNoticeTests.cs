using Skep.Raft.Consensus;
using Skep.Raft.Log;

namespace Skep.Raft.Tests.Consensus;

public sealed class CommitNoticeTests
{
    private const int NoticeMs = 5;

    [Fact]
    public void A_follower_that_has_all_entries_hears_of_their_commitment_at_once_when_it_was_not_told_so_lately()
    {
        HandDrivenMember member = Leader();
        Assert.Equal(Commit(member), Assert.Single(member.Sent, static m => m is { Type: MessageType.Commit, To: 2 }).Commit);
    }

    [Fact]
    public void Where_commands_follow_each_other_it_hears_of_it_with_the_next_ones()
    {
        HandDrivenMember member = Leader();
        Commit(member);
        ulong committed = Commit(member);
        Assert.DoesNotContain(member.Sent, static m => m.Type == MessageType.Commit);

        member.Propose();
        Assert.Equal(committed, Assert.Single(member.Sent, static m => m is { Type: MessageType.Append, To: 2 }).Commit);
    }

    [Fact]
    public void It_hears_of_it_alone_when_none_follow()
    {
        HandDrivenMember member = Leader();
        Commit(member);
        ulong committed = Commit(member);
        member.Tick(NoticeMs);
        Assert.Equal(committed, Assert.Single(member.Sent, static m => m is { Type: MessageType.Commit, To: 2 }).Commit);
    }

    [Fact]
    public void It_hears_of_it_at_once_when_it_has_a_read_that_waits_for_it()
    {
        HandDrivenMember member = Leader();
        Commit(member);
        ulong committed = Commit(member);
        member.Receive(new Message { Type = MessageType.ReadIndex, From = 2, To = 1, Term = member.Core.Term, Context = 7 });
        member.AnswerHeartbeat(2);
        Assert.Equal(committed, Assert.Single(member.Sent, static m => m is { Type: MessageType.ReadIndexResponse, To: 2 }).Index);
        Assert.Equal(committed, Assert.Single(member.Sent, static m => m is { Type: MessageType.Commit, To: 2 }).Commit);
    }

    [Fact]
    public void It_hears_of_each_commit_at_once_until_what_its_callers_wait_for_is_committed()
    {
        HandDrivenMember member = Leader();
        Commit(member);
        ulong first = member.Propose();
        ulong awaited = member.Propose();
        member.Do(static core => core.NotifyOfCommitAtOnce(2));
        member.Sync();
        member.Sent.Clear();
        member.Acknowledge(3, first);
        member.Acknowledge(3, awaited);
        Assert.Equal(
            [first, awaited], member.Sent.Where(static m => m.Type == MessageType.Commit).Select(static m => m.To == 2 ? m.Commit : 0));

        member.Propose();
        member.Sync();
        member.Sent.Clear();
        member.Acknowledge(3, awaited + 1);
        Assert.DoesNotContain(member.Sent, static m => m.Type == MessageType.Commit);
    }

    [Fact]
    public void It_does_not_respond_and_takes_only_what_it_has_as_the_leader_does()
    {
        var follower = new HandDrivenMember(3);
        follower.Receive(new Message
        {
            Type = MessageType.Append,
            From = 2,
            To = 1,
            Term = 4,
            Index = 1,
            LogTerm = 1,
            Entries = [LogRecord.Command(1, 2, 4, new byte[1]), LogRecord.Command(1, 3, 4, new byte[1])],
        });
        follower.Sync();
        follower.Sent.Clear();
        Hear(index: 4, logTerm: 4);
        Hear(index: 3, logTerm: 3);
        Assert.InRange(follower.Core.Commit, 0UL, 1UL);
        Hear(index: 3, logTerm: 4);
        Assert.Equal(3UL, follower.Core.Commit);
        Assert.Empty(follower.Sent);

        void Hear(ulong index, ulong logTerm) =>
            follower.Receive(
                new Message { Type = MessageType.Commit, From = 2, To = 1, Term = 4, Index = index, LogTerm = logTerm, Commit = 9 });
    }

    // Has a command committed by both followers, and forgets what was sent before.
    private static ulong Commit(HandDrivenMember member)
    {
        ulong index = member.Propose();
        member.Sync();
        member.Sent.Clear();
        member.Acknowledge(2, index);
        member.Acknowledge(3, index);
        Assert.Equal(index, member.Core.Commit);
        return index;
    }

    // It leads, and both followers have its first entry and know that it is committed.
    private static HandDrivenMember Leader()
    {
        var member = new HandDrivenMember(3, new CoreOptions
        {
            Id = 1,
            ElectionTimeoutMs = HandDrivenMember.ElectionMs,
            HeartbeatMs = HandDrivenMember.HeartbeatMs,
            CommitNoticeMs = NoticeMs,
            UseLease = false,
        });
        member.Lead();
        member.Acknowledge(2, 2);
        member.Acknowledge(3, 2);
        member.Tick(NoticeMs);
        member.Sent.Clear();
        return member;
    }
}
