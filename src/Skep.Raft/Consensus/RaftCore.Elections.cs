namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    // As candidate: whether the leader requested this election. Voters then ignore their promises.
    private bool _isTransferElection;

    /// <summary>
    /// Whether a leader's message arrived so recently that this member must not vote. The leader's lease relies on this, even in later
    /// terms.
    /// </summary>
    private bool HasPromised => Role == Role.Leader || _nowMs - _leaderHeardMs < _promiseMs;

    /// <summary>
    /// Whether this member rejects pre-votes because it still has a leader: one that sent a message within the election timeout, and whose
    /// stream is open. So a member that is alone in losing the leader cannot win an election.
    /// </summary>
    private bool KeepsLeader =>
        HasPromised || (!_hasLeaderStreamEnded && _nowMs - _leaderHeardMs < _options.ElectionTimeoutMs + ExtraTimeoutMs);

    /// <summary>
    /// Whether this member may become a candidate: as a voter. One that is being removed may lead until its removal is committed, since
    /// perhaps only removed members have that entry.
    /// </summary>
    private bool MayCampaign => _log.ConfigurationsSince(Commit).Any(c => c.IsVoter(Id)) && !_log.IsInstalling && !IsRecovering;

    /// <summary>
    /// A member's stream has ended, as when its process dies. If it is the leader, this member campaigns as soon as its promise expires.
    /// Voters do so one after another, to avoid a split vote. A live leader sends a heartbeat before that.
    /// </summary>
    public void StreamEnded(long nowMs, ulong member)
    {
        _nowMs = Math.Max(_nowMs, nowMs);
        if (Role != Role.Follower || Leader != member || member == 0 || !MayCampaign)
        {
            return;
        }

        // The promise restarts here, so that a live leader has time to reconnect.
        _hasLeaderStreamEnded = true;
        _promiseMs = HasFault(CoreFaults.PromiseForgotten) ? 0 : _promiseMs;
        int place = _log.Configuration.Voters.Count(v => v.Id < Id && v.Id != member);
        long dueMs = _nowMs + _promiseMs + (place * _options.StaggerMs) + _random.Next(_options.StaggerMs / 2);
        if (dueMs < ElectionDueMs)
        {
            (_electionTimerStartMs, _electionTimeoutMs) = (_nowMs, dueMs - _nowMs);
        }
    }

    /// <summary>
    /// Becomes a candidate. It starts with a pre-vote (Raft dissertation, 9.6), which changes no term, so a partitioned member does not
    /// disrupt the leader.
    /// </summary>
    private void Campaign(bool pre, bool force)
    {
        Leader = 0;
        _votesReceived.Clear();
        _isTransferElection = force;
        if (pre)
        {
            Role = Role.PreCandidate;
            _votesReceived[Id] = true;
        }
        else
        {
            Role = Role.Candidate;
            SetTerm(Term + 1);
            _votedFor = Id;
            TermChanged();
            RestartTimer();

            // Its own vote counts when it is on disk, as another's would.
            Send(new Message { Type = MessageType.VoteResponse, From = Id, To = Id, Term = Term }, _termWrite);
        }

        RequestVotes();
        Count();
    }

    private void RequestVotes()
    {
        _lastBroadcastMs = _nowMs;
        foreach (ulong id in _log.Configuration.MemberIds())
        {
            if (id != Id && !_votesReceived.ContainsKey(id) && _log.Configuration.IsVoter(id))
            {
                // Sent once the term is on disk, together with the entries up to the index in this message.
                Send(
                    new Message
                    {
                        Type = Role == Role.PreCandidate ? MessageType.PreVote : MessageType.Vote,
                        From = Id,
                        To = id,
                        Term = Role == Role.PreCandidate ? Term + 1 : Term,
                        Index = _log.LastIndex,
                        LogTerm = _log.LastTerm,
                        Force = _isTransferElection,
                    },
                    _termWrite);
            }
        }
    }

    private void HandleVote(Message m)
    {
        bool pre = m.Type == MessageType.PreVote;
        bool upToDate = m.LogTerm > _log.LastTerm || (m.LogTerm == _log.LastTerm && m.Index >= _log.LastIndex);
        bool free = !IsRecovering && (pre ? m.Term > Term : _votedFor == m.From || (_votedFor == 0 && Leader == 0));
        if (free && !pre && _votedFor == 0 && !m.Force && HasPromised)
        {
            // This member has since heard from a leader of an earlier term. It does not respond, because a rejection would end the
            // candidate's election.
            return;
        }

        if (upToDate && free && !pre && _votedFor != m.From)
        {
            _votedFor = m.From;
            TermChanged();
            RestartTimer();
        }

        bool granted = upToDate && free;

        // Two pre-candidates whose requests cross would both win the pre-vote, and then split the vote. The higher id withdraws.
        bool yields = Role == Role.Follower || (Role == Role.PreCandidate && m.From < Id);
        if (granted && pre && yields && _nowMs - _postponedMs >= _options.ElectionTimeoutMs)
        {
            PostponeElection();
        }

        Send(
            new Message
            {
                Type = pre ? MessageType.PreVoteResponse : MessageType.VoteResponse,
                From = Id,
                To = m.From,
                Term = pre && granted ? m.Term : Term,
                Reject = !granted,
                Hint = IsRecovering ? Abstention : 0,
            },
            _termWrite);
    }

    /// <summary>
    /// After granting a pre-vote, this member postpones its own election a little, to avoid a split vote. It does so once per election
    /// timeout: a candidate that cannot win must not block the others.
    /// </summary>
    private void PostponeElection()
    {
        _postponedMs = _nowMs;
        long dueMs = _nowMs + _options.PostponementMs;
        if (Role == Role.PreCandidate || ElectionDueMs < dueMs)
        {
            Role = Role.Follower;
            (_electionTimerStartMs, _electionTimeoutMs) = (_nowMs, _options.PostponementMs);
        }
    }

    private void HandleVoteResponse(Message m)
    {
        bool pre = m.Type == MessageType.PreVoteResponse;
        ulong expected = pre && !m.Reject ? Term + 1 : Term;
        if (m.Term == expected && Role == (pre ? Role.PreCandidate : Role.Candidate))
        {
            _votesReceived.TryAdd(m.From, !m.Reject);
            Count();
        }
    }

    private void Count()
    {
        switch (Quorum.Outcome(_log.Configuration, _votesReceived))
        {
            case true when Role == Role.PreCandidate:
                Campaign(pre: false, force: false);
                break;
            case true when Role == Role.Candidate:
                BecomeLeader();
                break;
            case false:
                BecomeFollower(Term, 0);
                break;
            default:
                break;
        }
    }

    /// <summary>The leader transfers its leadership to this member, provided that it has the leader's whole log.</summary>
    private void HandleTimeoutNow(Message m)
    {
        if (Role == Role.Follower && MayCampaign && _log.LastIndex == m.Index)
        {
            Campaign(pre: false, force: true);
        }
    }
}
