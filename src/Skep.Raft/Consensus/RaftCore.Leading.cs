using Skep.Raft.Log;

namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    // Sizes of the entries that are not committed yet, and their sum, which is bounded.
    private readonly Queue<(ulong Index, long SizeBytes)> _uncommittedSizes = new();
    private long _uncommittedBytes;

    // The first entry of this member's term as leader. Once it is committed, the leader knows that everything before it is, too.
    private ulong _termStart;

    /// <summary>The first entry of the term that this member leads, or led last.</summary>
    public ulong TermStart => _termStart;

    /// <summary>What a leader knows of the members; empty elsewhere.</summary>
    public List<ReplicaProgress> MemberProgress() => Role != Role.Leader ? [] :
    [
        .. _progress.Select(p => new ReplicaProgress(
            p.Key,
            LagEntries: _log.LastIndex - Math.Min(_log.LastIndex, p.Value.Match),
            SilentMs: p.Key == Id ? 0 : _nowMs - p.Value.HeardMs,
            IsCaughtUp(p.Value))
        {
            IsRecovering = p.Value.IsRecovering,
        }),
    ];

    /// <summary>Appends commands to the log, all or none.</summary>
    public ProposalResult Propose(IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        if (Role != Role.Leader)
        {
            return new ProposalResult(ProposalStatus.NotLeader);
        }

        if (_transferTarget != 0)
        {
            return new ProposalResult(ProposalStatus.Transferring);
        }

        if (_uncommittedBytes >= _options.MaxUncommittedBytes)
        {
            return new ProposalResult(ProposalStatus.TooMuchInFlight);
        }

        ulong first = _log.LastIndex + 1;
        for (int i = 0; i < commands.Count; i++)
        {
            var entry = LogRecord.Command(_options.Group, _log.LastIndex + 1, Term, commands[i]);
            long size = EntryLog.SizeOf(entry);
            _uncommittedSizes.Enqueue((entry.Index, size));
            _uncommittedBytes += size;
            _log.Append(entry);
        }

        AdvanceOwn();
        return new ProposalResult(ProposalStatus.Accepted, first, Term);
    }

    private void BecomeLeader()
    {
        Role = Role.Leader;
        Leader = Id;
        _heartbeatRound = 0;
        _isLeaseRevoked = false;
        _lastBroadcastMs = _nowMs;
        _progress.Clear();
        TrackMembers();
        _termStart = _log.LastIndex + 1;

        // A leader commits entries of earlier terms only by one of its own (Raft paper, 5.4.2).
        _log.Append(LogRecord.NoOp(_options.Group, _termStart, Term));
        AdvanceOwn();
    }

    private void EndLeadership()
    {
        _uncommittedSizes.Clear();
        _uncommittedBytes = 0;
        _transferTarget = 0;
        RefusePendingReads();
        _progress.Clear();
    }

    private void TickLeader()
    {
        long heard = Quorum.Reached(_log.Configuration, id => id == Id ? _nowMs : _progress[id].HeardMs);
        if (_nowMs - heard >= _options.ElectionTimeoutMs + ExtraTimeoutMs)
        {
            // No quorum has responded for an election timeout (check quorum). Waiting callers get an error and try another member.
            BecomeFollower(Term, 0);
            return;
        }

        if (_transferTarget != 0 && _nowMs - _transferSinceMs >= _options.ElectionTimeoutMs)
        {
            _transferTarget = 0;
        }

        ForgetRemovedMembers();
        ContinueChange();
        if (Role == Role.Leader && _nowMs - _lastBroadcastMs >= (IsIdle ? _options.IdleHeartbeatMs : _options.HeartbeatMs))
        {
            SendHeartbeats();
        }
    }

    /// <summary>
    /// Whether the group is idle, so that heartbeats are further apart: all members have all entries, know that they are
    /// committed, and have promised to wait for the leader that long.
    /// </summary>
    public bool IsIdle => _wasIdlePromiseRequested && _pendingReads.Count == 0 && IsSettled;

    /// <summary>Whether all members have all entries, and know that they are committed.</summary>
    private bool IsSettled
    {
        get
        {
            if (Commit != _log.LastIndex || _transferTarget != 0)
            {
                return false;
            }

            foreach ((ulong id, Progress progress) in _progress)
            {
                if (id != Id && (progress.Match != Commit || progress.CommitSent != Commit || progress.State != ProgressState.Replicate))
                {
                    return false;
                }
            }

            return true;
        }
    }

    private void SendHeartbeats()
    {
        _heartbeatRound++;
        _lastBroadcastMs = _nowMs;
        bool isSettled = IsSettled;
        int promiseMs = isSettled ? _options.IdlePromiseMs : _options.PromiseMs;
        foreach ((ulong id, Progress progress) in _progress)
        {
            if (id != Id)
            {
                ulong commit = Math.Min(progress.Match, Commit);
                Send(ToFollower(MessageType.Heartbeat, id) with
                {
                    Commit = commit,
                    LogTerm = _log.TermAt(commit) ?? 0,
                    Context = (ulong)promiseMs,
                }, 0);
            }
        }

        _wasIdlePromiseRequested = isSettled;
        SendTimeoutNow();
        CompleteConfirmedReads();
    }

    private Message ToFollower(MessageType type, ulong to)
    {
        // This message requests the shorter promise again.
        _wasIdlePromiseRequested = false;
        return new()
        {
            Type = type,
            From = Id,
            To = to,
            Term = Term,
            Round = _heartbeatRound,
            SentMs = _nowMs,
            Context = (ulong)_options.PromiseMs,
        };
    }

    private void HandleResponse(Message m)
    {
        if (!_progress.TryGetValue(m.From, out Progress? progress))
        {
            return;
        }

        progress.HeardMs = _nowMs;
        progress.AckedRound = Math.Max(progress.AckedRound, m.Round);
        progress.AckedSentMs = Math.Max(progress.AckedSentMs ?? m.SentMs, m.SentMs);
        if (m.Type == MessageType.HeartbeatResponse)
        {
            progress.IsRecovering = m.Reject;
            progress.ProbeSent = false;
            if (progress.State == ProgressState.Replicate && progress.InFlight.Count > 0
                && _nowMs - progress.WaitingSinceMs >= _options.ResendMs)
            {
                progress.BecomeProbe();
            }
        }
        else if (m.Reject)
        {
            // The follower's hint is the last index that may match; this log may rule out more.
            progress.Refuse(m.Index, _log.LastNotAbove(m.Hint, m.LogTerm).Index);
        }
        else if (progress.Acknowledge(m.Index, _nowMs))
        {
            Advance(m.From, progress);
        }

        CompleteConfirmedReads();
    }

    private void Advance(ulong id, Progress progress)
    {
        bool caughtSnapshot = progress.State == ProgressState.Snapshot
            && (progress.Match >= progress.PendingSnapshot || _log.TermAt(progress.Match) is not null);
        if (progress.State == ProgressState.Probe || caughtSnapshot)
        {
            progress.BecomeReplicate();
        }

        if (id == _transferTarget)
        {
            SendTimeoutNow();
        }

        AdvanceCommit();
    }

    /// <summary>The leader counts itself towards the quorum for an entry once it is on its own disk.</summary>
    private void AdvanceOwn()
    {
        if (Role == Role.Leader && _progress.TryGetValue(Id, out Progress? own))
        {
            own.Match = HasFault(CoreFaults.AcknowledgeBeforeSync) ? _log.LastIndex : _log.StoredIndex;
            AdvanceCommit();
        }
    }

    private void AdvanceCommit()
    {
        ulong index = HasFault(CoreFaults.MedianOfReplies)
            ? MedianOfReplies()
            : Quorum.Reached(_log.Configuration, id => _progress[id].Match);
        if (index <= Commit || (_log.TermAt(index) != Term && !HasFault(CoreFaults.CommitEarlierTerm)))
        {
            return;
        }

        Commit = index;
        while (_uncommittedSizes.TryPeek(out (ulong Index, long SizeBytes) first) && first.Index <= Commit)
        {
            _uncommittedBytes -= first.SizeBytes;
            _uncommittedSizes.Dequeue();
        }

        AdmitEarlyReads();
        ContinueChange();
    }

    private ulong MedianOfReplies()
    {
        var replies = _log.Configuration.Voters.Select(v => _progress[v.Id].Match).Where(m => m > 0).OrderDescending().ToList();
        return replies.Count > _log.Configuration.Voters.Count / 2 ? replies[replies.Count / 2] : 0;
    }
}
