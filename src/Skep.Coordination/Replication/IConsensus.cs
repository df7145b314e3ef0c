namespace Skep.Coordination.Replication;

/// <summary>What a member sees of its group.</summary>
/// <param name="LeaderId">The leader; 0 if unknown.</param>
/// <param name="Leads">Whether this member leads, and has applied all that was committed before it did.</param>
/// <param name="Members">How many members vote.</param>
/// <param name="Observes">Whether this member is in the group and does not vote.</param>
/// <param name="LeadersLost">How often this member has lost its leader.</param>
internal readonly record struct GroupStatus(
    ulong LeaderId, ulong Term, bool Leads, int Members, bool Observes = false, long LeadersLost = 0);

/// <summary>The other members as a leader sees them; none elsewhere.</summary>
/// <param name="Connected">Those that respond.</param>
/// <param name="SyncedFollowers">The connected voters that are caught up.</param>
/// <param name="SyncedObservers">The connected non-voters that are caught up.</param>
internal sealed record Learners(int Connected, int SyncedFollowers, int SyncedObservers)
{
    public static readonly Learners None = new(0, 0, 0);
}

/// <summary>The group that a member is in: a real one, or a simulated one.</summary>
internal interface IConsensus
{
    GroupStatus GroupStatus { get; }

    /// <summary>The other members, as of a few seconds ago at most.</summary>
    Learners Learners => Learners.None;

    /// <summary>The members, one line each as in ZooKeeper's configuration; a new string when they change.</summary>
    string Members { get; }

    /// <summary>All other members, including non-voters.</summary>
    IReadOnlyList<ulong> Others { get; }

    /// <summary>This member's address in <see cref="Members"/>; "" if it has none.</summary>
    string OwnAddress { get; }

    /// <summary>
    /// Proposes a command; it waits for <see cref="ProposeQueued"/>. The bytes are copied during the call. The outcome shows when the
    /// command is applied, if it ever is.
    /// </summary>
    /// <param name="awaitedBy">Members whose clients wait for it; they learn of the commit immediately.</param>
    /// <param name="decided">Called on any thread when it was applied here, or may never be.</param>
    void Propose(ReadOnlyMemory<byte> command, ulong[] awaitedBy, Action decided);

    /// <summary>
    /// Submits the proposed commands to the group, possibly on this thread; call it without locks. The group calls it itself after handling
    /// a message from another member.
    /// </summary>
    void ProposeQueued();

    /// <summary>Finds out what was committed by now (ReadIndex).</summary>
    /// <param name="done">Called with true when this member has applied all of that, or with false if no leader responds.</param>
    void ReadIndex(Action<bool> done);

    /// <summary>Takes a snapshot of what this member has applied, soon, so that it never reads those commands from the log again.</summary>
    void TakeSnapshot() { }

    /// <summary>Sends a message to another member; it may be lost.</summary>
    void SendAside(ulong member, ReadOnlyMemory<byte> bytes);
}
