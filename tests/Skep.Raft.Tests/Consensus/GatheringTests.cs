using Skep.Raft.Consensus;

namespace Skep.Raft.Tests.Consensus;

public sealed class GatheringTests
{
    private const int BatchDelayMs = 5;

    [Fact]
    public void Entries_gather_for_the_follower_without_whom_there_is_a_majority()
    {
        HandDrivenMember member = Leader(voters: 3);
        member.Propose();
        Assert.Equal([2UL, 3], Receivers(member));

        ulong second = member.Propose();
        ulong third = member.Propose();
        Assert.Equal([2UL, 2], Receivers(member));

        member.Tick(BatchDelayMs);
        Message late = Assert.Single(member.Sent, static m => m.Type == MessageType.Append);
        Assert.Equal((3UL, second, third), (late.To, late.Entries[0].Index, late.Entries[^1].Index));
    }

    [Fact]
    public void Of_five_members_two_gather()
    {
        HandDrivenMember member = Leader(voters: 5);
        member.Propose();
        member.Sent.Clear();
        member.Propose();
        Assert.Equal([2UL, 3], Receivers(member));
    }

    [Fact]
    public void A_follower_where_callers_wait_is_sent_all_at_once_and_relied_on()
    {
        HandDrivenMember member = Leader(voters: 3);
        member.Propose();
        member.Do(static core => core.NotifyOfCommitAtOnce(3));
        member.Sent.Clear();

        // What it waits for is not committed yet, and others' entries come meanwhile.
        member.Propose();
        Assert.Equal([3UL], Receivers(member));
    }

    [Fact]
    public void Who_does_not_respond_is_relied_on_no_longer()
    {
        HandDrivenMember member = Leader(voters: 3);
        ulong first = member.Propose();
        member.Sync();
        member.Acknowledge(3, first);
        Assert.Equal(first, member.Core.Commit);
        member.Sent.Clear();
        member.Propose();
        Assert.Equal([3UL], Receivers(member));
    }

    [Fact]
    public void A_leader_whose_disk_hangs_relies_on_the_others()
    {
        HandDrivenMember member = Leader(voters: 3);
        ulong first = member.Propose();
        member.Acknowledge(2, first);
        member.Acknowledge(3, first);
        Assert.Equal(first, member.Core.Commit);
        member.Sent.Clear();
        member.Propose();
        Assert.Equal([2UL, 3], Receivers(member));
    }

    [Fact]
    public void Nothing_gathers_for_who_is_to_lead()
    {
        HandDrivenMember member = Leader(voters: 3);
        member.Propose();
        member.Propose();
        member.Sent.Clear();
        member.Do(static core => Assert.Null(core.Transfer(3)));
        Assert.Equal([3UL], Receivers(member));
    }

    [Fact]
    public void Nothing_gathers_for_who_leaves_together_with_the_leader()
    {
        HandDrivenMember member = Leader(voters: 3);
        member.Do(static core => Assert.Null(core.ChangeConfiguration([new(2, "")], [])));
        member.Sync();
        ulong joint = member.Core.LastIndex;
        member.Acknowledge(2, joint);
        member.Acknowledge(3, joint);
        member.Sync();

        // The change ends with an entry that a majority of the remaining has at once; the leader goes then.
        ulong last = member.Core.LastIndex;
        Assert.True(last > joint);
        member.Acknowledge(2, last);
        Assert.NotEqual(Role.Leader, member.Core.Role);
        Assert.Contains(member.Sent, m => m.To == 3 && m.Type == MessageType.Append && m.Entries.Any(e => e.Index == last));
    }

    // Whom entries were sent to since the last look.
    private static List<ulong> Receivers(HandDrivenMember member)
    {
        List<ulong> receivers = [.. member.Sent.Where(static m => m.Type == MessageType.Append).Select(static m => m.To)];
        member.Sent.Clear();
        return receivers;
    }

    // It leads, all have its first entry, and that was a while ago.
    private static HandDrivenMember Leader(int voters)
    {
        var member = new HandDrivenMember(voters, new CoreOptions
        {
            Id = 1,
            ElectionTimeoutMs = HandDrivenMember.ElectionMs,
            HeartbeatMs = HandDrivenMember.HeartbeatMs,
            BatchDelayMs = BatchDelayMs,
        });
        member.Lead();
        for (ulong id = 2UL; id <= (ulong)voters; id++)
        {
            member.Acknowledge(id, member.Core.LastIndex);
        }

        member.Tick(BatchDelayMs);
        member.Sent.Clear();
        return member;
    }
}
