using Skep.Raft.Consensus;

namespace Skep.Raft;

/// <summary>Tracks a requested leadership transfer, and completes the request. Used only in the group's turns.</summary>
internal sealed class LeadershipTransfer(RaftCore core)
{
    private ReplicaInput.TransferAsked? _asked;

    /// <summary>Starts the transfer, or fails the request with the core's reason.</summary>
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

    /// <summary>Completes the request once the leader is known.</summary>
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
