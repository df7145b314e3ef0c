using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Raft;

namespace Skep.Coordination;

/// <summary>
/// Replays the log of a member that is forced to continue alone. It may lack acknowledged writes, as a backup does. So its snapshot is
/// that of a restored tree: without sessions, and with counters beyond those that clients may have seen.
/// </summary>
public sealed class ForcedCoordination : IStateMachine, IOutcomes
{
    private readonly DateTimeOffset _now;
    private readonly Replica _replica;

    public ForcedCoordination(DateTimeOffset now) => (_now, _replica) = (now, new Replica(this));

    public void Apply(ulong index, ReadOnlyMemory<byte> command) => _replica.Apply(command);

    /// <exception cref="InvalidDataException">The stream holds no complete tree.</exception>
    public Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct) =>
        Task.Run(() => _replica.Take(RestoredCoordination.ReadTree(snapshot, "manager")), ct);

    public Func<Stream, CancellationToken, Task> CaptureSnapshot()
    {
        ZnodeTree tree = _replica.Tree;
        foreach (long sessionId in tree.Sessions.Keys.ToList())
        {
            tree.CloseSession(sessionId, tree.LastZxid + 1);
        }
        return RestoredCoordination.Of(tree, takenAt: _now, _now).Group.Write;
    }

    // There are no clients to tell.
    void IOutcomes.Attached(long token, long sessionId, Session? session) { }

    void IOutcomes.Completed(long sessionId, int epoch, long number, in WriteResult outcome) { }

    void IOutcomes.Ended(long sessionId, IReadOnlyList<Change> changes) { }

    void IOutcomes.Changed(Change change) { }

    void IOutcomes.ExceededQuota(in OverQuota over) { }
}
