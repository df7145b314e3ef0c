namespace Skep.Raft;

/// <summary>A member's role in a group.</summary>
public enum ReplicaRole
{
    /// <summary>Follows a leader, or waits for one.</summary>
    Follower,

    /// <summary>Requests votes.</summary>
    Candidate,

    /// <summary>Leads.</summary>
    Leader,
}

/// <summary>A group as one of its members sees it at one moment.</summary>
/// <param name="LeaderId">The leader of that term; 0 if unknown.</param>
/// <param name="Configuration">The members as of the log's end.</param>
/// <param name="LastIndex">The last entry of its log, on disk or being written.</param>
/// <param name="CommitIndex">The last entry known to be committed.</param>
/// <param name="AppliedIndex">The last entry that the state machine has seen.</param>
public sealed record ReplicaStatus(
    ReplicaRole Role, ulong Term, ulong LeaderId, RaftConfiguration Configuration, ulong LastIndex, ulong CommitIndex, ulong AppliedIndex)
{
    /// <summary>
    /// Whether this member leads and has applied an entry of its own term: it holds all that was committed before it, and what it
    /// applies from here on are its own proposals.
    /// </summary>
    public bool IsReady { get; init; }

    /// <summary>Per member how many entries it lacks on its disk, as a leader knows it; empty elsewhere.</summary>
    public IReadOnlyDictionary<ulong, ulong> LagByMember { get; init; } = new Dictionary<ulong, ulong>();

    /// <summary>How often this member has lost its leader. It shows a leader that came and went between two reads of the status.</summary>
    public long LeadersLost { get; init; }

    /// <summary>The term of the last entry of its log.</summary>
    public ulong LastTerm { get; init; }

    /// <summary>The members that do not vote because they have lost entries, as far as known without a leader.</summary>
    public IReadOnlyList<ulong> Abstaining { get; init; } = [];
}
