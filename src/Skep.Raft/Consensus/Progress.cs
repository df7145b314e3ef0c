namespace Skep.Raft.Consensus;

internal enum ProgressState : byte
{
    /// <summary>The match index is unknown: one message is sent at a time, to find it.</summary>
    Probe,

    /// <summary>The logs match: messages are pipelined.</summary>
    Replicate,

    /// <summary>A snapshot is in flight, and nothing else is sent.</summary>
    Snapshot,
}

/// <summary>What the leader knows of a member.</summary>
internal sealed class Progress(CoreOptions options, ulong next, long nowMs)
{
    public ProgressState State { get; private set; } = ProgressState.Probe;

    /// <summary>Up to here the member has this leader's log on disk (the Raft paper's matchIndex).</summary>
    public ulong Match { get; set; }

    /// <summary>The next entry to send to it (the Raft paper's nextIndex).</summary>
    public ulong Next { get; set; } = next;

    /// <summary>The last commit index sent to it.</summary>
    public ulong CommitSent { get; set; }

    /// <summary>The leader's clock when it last sent entries.</summary>
    public long SentMs { get; set; } = long.MinValue / 2;

    /// <summary>The leader's clock when it last sent the commit index alone, without entries.</summary>
    public long NoticeMs { get; set; } = long.MinValue / 2;

    /// <summary>
    /// Callers on that member wait for entries up to here. Until those are committed, each commit is sent to it immediately.
    /// </summary>
    public ulong Awaited { get; set; }

    /// <summary>Whether a probe waits for its response.</summary>
    public bool ProbeSent { get; set; }

    /// <summary>The index of the snapshot that is in flight; 0 for none.</summary>
    public ulong PendingSnapshot { get; private set; }

    /// <summary>The leader's clock when it last heard from the member.</summary>
    public long HeardMs { get; set; } = nowMs;

    /// <summary>The latest heartbeat round it acknowledged.</summary>
    public ulong AckedRound { get; set; }

    /// <summary>The leader's clock when it sent the latest message that was acknowledged; null before the first.</summary>
    public long? AckedSentMs { get; set; }

    /// <summary>When the last response to in-flight messages arrived, or the wait for one started.</summary>
    public long WaitingSinceMs { get; set; }

    /// <summary>Whether it has lost entries, as of its last response to a heartbeat.</summary>
    public bool IsRecovering { get; set; }

    /// <summary>Since when it is no longer a member; null while it is.</summary>
    public long? LeavingSinceMs { get; set; }

    public InFlight InFlight { get; } = new(options.MaxInFlightMessages, options.MaxInFlightBytes);

    public void BecomeProbe()
    {
        // After a snapshot the member is at least as far as that, if it arrived.
        Next = State == ProgressState.Snapshot ? Math.Max(Match, PendingSnapshot) + 1 : Match + 1;
        State = ProgressState.Probe;
        ProbeSent = false;
        PendingSnapshot = 0;
        InFlight.Clear();
    }

    public void SnapshotFailed()
    {
        PendingSnapshot = 0;
        BecomeProbe();
    }

    public void BecomeReplicate()
    {
        State = ProgressState.Replicate;
        ProbeSent = false;
        PendingSnapshot = 0;
        Next = Match + 1;
        InFlight.Clear();
    }

    public void BecomeSnapshot(ulong index, long nowMs)
    {
        State = ProgressState.Snapshot;
        PendingSnapshot = index;
        WaitingSinceMs = nowMs;
        InFlight.Clear();
    }

    /// <summary>Handles an acknowledgement.</summary>
    /// <returns>Whether it changed the progress.</returns>
    public bool Acknowledge(ulong index, long nowMs)
    {
        if (index > Match)
        {
            Match = index;
            WaitingSinceMs = nowMs;
        }
        else if (State != ProgressState.Probe || index < Match)
        {
            return false;
        }

        Next = Math.Max(Next, Match + 1);
        InFlight.FreeUpTo(index);
        return true;
    }

    /// <summary>Handles the rejection of an append.</summary>
    /// <param name="rejected">The index at which the follower's log does not match.</param>
    /// <param name="tryFrom">The last index that may match.</param>
    /// <returns>Whether it changed the progress.</returns>
    public bool Refuse(ulong rejected, ulong tryFrom)
    {
        if (State == ProgressState.Snapshot || rejected <= Match)
        {
            return false;
        }

        if (State == ProgressState.Replicate)
        {
            BecomeProbe();
            return true;
        }

        if (Next - 1 != rejected)
        {
            return false;
        }

        Next = Math.Max(Math.Min(rejected, tryFrom + 1), Match + 1);
        ProbeSent = false;
        return true;
    }
}
