namespace Skep.Raft;

/// <summary>A member's settings for one group.</summary>
public sealed record ReplicaGroupOptions
{
    /// <summary>Which group; the same at all members, and never 0.</summary>
    public required ulong GroupId { get; init; }

    /// <summary>
    /// The members that bootstrap the group, the same list on each. It is used only if the log is empty. A member that is added later
    /// passes none: the leader sends it the configuration.
    /// </summary>
    public IReadOnlyList<RaftMember> BootstrapMembers { get; init; } = [];

    /// <summary>
    /// The minimum election timeout, in milliseconds: each timeout is drawn from this to twice this. At least six times
    /// <see cref="HeartbeatMs"/>.
    /// </summary>
    public int ElectionTimeoutMs { get; init; } = 500;

    /// <summary>
    /// Returns by how many milliseconds a silence may exceed the election timeout before it ends a leadership. A leader whose streams end
    /// is replaced as fast as without it. Called often, and never while the state machine changes.
    /// </summary>
    public Func<int>? ExtraTimeoutMs { get; init; }

    /// <summary>How often a leader sends heartbeats, in milliseconds; in an idle group only every fourth time.</summary>
    public int HeartbeatMs { get; init; } = 50;

    /// <summary>A snapshot is taken after this many entries.</summary>
    public ulong SnapshotEveryEntries { get; init; } = 10_000;

    /// <summary>
    /// A snapshot is taken after this many bytes in the log, of this group or others, or half as many as the last one has if that is more:
    /// what the log keeps, and a start replays, stays bounded.
    /// </summary>
    public long SnapshotEverySizeBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The capacity of the proposal queue; further callers wait.</summary>
    public int MaxQueuedProposals { get; init; } = 4096;

    /// <summary>The capacity of the queue for messages from peers.</summary>
    public int MaxQueuedMessages { get; init; } = 1024;

    /// <summary>
    /// Handles a message that another member sent by <see cref="ReplicaGroup.SendAside"/>: the sender, and the bytes, which belong to the
    /// callee. Called on the thread that reads from that member, so it must not block.
    /// </summary>
    public Action<ulong, ReadOnlyMemory<byte>>? Aside { get; init; }

    /// <summary>
    /// Called when the leader, the term or this member's readiness to lead has changed; <see cref="ReplicaGroup.Status"/> has them. Called
    /// in the group's own turn, so it must not block.
    /// </summary>
    public Action? StatusChanged { get; init; }
}
