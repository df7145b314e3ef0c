namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    // As candidate: whether the leader itself asked this member to campaign. Its votes are given at once, whatever was promised.
    private bool _isTransferElection;

    /// <summary>
    /// Whether a leader was heard so lately that this member votes for nobody. The leader's lease relies on it, in later terms, too.
    /// </summary>
    private bool HasPromised => Role == Role.Leader || _nowMs - _leaderHeardMs < _promiseMs;

    /// <summary>
    /// Whether this member refuses pre-votes since it still has a leader: one that was heard within the election timeout and whose stream
    /// has not ended. So a member that alone lost the leader wins no election.
    /// </summary>
    private bool KeepsLeader =>
        HasPromised || (!_hasLeaderStreamEnded && _nowMs - _leaderHeardMs < _options.ElectionTimeoutMs + TimeoutMs);

    /// <summary>
    /// Whether this member may become a candidate: as a voter. One that is being removed may lead until its removal is committed, since
    /// perhaps only removed members have that entry.
    /// </summary>
    private bool MayCampaign => _log.ConfigurationsSince(Commit).Any(c => c.IsVoter(Id)) && !_log.IsInstalling;

    /// <summary>
    /// The stream that brings a member's messages has ended, as it does when its process dies. If that member leads, this one campaigns as
    /// soon as its promise to the leader is over. The voters do so one after another, so that they do not split the votes. A leader that
    /// is alive sends a heartbeat before that.
    /// </summary>
    public void StreamEnded(long nowMs, ulong member)
    {
        _nowMs = Math.Max(_nowMs, nowMs);
        if (Role != Role.Follower || Leader != member || member == 0 || !MayCampaign)
        {
            return;
        }

        // The promise runs anew from here, so that a leader that is alive has the time to connect again.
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
    /// Becomes a candidate. It asks first whether it would win (pre-vote, Raft dissertation, 9.6), which changes nobody's term:
    /// a member that was cut off disturbs no leader.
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

        AskForVotes();
        Count();
    }

    private void AskForVotes()
    {
        _lastBroadcastMs = _nowMs;
        foreach (ulong id in _log.Configuration.MemberIds())
        {
            if (id != Id && !_votesReceived.ContainsKey(id) && _log.Configuration.IsVoter(id))
            {
                // Sent when the term is on disk, and with it the entries that make this member's log as long as it says here.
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
        bool free = pre ? m.Term > Term : _votedFor == m.From || (_votedFor == 0 && Leader == 0);
        if (free && !pre && _votedFor == 0 && !m.Force && HasPromised)
        {
            // This member has heard a leader of an earlier term since. It does not answer: a refusal would end the candidate's election.
            return;
        }

        if (upToDate && free && !pre && _votedFor != m.From)
        {
            _votedFor = m.From;
            TermChanged();
            RestartTimer();
        }

        bool granted = upToDate && free;
        if (granted && pre && Role == Role.Follower && _nowMs - _postponedMs >= _options.ElectionTimeoutMs)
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
            },
            _termWrite);
    }

    /// <summary>
    /// After a pre-vote for another member this one waits a little longer with its own election, so that the two do not split the votes. It
    /// does so once in an election timeout: a candidate that cannot win must not keep others from trying.
    /// </summary>
    private void PostponeElection()
    {
        _postponedMs = _nowMs;
        long dueMs = _nowMs + _options.PostponementMs;
        if (ElectionDueMs < dueMs)
        {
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

    /// <summary>The leader hands its leadership to this member, if this member has the leader's whole log.</summary>
    private void HandleTimeoutNow(Message m)
    {
        if (Role == Role.Follower && MayCampaign && _log.LastIndex == m.Index)
        {
            Campaign(pre: false, force: true);
        }
    }
}
