using Skep.Raft.Consensus;
using Skep.Raft.Log;

namespace Skep.Raft;

/// <summary>A member's state when it opens a group.</summary>
/// <param name="HardState">As last written.</param>
/// <param name="Snapshot">The latest snapshot, which the state machine holds now.</param>
/// <param name="SnapshotSizeBytes">How much state it has.</param>
/// <param name="IsAlone">
/// Whether this member is certainly the only voter: the log has just one configuration, and it is committed. A later one might be known
/// only to this member.
/// </param>
internal sealed record ReplicaStart(HardState HardState, SnapshotMeta? Snapshot, long SnapshotSizeBytes, bool IsAlone)
{
    public ulong SnapshotIndex => Snapshot?.Index ?? 0;

    /// <summary>
    /// Bootstraps the log if it is empty and this member is a bootstrap member; restores the latest snapshot into the state machine.
    /// </summary>
    public static async Task<ReplicaStart> RunAsync(
        ReplicaGroupOptions options, RaftMember self, RaftLog log, IStateMachine machine, CancellationToken ct)
    {
        ulong group = options.GroupId;
        (ulong last, HardState hard) = log.Engine.Read(group, static g => (g.LastIndex, g.HardState));
        // A bootstrap that was interrupted between the two records is repeated.
        if (last == 0 && hard is { Term: <= 1, Vote: 0 } && options.BootstrapMembers.Count > 0)
        {
            var initial = new RaftConfiguration(options.BootstrapMembers, [], []);
            await log.AppendAsync([new HardState(1, 0, 0).ToRecord(group), LogRecord.Configuration(group, 1, 1, initial.Encode())], ct);
        }

        (ulong snapshotIndex, ulong? configurationAt, HardState state) = log.Engine.Read(
            group, static g => (g.SnapshotIndex, g.ConfigurationIndex, g.HardState));
        (SnapshotMeta? snapshot, long sizeBytes) = snapshotIndex == 0
            ? default
            : await RestoreAsync(group, snapshotIndex, log, machine, ct);
        RaftConfiguration? configuration = configurationAt is { } at && at > (snapshot?.ConfigurationIndex ?? 0)
            ? at == 1 ? RaftConfiguration.Decode(log.Engine.ReadEntries(group, at, 0)[0].Payload.Span) : null
            : snapshot?.Configuration;
        return new ReplicaStart(
            state, snapshot, sizeBytes, configuration is { Voters: [var only], OutgoingVoters: [] } && only.Id == self.Id);
    }

    private static async Task<(SnapshotMeta? Snapshot, long SizeBytes)> RestoreAsync(
        ulong group, ulong index, RaftLog log, IStateMachine machine, CancellationToken ct)
    {
        SnapshotReader reader = await Task.Run(() => log.OpenSnapshot(group, index), ct);
        await using (reader)
        {
            var meta = new SnapshotMeta(
                reader.Index, reader.Term, reader.ConfigurationIndex, RaftConfiguration.Decode(reader.Configuration.Span));
            await machine.RestoreSnapshotAsync(index, reader, ct);
            await reader.CopyToAsync(Stream.Null, ct);

            // A crash may have happened between writing the file and its marker. Without the marker, later entries would follow those that
            // the snapshot replaced.
            await log.AppendAsync([LogRecord.SnapshotMarker(group, meta.Index, meta.Term)], ct);
            return (meta, reader.SizeBytes);
        }
    }
}
