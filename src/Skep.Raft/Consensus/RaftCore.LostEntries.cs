namespace Skep.Raft.Consensus;

// Raft assumes that a disk keeps what it has synced. A member that was started from an older copy of its disk breaks
// that: it may have been part of a commit's majority, and its vote could elect a leader without that entry.
internal sealed partial class RaftCore
{
    // In place of a vote on disk, so that it lasts through restarts. Earlier releases read it as another member's ID.
    private const ulong Abstention = ulong.MaxValue;

    private readonly SortedSet<ulong> _abstaining = [];

    /// <summary>Whether this member has lost entries, and neither votes nor campaigns until it has them again.</summary>
    public bool IsRecovering => _votedFor == Abstention;

    /// <summary>The members that are recovering, as far as this one knows without a leader. It only informs the status.</summary>
    public IEnumerable<ulong> Abstaining => IsRecovering ? _abstaining.Append(Id) : _abstaining;

    private void NoteAbstention(Message m)
    {
        if (Leader != 0)
        {
            _abstaining.Clear();
        }
        else if (m is { Type: MessageType.PreVoteResponse, Hint: Abstention })
        {
            _abstaining.Add(m.From);
        }
        else if (m.Type is MessageType.PreVote or MessageType.PreVoteResponse)
        {
            _abstaining.Remove(m.From);
        }
    }

    /// <summary>
    /// A heartbeat's commit index is never above what this member has acknowledged in this term. Its log term is 0 if
    /// the leader has compacted that entry, or runs an earlier release.
    /// </summary>
    private bool HasLostEntries(Message heartbeat)
    {
        if (heartbeat.Commit <= Commit)
        {
            return false;
        }

        return heartbeat.Commit > _log.LastIndex || (heartbeat.LogTerm != 0 && _log.TermAt(heartbeat.Commit) != heartbeat.LogTerm);
    }

    /// <summary>
    /// A new term makes the leader step down, so nobody counts the lost acknowledgements any more. The other members
    /// elect the next leader, and one of any majority of them has each committed entry.
    /// </summary>
    private void BeginRecovery()
    {
        BecomeFollower(Term + 1, leader: 0);
        _votedFor = HasFault(CoreFaults.VotesAfterLoss) ? 0 : Abstention;
    }

    /// <summary>The entries before one of this term include all that was committed in earlier terms.</summary>
    private void EndRecoveryIfComplete()
    {
        if (IsRecovering && Leader != 0 && _log.TermAt(_log.StoredIndex) == Term)
        {
            _votedFor = Leader;
            TermChanged();
        }
    }
}
