namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    // As leader: reads that wait until a majority has acknowledged a round of heartbeats.
    private readonly List<PendingRead> _pendingReads = [];

    // Results of this member's own reads, for the next output.
    private readonly List<ReadState> _decidedReads = [];

    // As leader: the number of the last round of heartbeats. Followers echo it.
    private ulong _heartbeatRound;

    // As leader: whether the lease no longer holds in this term, since another member was sent TimeoutNow.
    private bool _isLeaseRevoked;

    /// <summary>
    /// Requests the index that must be applied before a read that starts now may be served. The result arrives as a
    /// <see cref="ReadState"/>, or never: a follower sends the request to the leader only once.
    /// </summary>
    /// <param name="nowMs">The clock, read after the request had arrived.</param>
    /// <param name="context">Identifies the read in its result.</param>
    /// <returns>false when no leader is known, or too much waits for this member's disk.</returns>
    public bool Read(long nowMs, ulong context)
    {
        _nowMs = Math.Max(_nowMs, nowMs);
        if (Role == Role.Leader)
        {
            AdmitRead(Id, context);
            return true;
        }

        if (Leader == 0 || _awaitingDisk.Count >= _options.MaxPendingReads)
        {
            return false;
        }

        Send(new Message { Type = MessageType.ReadIndex, From = Id, To = Leader, Term = Term, Context = context }, _termWrite);
        return true;
    }

    /// <summary>
    /// Whether no other member can lead at this moment. A host that reads its state without requesting an index checks this after the read,
    /// on a clock that it read after that.
    /// </summary>
    public bool LeaseHolds(long nowMs)
    {
        if (Role != Role.Leader || !_options.UseLease || _isLeaseRevoked || Commit < _termStart)
        {
            return false;
        }

        long sent = Quorum.Reached(_log.Configuration, id => id == Id ? nowMs : _progress[id].AckedSentMs ?? nowMs - _options.LeaseMs);
        return nowMs - sent < _options.LeaseMs;
    }

    private void AdmitRead(ulong from, ulong context)
    {
        if (Commit >= _termStart && (LeaseHolds(_nowMs) || HasFault(CoreFaults.ReadWithoutLeaseCheck)))
        {
            CompleteRead(from, context, Commit);
        }
        else if (_pendingReads.Count >= _options.MaxPendingReads)
        {
            CompleteRead(from, context, null);
        }
        else
        {
            // Before an entry of this term is committed the leader does not know the commit index; 0 stands for that.
            _pendingReads.Add(new PendingRead(from, context, _heartbeatRound + 1, Commit >= _termStart ? Commit : 0));
        }
    }

    /// <summary>Confirms the leadership with a quorum, once for all reads since the last output.</summary>
    private void ConfirmLeadershipForReads()
    {
        if (Role == Role.Leader && _pendingReads.Count > 0 && _pendingReads[^1].Round > _heartbeatRound && Commit >= _termStart)
        {
            SendHeartbeats();
        }
    }

    private void AdmitEarlyReads()
    {
        if (Commit >= _termStart)
        {
            for (int i = 0; i < _pendingReads.Count; i++)
            {
                if (_pendingReads[i].Index == 0)
                {
                    _pendingReads[i] = _pendingReads[i] with { Index = Commit, Round = _heartbeatRound + 1 };
                }
            }
        }
    }

    private void CompleteConfirmedReads()
    {
        if (_pendingReads.Count == 0 || Commit < _termStart)
        {
            return;
        }

        ulong acked = Quorum.Reached(_log.Configuration, id => id == Id ? _heartbeatRound : _progress[id].AckedRound);
        _pendingReads.RemoveAll(read =>
        {
            if (read.Index == 0 || read.Round > acked)
            {
                return false;
            }

            CompleteRead(read.From, read.Context, read.Index);
            return true;
        });
    }

    private void RefusePendingReads()
    {
        foreach (PendingRead read in _pendingReads)
        {
            CompleteRead(read.From, read.Context, null);
        }

        _pendingReads.Clear();
    }

    /// <summary>As leader: notifies a member immediately when the entries now in the log are committed.</summary>
    public void NotifyOfCommitAtOnce(ulong id) => NotifyOfCommitAtOnce(id, _log.LastIndex);

    private void NotifyOfCommitAtOnce(ulong id, ulong index)
    {
        if (_progress.TryGetValue(id, out Progress? progress))
        {
            progress.Awaited = Math.Max(progress.Awaited, index);
        }
    }

    private void CompleteRead(ulong from, ulong context, ulong? index)
    {
        if (from == Id)
        {
            _decidedReads.Add(new ReadState(context, index));
        }
        else
        {
            // The member serves its read when it knows that this index is committed.
            NotifyOfCommitAtOnce(from, Commit);
            Send(
                new Message
                {
                    Type = MessageType.ReadIndexResponse,
                    From = Id,
                    To = from,
                    Term = Term,
                    Context = context,
                    Index = index ?? 0,
                    Reject = index is null,
                },
                _termWrite);
        }
    }

    private readonly record struct PendingRead(ulong From, ulong Context, ulong Round, ulong Index);
}
