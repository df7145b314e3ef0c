namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    // The target of the leadership transfer (0 for none), and when it started.
    private ulong _transferTarget;
    private long _transferSinceMs;

    /// <summary>Whether a leadership transfer is in progress; proposals wait meanwhile.</summary>
    public bool IsTransferring => _transferTarget != 0;

    /// <summary>
    /// Transfers the leadership to a voter (Raft dissertation, 3.10): proposals wait, and the voter gets the rest of the log, then
    /// TimeoutNow. If it has not won within an election timeout, this member stays the leader, but has no lease for the rest of its term:
    /// the message may still arrive, and the voter win.
    /// </summary>
    /// <returns>null, or the reason for the rejection.</returns>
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
        RevokeLease();
        SendTimeoutNow();
        return null;
    }

    private void RevokeLease() => _isLeaseRevoked |= !HasFault(CoreFaults.LeaseKeptThroughTransfer);

    private void SendTimeoutNow()
    {
        if (_transferTarget != 0 && _progress.TryGetValue(_transferTarget, out Progress? progress) && progress.Match == _log.LastIndex)
        {
            Send(ToFollower(MessageType.TimeoutNow, _transferTarget) with { Index = _log.LastIndex }, 0);
        }
    }
}
