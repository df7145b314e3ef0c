using Skep.Raft.Log;

namespace Skep.Raft;

/// <summary>Replaces the log of a stopped member's group by a snapshot, in which that member is the only voter.</summary>
internal static class GroupRewrite
{
    private const int ReadSizeBytes = 4 * 1024 * 1024;

    /// <summary>Gives a state machine the group's snapshot and all commands after it, committed or not. It writes nothing.</summary>
    public static async Task ReplayAsync(RaftLog log, ulong group, IStateMachine machine, CancellationToken ct)
    {
        (ulong applied, ulong last) = log.Engine.Read(group, static g => (g.SnapshotIndex, g.LastIndex));
        if (applied > 0)
        {
            await using SnapshotReader reader = log.OpenSnapshot(group, applied);
            await machine.RestoreSnapshotAsync(applied, reader, ct);
            await reader.CopyToAsync(Stream.Null, ct); // verifies the rest of the file
        }

        while (applied < last)
        {
            ct.ThrowIfCancellationRequested();
            IReadOnlyList<LogRecord> entries = log.Engine.ReadEntries(group, applied + 1, ReadSizeBytes);
            foreach (LogRecord command in entries.Where(static entry => entry.Type == RecordType.Command))
            {
                machine.Apply(command.Index, command.Payload);
            }

            applied = entries[^1].Index;
        }
    }

    /// <summary>Writes the snapshot. It takes effect when its file is complete, so an interruption leaves the old log or the new.</summary>
    public static async Task WriteAsync(RaftLog log, SeededGroup group, ulong term, RaftMember member, CancellationToken ct)
    {
        SnapshotWriter file = log.CreateSnapshot(group.GroupId, group.Index, term, group.Index, RaftConfiguration.Single(member).Encode());
        await using (file)
        {
            await group.Write(file, ct);
            file.Commit();
        }

        await log.AppendAsync([LogRecord.SnapshotMarker(group.GroupId, group.Index, term)], CancellationToken.None);
        await log.AppendAsync([new HardState(term, member.Id, group.Index).ToRecord(group.GroupId)], CancellationToken.None);
    }
}
