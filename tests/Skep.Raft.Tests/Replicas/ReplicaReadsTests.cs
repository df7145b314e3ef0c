using Skep.Raft.Consensus;
using Skep.Raft.Tests.Consensus;

namespace Skep.Raft.Tests.Replicas;

public sealed class ReplicaReadsTests
{
    private const int TimeoutMs = 200;

    [Fact]
    public async Task An_admitted_read_is_given_up_when_nothing_more_is_applied()
    {
        (ReplicaReads reads, Task reader) = Admitted(index: 5);
        reads.FailOverdue(100 + TimeoutMs);
        Assert.False(reader.IsCompleted);
        reads.FailOverdue(101 + TimeoutMs);
        await Assert.ThrowsAsync<NotLeaderException>(() => reader.WaitAsync(Members.Timeout));
    }

    [Fact]
    public void An_admitted_read_waits_as_long_as_the_member_gets_on()
    {
        (ReplicaReads reads, Task reader) = Admitted(index: 5);
        for (ulong applied = 2; applied < 5; applied++)
        {
            reads.Applied(applied, (long)applied * TimeoutMs);
            reads.FailOverdue((long)(applied + 1) * TimeoutMs);
            Assert.False(reader.IsCompleted);
        }

        reads.Applied(5, 5 * TimeoutMs);
        Assert.True(reader.IsCompletedSuccessfully);
    }

    // Asked and admitted at 100 ms.
    private static (ReplicaReads Reads, Task Reader) Admitted(ulong index)
    {
        var member = new HandDrivenMember(3);
        member.Lead();
        var reads = new ReplicaReads(TimeoutMs, firstContext: 0, static () => new NotLeaderException(null));
        var reader = new TaskCompletionSource();
        reads.Add(reader);
        reads.Request(member.Core, 100);
        reads.Decided([new ReadState(1, index)], 100);
        return (reads, reader.Task);
    }
}
