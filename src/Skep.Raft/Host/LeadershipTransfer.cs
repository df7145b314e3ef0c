using Skep.Raft.Consensus;

namespace Skep.Raft;

/// <summary>Tracks a requested leadership transfer, and completes the request. Used only in the group's turns.</summary>
internal sealed class LeadershipTransfer(RaftCore core)
{
    private ReplicaInput.TransferRequest? _requested;

    /// <summary>Starts the transfer, or fails the request with the core's reason.</summary>
    public void Begin(ReplicaInput.TransferRequest requested)
    {
        if (core.Transfer(requested.Target) is { } refusal)
        {
            requested.Done.TrySetException(new InvalidOperationException(refusal));
        }
        else
        {
            _requested = requested;
        }
    }

    /// <summary>Completes the request once the leader is known.</summary>
    public void CompleteIfDone()
    {
        if (_requested is not { } requested || core.IsTransferring || (core.Role != Role.Leader && core.Leader == 0))
        {
            return;
        }

        _requested = null;
        if (core.Leader == requested.Target)
        {
            requested.Done.TrySetResult();
        }
        else
        {
            requested.Done.TrySetException(new InvalidOperationException(
                $"the leadership transfer to member {requested.Target:x} timed out; member {core.Leader:x} is the leader, try again"));
        }
    }

    /// <summary>The group has ended here.</summary>
    public void Fail(Exception why) => _requested?.Done.TrySetException(why);
}
