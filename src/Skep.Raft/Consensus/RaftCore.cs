using Skep.Raft.Log;

namespace Skep.Raft.Consensus;

/// <summary>
/// A Raft member without I/O, clock, threads or randomness of its own. Inputs are method calls, and the resulting actions come from
/// <see cref="TakeOutput"/>. Not thread-safe.
/// </summary>
internal sealed partial class RaftCore
{
    private readonly CoreOptions _options;

    // Spreads the election timeouts, so that members seldom campaign at the same time.
    private readonly Random _random;

    // The entries, from the latest snapshot on, and the members that they name.
    private readonly EntryLog _log;

    // As leader: what is known of each member (the Raft paper's nextIndex and matchIndex).
    private readonly SortedDictionary<ulong, Progress> _progress = [];

    // As candidate: who responded, and whether it granted its vote.
    private readonly Dictionary<ulong, bool> _votesReceived = [];

    // Who got this member's vote in this term (the paper's votedFor); 0 for nobody. It is on disk before the vote is sent.
    private ulong _votedFor;

    // The member's clock at the last input.
    private long _nowMs;

    // The randomized election timeout, and when it started. When it expires, this member campaigns.
    private long _electionTimerStartMs;
    private long _electionTimeoutMs;

    // When a leader's last message arrived, and for how long after it this member has promised not to vote. The leader's lease depends on
    // this promise.
    private long _leaderHeardMs;
    private long _promiseMs;

    // Whether the leader's stream has ended, as when its process dies.
    private bool _hasLeaderStreamEnded;

    // When this member last postponed its election for another candidate.
    private long _postponedMs;

    // When this member last sent heartbeats to all as leader, or requests for votes as candidate.
    private long _lastBroadcastMs;

    // As leader: whether the last messages to all members were heartbeats that requested the longer promise of an idle group.
    private bool _wasIdlePromiseRequested;

    /// <param name="hardState">As last written; default for a new member.</param>
    /// <param name="snapshot">The latest snapshot on disk; a group begins with one that holds its members.</param>
    /// <param name="source">The entries on disk.</param>
    /// <param name="nowMs">The member's monotonic clock.</param>
    public RaftCore(CoreOptions options, HardState hardState, SnapshotMeta? snapshot, IEntrySource source, Random random, long nowMs)
    {
        _options = options;
        _random = random;
        _log = new EntryLog(options, source, snapshot);
        Term = Math.Max(hardState.Term, snapshot?.Term ?? 0);
        _votedFor = hardState.Vote;
        _appliedUpTo = snapshot?.Index ?? 0;
        Commit = Math.Max(_appliedUpTo, Math.Min(hardState.Commit, _log.LastIndex));

        // A promise is not on disk. So after a restart this member behaves as if it had heard from a leader just now.
        _nowMs = _leaderHeardMs = nowMs;
        _promiseMs = options.ElectionTimeoutMs;
        _postponedMs = nowMs - options.ElectionTimeoutMs;
        RestartTimer();
    }

    public ulong Id => _options.Id;

    /// <summary>The current term (the paper's currentTerm): the latest that this member has seen.</summary>
    public ulong Term { get; private set; }

    public Role Role { get; private set; }

    /// <summary>The leader of this term; 0 if unknown.</summary>
    public ulong Leader { get; private set; }

    /// <summary>The last entry known to be committed (the paper's commitIndex).</summary>
    public ulong Commit { get; private set; }

    /// <summary>The members by the last configuration in the log, which counts whether it is committed or not.</summary>
    public RaftConfiguration Configuration => _log.Configuration;

    public ulong ConfigurationIndex => _log.ConfigurationIndex;

    public ulong LastIndex => _log.LastIndex;

    public ulong LastTerm => _log.LastTerm;

    /// <summary>What a leader knows of the members, itself included; empty elsewhere.</summary>
    public IReadOnlyDictionary<ulong, Progress> Members => _progress;

    /// <summary>When a follower starts an election, unless it hears from a leader first.</summary>
    public long ElectionDueMs => _electionTimerStartMs + _electionTimeoutMs;

    /// <summary>
    /// How much longer than the election timeout a follower waits for a silent leader, and a leader for a silent majority. Members may
    /// differ in it: no lease or promise depends on it.
    /// </summary>
    public int ExtraTimeoutMs { get; set; }

    public bool HasFault(CoreFaults fault) => (_options.Faults & fault) != 0;

    public ulong? TermAt(ulong index) => _log.TermAt(index);

    /// <summary>Term and members as of an applied index, for a snapshot of it; null while a leader's snapshot is being installed.</summary>
    public SnapshotMeta? DescribeSnapshot(ulong index)
    {
        (ulong at, RaftConfiguration configuration) = _log.ConfigurationAt(index);
        return _log.TermAt(index) is { } term && !_log.IsInstalling ? new SnapshotMeta(index, term, at, configuration) : null;
    }

    public IReadOnlyList<LogRecord> ReadEntries(ulong from, ulong to, long maxSizeBytes) => _log.Read(from, to, maxSizeBytes);

    /// <summary>Advances time: elections, heartbeats and timeouts.</summary>
    public void Tick(long nowMs)
    {
        _nowMs = Math.Max(_nowMs, nowMs);
        if (Role == Role.Leader)
        {
            TickLeader();
        }
        else if (_nowMs - _electionTimerStartMs >= _electionTimeoutMs)
        {
            RestartTimer();
            if (MayCampaign)
            {
                Campaign(pre: true, force: false);
            }
            else
            {
                // A non-voter only forgets the silent leader.
                Leader = 0;
            }
        }
        else if (Role != Role.Follower && _nowMs - _lastBroadcastMs >= _options.HeartbeatMs)
        {
            RequestVotes();
        }
    }

    /// <summary>Handles a message that arrives at the given time.</summary>
    public void Step(long nowMs, Message message)
    {
        _nowMs = Math.Max(_nowMs, nowMs);
        if (message.To == Id && !IsFromAnotherGroup(message) && Admit(message))
        {
            Handle(message);
            NoteAbstention(message);
        }
    }

    /// <summary>A snapshot of this member's own is on disk; entries before <paramref name="keepFrom"/> may be gone.</summary>
    public void SnapshotTaken(SnapshotMeta snapshot, ulong keepFrom) => _log.Compact(snapshot, keepFrom);

    /// <summary>
    /// Whether a message comes from members that this one left behind as the only voter (<c>--force-new-cluster</c>). They may still
    /// request votes or claim to lead, in higher terms, and must not depose it.
    /// </summary>
    private bool IsFromAnotherGroup(Message m) =>
        m.From != Id
        && (m.IsFromLeader || m.Type is MessageType.PreVote or MessageType.Vote)
        && IsOnlyVoter(_log.Configuration)
        && _log.ConfigurationsSince(Commit).All(IsOnlyVoter);

    private bool IsOnlyVoter(RaftConfiguration c) => c.Voters.Count == 1 && c.Voters[0].Id == Id && c.OutgoingVoters.Count == 0;

    /// <summary>Compares the message's term with this member's. Returns whether the message is still to be handled.</summary>
    private bool Admit(Message m)
    {
        if (m.Term > Term)
        {
            return AdmitHigher(m);
        }

        if (m.Term == Term)
        {
            return true;
        }

        if (m.IsFromLeader)
        {
            // A leader of an earlier term learns of this term. If this member has returned with a higher term, the group holds an election
            // and includes it again.
            Send(new Message { Type = MessageType.AppendResponse, From = Id, To = m.From, Term = Term, Reject = true }, _termWrite);
        }
        else if (m.Type == MessageType.PreVote)
        {
            Send(new Message { Type = MessageType.PreVoteResponse, From = Id, To = m.From, Term = Term, Reject = true }, _termWrite);
        }

        return false;
    }

    private bool AdmitHigher(Message m)
    {
        switch (m.Type)
        {
            case MessageType.PreVote:
                return m.Force || !KeepsLeader;
            case MessageType.Vote when !m.Force && HasPromised:
                return false;
            case MessageType.PreVoteResponse when !m.Reject:
                return true;
            default:
                BecomeFollower(m.Term, m.IsFromLeader ? m.From : 0);
                return true;
        }
    }

    private void Handle(Message m)
    {
        switch (m.Type)
        {
            case MessageType.PreVote or MessageType.Vote:
                HandleVote(m);
                break;
            case MessageType.PreVoteResponse or MessageType.VoteResponse:
                HandleVoteResponse(m);
                break;
            case MessageType.Append or MessageType.Commit or MessageType.Heartbeat or MessageType.Snapshot:
                HandleLeader(m);
                break;
            case MessageType.AppendResponse or MessageType.HeartbeatResponse when Role == Role.Leader:
                HandleResponse(m);
                break;
            case MessageType.TimeoutNow:
                HandleTimeoutNow(m);
                break;
            case MessageType.ReadIndex when Role == Role.Leader:
                AdmitRead(m.From, m.Context);
                break;
            case MessageType.ReadIndexResponse:
                _decidedReads.Add(new ReadState(m.Context, m.Reject ? null : m.Index));
                break;
            default:
                break;
        }
    }

    private void BecomeFollower(ulong term, ulong leader)
    {
        if (Role == Role.Leader)
        {
            EndLeadership();
        }

        Role = Role.Follower;
        SetTerm(term);
        Leader = leader;
        RestartTimer();
    }

    private void SetTerm(ulong term)
    {
        if (term != Term)
        {
            Term = term;
            _votedFor = IsRecovering ? Abstention : 0;
            TermChanged();
        }
    }

    private void RestartTimer()
    {
        _electionTimerStartMs = _nowMs;
        _electionTimeoutMs = Math.Max(_options.ElectionTimeoutMs, _promiseMs) + _random.Next(_options.ElectionTimeoutMs);
    }
}
