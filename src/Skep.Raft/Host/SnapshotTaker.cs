using Microsoft.Extensions.Logging;
using Skep.Raft.Log;

namespace Skep.Raft;

/// <summary>Decides when a snapshot is due and writes it concurrently with commands, one at a time.</summary>
/// <param name="start">The snapshot that the group began with.</param>
/// <param name="readAgainUpTo">The index up to which entries are replayed at startup.</param>
/// <param name="gate">Held while a snapshot's file is written, since a group has one at a time.</param>
/// <param name="taken">Gets the index of each snapshot that is recorded in the log.</param>
internal sealed class SnapshotTaker(
    ReplicaGroupOptions options,
    RaftLog log,
    IStateMachine machine,
    ReplicaStart start,
    ulong readAgainUpTo,
    SemaphoreSlim gate,
    Action<ulong> taken,
    ILogger logger)
    : IAsyncDisposable
{
    // The first snapshot after a start is due this many times sooner, once the replay has finished, so that a quick next start need not
    // replay it again.
    private const int SoonerAfterStart = 8;

    private readonly CancellationTokenSource _stop = new();
    private Task _writing = Task.CompletedTask;
    private ulong _lastIndex = start.SnapshotIndex;
    private ulong _begunAt = start.SnapshotIndex;
    private long _begunAtBytes = BytesUpTo(start.SnapshotIndex, options, log);
    private long _lastSizeBytes = start.SnapshotSizeBytes;
    private bool _failed;

    /// <summary>Whether <see cref="Consider"/> would begin one.</summary>
    public bool IsDue(ulong index)
    {
        if (!_writing.IsCompleted || index <= Volatile.Read(ref _lastIndex))
        {
            return false;
        }

        // Counted over all groups: even a few entries of this group without a snapshot keep log files from being deleted.
        long writtenBytes = log.Engine.WrittenBytes - _begunAtBytes;
        long sizeBytes = Math.Max(options.SnapshotEverySizeBytes, Volatile.Read(ref _lastSizeBytes) / 2);

        // A failed attempt is repeated after a tenth of the interval, so that a full disk is not hammered.
        return Volatile.Read(ref _failed)
            ? index >= _begunAt + Math.Max(1, options.SnapshotEveryEntries / 10) || writtenBytes >= sizeBytes / 10
            : index >= Volatile.Read(ref _lastIndex) + options.SnapshotEveryEntries || writtenBytes >= sizeBytes
                || (_begunAt < readAgainUpTo && index >= readAgainUpTo && writtenBytes >= sizeBytes / SoonerAfterStart);
    }

    /// <summary>A snapshot came from the leader.</summary>
    public void Installed(ulong index, long sizeBytes)
    {
        Volatile.Write(ref _lastSizeBytes, sizeBytes);
        Volatile.Write(ref _lastIndex, index);
        Volatile.Write(ref _failed, false);
        Begin(index);
    }

    /// <summary>To be called from the group's loop after applying.</summary>
    public void Consider(ulong index, ulong term, ulong configurationIndex, byte[] configuration)
    {
        if (!IsDue(index))
        {
            return;
        }

        Begin(index);
        Func<Stream, CancellationToken, Task> write = machine.CaptureSnapshot();
        _writing = Task.Run(() => WriteAsync(write, index, term, configurationIndex, configuration, waits: false));
    }

    /// <summary>Takes a snapshot unconditionally, after any that is in progress. Call it from the group's loop.</summary>
    /// <returns>Whether it was written.</returns>
    public Task<bool> TakeAsync(ulong index, ulong term, ulong configurationIndex, byte[] configuration)
    {
        Begin(index);
        Func<Stream, CancellationToken, Task> write = machine.CaptureSnapshot();
        Task before = _writing;
        Task<bool> taking = Task.Run(async () =>
        {
            await before;
            return await WriteAsync(write, index, term, configurationIndex, configuration, waits: true);
        });
        _writing = taking;
        return taking;
    }

    /// <summary>Cancels a snapshot that is in progress, and waits for it.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing;
        _stop.Dispose();
    }

    // At a start the log may have much more than what was applied so far.
    private void Begin(ulong index) => (_begunAt, _begunAtBytes) = (index, BytesUpTo(index, options, log));

    private static long BytesUpTo(ulong index, ReplicaGroupOptions options, RaftLog log) =>
        log.Engine.WrittenBytes - log.Engine.BytesFrom(options.GroupId, index + 1);

    private async Task<bool> WriteAsync(
        Func<Stream, CancellationToken, Task> write, ulong index, ulong term, ulong configurationIndex, byte[] configuration, bool waits)
    {
        bool held = false;
        Volatile.Write(ref _failed, true);
        try
        {
            held = await gate.WaitAsync(waits ? Timeout.Infinite : 0, _stop.Token);
            if (!held)
            {
                return false;
            }

            SnapshotWriter file = log.CreateSnapshot(options.GroupId, index, term, configurationIndex, configuration);
            await using (file)
            {
                await write(file, _stop.Token);
                file.Commit();
                Volatile.Write(ref _lastSizeBytes, file.SizeBytes);
            }

            await log.AppendAsync([LogRecord.SnapshotMarker(options.GroupId, index, term)], CancellationToken.None);
            Volatile.Write(ref _lastIndex, index);
            Volatile.Write(ref _failed, false);
            GroupMessages.SnapshotTaken(logger, options.GroupId, index, log.Engine.SegmentCount);
            taken(index);
            return true;
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
        }
        catch (Exception e)
        {
            GroupMessages.SnapshotFailed(logger, options.GroupId, index, e);
        }
        finally
        {
            if (held)
            {
                gate.Release();
            }
        }

        return false;
    }
}
