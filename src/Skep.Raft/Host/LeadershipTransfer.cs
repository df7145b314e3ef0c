using Skep.Raft.Consensus;

namespace Skep.Raft;

/// <summary>Answers whoever asked this member to hand its leadership over. Belongs to the group's turns.</summary>
internal sealed class LeadershipTransfer(RaftCore core)
{
    private ReplicaInput.TransferAsked? _asked;

    /// <summary>Has the core begin; where it refuses, the caller is told why.</summary>
    public void Begin(ReplicaInput.TransferAsked asked)
    {
        if (core.Transfer(asked.Target) is { } refusal)
        {
            asked.Done.TrySetException(new InvalidOperationException(refusal));
        }
        else
        {
            _asked = asked;
        }
    }

    /// <summary>Answers once it is known who leads.</summary>
    public void AnswerIfDone()
    {
        if (_asked is not { } asked || core.IsTransferring || (core.Role != Role.Leader && core.Leader == 0))
        {
            return;
        }

        _asked = null;
        if (core.Leader == asked.Target)
        {
            asked.Done.TrySetResult();
        }
        else
        {
            asked.Done.TrySetException(new InvalidOperationException(
                $"the leadership transfer to member {asked.Target:x} timed out; member {core.Leader:x} is the leader, try again"));
        }
    }

    /// <summary>The group has ended here.</summary>
    public void Fail(Exception why) => _asked?.Done.TrySetException(why);
}
