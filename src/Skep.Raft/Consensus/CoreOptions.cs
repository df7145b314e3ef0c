namespace Skep.Raft.Consensus;

/// <summary>A member's timeouts and limits. Times are milliseconds on its monotonic clock.</summary>
internal sealed record CoreOptions
{
    /// <summary>The clock is read in whole milliseconds, once by the leader and once by the follower.</summary>
    private const int ClockGrainMs = 2;

    public required ulong Id { get; init; }

    public ulong Group { get; init; }

    /// <summary>
    /// The minimum time that a follower waits for a silent leader; it waits up to twice this. It grants no vote for this long after it
    /// starts.
    /// </summary>
    public int ElectionTimeoutMs { get; init; } = 1000;

    /// <summary>
    /// The promise that this member requests from its followers as leader: they vote for no other member for this long after its last
    /// message. The lease relies on it. 0 means the election timeout. A shorter promise makes failover faster.
    /// </summary>
    public int PromiseMs { get => field > 0 ? field : ElectionTimeoutMs; init; }

    /// <summary>
    /// The promise while the group is idle and heartbeats are further apart; at least <see cref="PromiseMs"/>. It does not extend the
    /// lease, which expires between two such heartbeats; a read then needs a quorum round.
    /// </summary>
    public int IdlePromiseMs { get => Math.Max(field, PromiseMs); init; }

    public int HeartbeatMs { get; init; } = 100;

    /// <summary>How often a leader sends heartbeats while the group is idle; 0 stands for <see cref="HeartbeatMs"/>.</summary>
    public int IdleHeartbeatMs { get => field > 0 ? field : HeartbeatMs; init; }

    /// <summary>By how much a member's clock may run too fast or too slow, as a fraction.</summary>
    public double ClockDriftBound { get; init; } = 0.05;

    /// <summary>Whether reads are served under the leader's lease while it holds. Otherwise they need a quorum round.</summary>
    public bool UseLease { get; init; } = true;

    /// <summary>The size limit for the entries of one message; a single entry is sent whatever its size.</summary>
    public int MaxMessageSizeBytes { get; init; } = 1024 * 1024;

    /// <summary>The maximum number of unacknowledged append messages per follower.</summary>
    public int MaxInFlightMessages { get; init; } = 256;

    public long MaxInFlightBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Proposals are rejected while more than this is uncommitted.</summary>
    public long MaxUncommittedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>A follower accepts no entries while more than this waits for its disk.</summary>
    public long MaxUnstoredBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>Stored entries that are kept in memory to be sent.</summary>
    public long MaxCachedBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The maximum number of reads that wait for a quorum; more are rejected.</summary>
    public int MaxPendingReads { get; init; } = 4096;

    /// <summary>A learner this close to the log's end may become a voter.</summary>
    public ulong CaughtUpEntries { get; init; } = 1000;

    /// <summary>A snapshot with no reported outcome counts as lost after this time.</summary>
    public int SnapshotTimeoutMs { get; init; } = 60_000;

    /// <summary>
    /// The minimum time between two messages that carry only the commit index. Appends carry it too, so such messages are rare under load.
    /// </summary>
    public int CommitNoticeMs { get; init; }

    /// <summary>How long entries are batched for a follower that the quorum does not need and that has no waiting callers.</summary>
    public int BatchDelayMs { get; init; }

    internal CoreFaults Faults { get; init; }

    /// <summary>
    /// The lease: no other member can become leader for this long after the leader sent a message that a majority acknowledged. It is the
    /// followers' promise minus the maximum clock drift between follower and leader in that time.
    /// </summary>
    public long LeaseMs => (long)(PromiseMs * (1 - ClockDriftBound) / (1 + ClockDriftBound)) - ClockGrainMs;

    /// <summary>
    /// When the leader's stream ends on all members, they campaign this far apart, so that one can collect votes before the next starts.
    /// </summary>
    public int StaggerMs => Math.Max(2, HeartbeatMs / 2);

    /// <summary>
    /// How long a member postpones its own election after granting a pre-vote, while the candidate and a voter write to slow disks.
    /// </summary>
    public int PostponementMs => 2 * HeartbeatMs;

    /// <summary>Entries that are unacknowledged for this long are sent again.</summary>
    public int ResendMs => 2 * HeartbeatMs;
}
