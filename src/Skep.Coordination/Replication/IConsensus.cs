namespace Skep.Coordination.Replication;

/// <summary>What a member sees of its group.</summary>
/// <param name="LeaderId">Who leads as far as is known; 0 for nobody.</param>
/// <param name="Leads">Whether this member leads, and has applied all that was committed before it did.</param>
/// <param name="Members">How many members vote.</param>
/// <param name="Observes">Whether this member is in the group and does not vote.</param>
internal readonly record struct GroupStatus(ulong LeaderId, ulong Term, bool Leads, int Members, bool Observes = false);

/// <summary>The other members as a leader sees them; none elsewhere.</summary>
/// <param name="Connected">Those that answer.</param>
/// <param name="SyncedFollowers">Those of them that vote and have what the leader has, or nearly so.</param>
/// <param name="SyncedObservers">Those of them that do not vote and have what the leader has, or nearly so.</param>
internal sealed record Learners(int Connected, int SyncedFollowers, int SyncedObservers)
{
    public static readonly Learners None = new(0, 0, 0);
}

/// <summary>The group that a member is in: a real one, or a simulated one.</summary>
internal interface IConsensus
{
    GroupStatus GroupStatus { get; }

    /// <summary>The other members, as this one knew them some seconds ago at most.</summary>
    Learners Learners => Learners.None;

    /// <summary>Who is in the group, a line for each as ZooKeeper's configuration has it; another text when that changes.</summary>
    string Members { get; }

    /// <summary>All members but this one, those that do not vote too.</summary>
    IReadOnlyList<ulong> Others { get; }

    /// <summary>This member's address in <see cref="Members"/>; "" where it has none.</summary>
    string OwnAddress { get; }

    /// <summary>
    /// Proposes a command; it waits for <see cref="ProposeQueued"/>. The bytes are copied during the call. The outcome shows when the
    /// command is applied, if it ever is.
    /// </summary>
    /// <param name="awaitedBy">Members that are to be told at once that it is committed: their clients wait for it.</param>
    /// <param name="decided">Called when it was applied here or will perhaps never be, on any thread.</param>
    void Propose(ReadOnlyMemory<byte> command, ulong[] awaitedBy, Action decided);

    /// <summary>
    /// Has the group take the commands that were proposed, perhaps on this thread: to be called without locks. After
    /// a message of another member was handled, the group calls it itself.
    /// </summary>
    void ProposeQueued();

    /// <summary>Finds out what was committed by now (ReadIndex).</summary>
    /// <param name="done">Called with true when this member has applied all of that, with false where no leader answers.</param>
    void ReadIndex(Action<bool> done);

    /// <summary>Takes a snapshot of what this member has applied, soon, so that it never reads those commands from the log again.</summary>
    void TakeSnapshot() { }

    /// <summary>Sends a message to another member; it may be lost.</summary>
    void SendAside(ulong member, ReadOnlyMemory<byte> bytes);
}
