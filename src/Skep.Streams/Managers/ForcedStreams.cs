using Skep.Raft;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>
/// Replays the logs of a manager that is forced to continue alone. It may have missed elections and changes of in-sync replicas, as a
/// backup does. So its snapshots are those of <see cref="RestoredStreams"/>.
/// </summary>
public sealed class ForcedStreams(DateTimeOffset now)
{
    private readonly StreamsMachine _metadata = new();
    private readonly GroupTable _groups = new();

    /// <summary>The state machine of the Raft group for brokers and topics.</summary>
    public IStateMachine Metadata => new Rewriter(_metadata, () => Restore(StreamsService.MetadataGroupId));

    /// <summary>The state machine of the Raft group for consumer groups.</summary>
    public IStateMachine Coordinator => new Rewriter(_groups, () => Restore(StreamsService.CoordinatorGroupId));

    // Only the content counts: the recovery chooses the snapshot's index.
    private SeededGroup Restore(ulong groupId)
    {
        var backup = new StreamsBackup { Records = { _metadata.Current.ToRecords() }, Groups = { GroupTable.ToCommands(_groups.Current) } };
        return RestoredStreams.Groups(backup, now).Single(group => group.GroupId == groupId);
    }

    private sealed class Rewriter(IStateMachine replayed, Func<SeededGroup> restore) : IStateMachine
    {
        public void Apply(ulong index, ReadOnlyMemory<byte> command) => replayed.Apply(index, command);

        public Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct) =>
            replayed.RestoreSnapshotAsync(index, snapshot, ct);

        public Func<Stream, CancellationToken, Task> CaptureSnapshot() => restore().Write;
    }
}
