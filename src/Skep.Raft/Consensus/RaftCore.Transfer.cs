namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    // Whom this leader hands its leadership to, and since when it tries; 0 for nobody.
    private ulong _transferTarget;
    private long _transferSinceMs;

    /// <summary>Whether this member leads and is handing the lead to another; proposals wait meanwhile.</summary>
    public bool IsTransferring => _transferTarget != 0;

    /// <summary>
    /// Hands the leadership to a voter (Raft dissertation, 3.10): proposals wait, the voter gets the rest of the log, and is
    /// told to campaign at once. Where it has not won within an election timeout this member leads on, but without a lease for
    /// the rest of its term: the message may still arrive, and the voter win.
    /// </summary>
    /// <returns>null, or why not.</returns>
    public string? Transfer(ulong target)
    {
        if (Role != Role.Leader)
        {
            return $"member {Id:x} is not the leader; send the request to the leader";
        }

        if (target == Id)
        {
            return $"member {Id:x} is already the leader";
        }

        if (!_log.Configuration.Voters.Any(v => v.Id == target))
        {
            return $"member {target:x} is not a voter; expected one of "
                + $"{string.Join(", ", _log.Configuration.Voters.Select(v => v.Id.ToString("x")))}";
        }

        if (_transferTarget != 0)
        {
            return $"leadership is already being transferred to {_transferTarget:x}; wait for the transfer to finish";
        }

        _transferTarget = target;
        _transferSinceMs = _nowMs;
        GiveUpLease();
        SendTimeoutNow();
        return null;
    }

    private void GiveUpLease() => _isLeaseGivenUp |= !HasFault(CoreFaults.LeaseKeptThroughTransfer);

    private void SendTimeoutNow()
    {
        if (_transferTarget != 0 && _progress.TryGetValue(_transferTarget, out Progress? progress) && progress.Match == _log.LastIndex)
        {
            Send(ToFollower(MessageType.TimeoutNow, _transferTarget) with { Index = _log.LastIndex }, 0);
        }
    }
}
