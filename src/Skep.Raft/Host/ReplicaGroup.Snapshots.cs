using Skep.Raft.Consensus;
using Skep.Raft.Log;

namespace Skep.Raft;

// Snapshots of the state machine: taken when due or requested, and installed from the leader.
public sealed partial class ReplicaGroup
{
    private static readonly TimeSpan SnapshotPause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Takes a snapshot of all that this member has applied, however little came since the last one. No later start reads those entries
    /// from the log.
    /// </summary>
    /// <returns>Whether it was written; the log says why not.</returns>
    /// <exception cref="ObjectDisposedException">The group is closed.</exception>
    public async Task<bool> TakeSnapshotAsync(CancellationToken ct = default)
    {
        var done = new TaskCompletionSource<Task<bool>>(TaskCreationOptions.RunContinuationsAsynchronously);
        await RequestAsync(new ReplicaInput.SnapshotRequest(done), ct);
        Task<bool> taking = await done.Task.WaitAsync(ct);
        return await taking.WaitAsync(ct);
    }

    /// <summary>
    /// Takes snapshots until nothing of the group is left on disk under an older data key. Entries that are not committed are waited for,
    /// since no snapshot can replace them.
    /// </summary>
    internal async Task LeaveOlderKeysAsync(CancellationToken ct)
    {
        // A snapshot that was started under an older key has its final name after this, and is checked below.
        await _snapshotGate.WaitAsync(ct);
        _snapshotGate.Release();
        while (await _log.BetweenWritesAsync(log => log.NeededUnderOlderKey(_options.GroupId), ct) is { } needed)
        {
            ulong last = Status.LastIndex;
            await WaitForAsync(s => s.AppliedIndex >= needed || s.LastIndex < last, ct);
            if (!await TakeSnapshotAsync(ct))
            {
                await Task.Delay(SnapshotPause, _time, ct);
            }
        }
    }

    private Task<bool> TakeSnapshot() => _applier.Applied > 0 && _core.DescribeSnapshot(_applier.Applied) is { } meta
        ? _snapshots.TakeAsync(meta.Index, meta.Term, meta.ConfigurationIndex, meta.Configuration.Encode())
        : Task.FromResult(false);

    private void TakeSnapshotIfDue()
    {
        if (_snapshots.IsDue(_applier.Applied) && _core.DescribeSnapshot(_applier.Applied) is { } meta)
        {
            _snapshots.Consider(meta.Index, meta.Term, meta.ConfigurationIndex, meta.Configuration.Encode());
        }
    }

    // The leader's snapshot is on disk (PeerSnapshots): the state machine restores it.
    private async Task InstallSnapshotAsync(SnapshotMeta snapshot, LogWrite write)
    {
        // On a thread of the pool, since it takes long.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        // Opened before the log names it: the log cannot be opened again if it names a snapshot whose file is missing.
        SnapshotReader reader = _log.OpenSnapshot(_options.GroupId, snapshot.Index);
        long sizeBytes;
        await using (reader)
        {
            _writer.Add(write);
            await _machine.RestoreSnapshotAsync(snapshot.Index, reader, _stop.Token);
            await reader.CopyToAsync(Stream.Null, _stop.Token);
            sizeBytes = reader.SizeBytes;
        }

        _applier.Restored(snapshot.Index);
        _snapshots.Installed(snapshot.Index, sizeBytes);
    }
}
