using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;
using Stage = Skep.V1.VolumeHold.Types.Stage;

namespace Skep.Manager.VolumeOperations;

/// <summary>
/// One attempt at an operation: its sessions, its hold on tasks, and its writes. Each write checks that no later attempt has begun, so one
/// that succeeds proves that the hold has lasted.
/// </summary>
internal sealed class OperationAttempt(ClusterStore store, OpenVolumeSession open, TimeProvider time, StoredVolumeOperation stored)
    : IDisposable
{
    private static readonly TimeSpan JobTimeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan PrepareTimeout = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(1);

    private readonly List<IVolumeSession> _sessions = [];
    private long _transferred;

    /// <summary>As of this attempt's last write.</summary>
    public StoredVolumeOperation Stored { get; private set; } = stored;

    public VolumeOperation Operation => Stored.Operation;

    public ClientTransfer Client { get; } = new(time);

    public string Step { get; set; } = "starting";

    public ulong TransferredBytes => (ulong)Interlocked.Read(ref _transferred);

    /// <summary>Whether this attempt has stopped the tasks at some time.</summary>
    public bool HasStopped { get; private set; }

    public void CountBytes(long bytes) => Interlocked.Add(ref _transferred, bytes);

    public T Read<T>(Func<IStoreView, T> read) => store.Read(read);

    public async Task<IVolumeSession> OpenAsync(string nodeId, string volume, CancellationToken ct)
    {
        StoredVolumeCopy? copy = store.Read(view => StoredVolumes.Find(view, volume))?.CopyOn(nodeId);
        VolumeIdentity? expected = copy is { IsPending: false } ? copy.Identity : null;
        StreamsSelection? topics = Stored.Backup?.Streams ?? Stored.Restore?.Streams;
        _sessions.Add(await open(nodeId, new() { Volume = volume, OperationId = Operation.Id, Identity = expected, Streams = topics }, ct));
        return _sessions[^1];
    }

    /// <param name="name">Identifies the session on its node.</param>
    public async Task<IVolumeSession> OpenDirectoryAsync(string nodeId, string name, string path, CancellationToken ct)
    {
        _sessions.Add(await open(nodeId, new() { Volume = name, OperationId = Operation.Id, Directory = path }, ct));
        return _sessions[^1];
    }

    /// <summary>Changes the operation.</summary>
    /// <exception cref="OperationCanceledException">A later attempt has begun.</exception>
    public async Task WriteAsync(Action<WriteTransaction, StoredVolumeOperation> change, CancellationToken ct)
    {
        StoredVolumeOperation changed = null!;
        await store.UpdateAsync(
            tx =>
            {
                changed = StoredVolumes.Operations.Find(tx, Operation.Id) is { } found && found.Attempt == Stored.Attempt ? found
                    : throw new OperationCanceledException("another leader has taken over");
                changed.Operation.TransferredBytes = TransferredBytes;
                change(tx, changed);
                if (changed.Operation.EndedAt is null)
                {
                    StoredOperations.Put(tx, changed);
                }
            },
            ct);
        Stored = changed;
    }

    /// <summary>Changes the operation, unless it was canceled.</summary>
    public Task AdvanceAsync(Action<WriteTransaction, StoredVolumeOperation> change, CancellationToken ct) =>
        WriteAsync((tx, current) => change(tx, current.IsCanceled ? throw new IOException(current.Operation.Error) : current), ct);

    public Task SetStageAsync(Stage stage, CancellationToken ct) =>
        AdvanceAsync((tx, current) => StoredOperations.SetStage(tx, current, stage), ct);

    public Task WarnAsync(IList<string> warnings, CancellationToken ct) => warnings.Count == 0
        ? Task.CompletedTask
        : WriteAsync((_, current) => current.Operation.Warnings.Add([.. warnings.Except(current.Operation.Warnings)]), ct);

    public TimeProvider Time => time;

    public Task CommitAsync(string snapshot, CancellationToken ct) => AdvanceAsync(
        (tx, current) =>
        {
            current.Operation.Snapshot = snapshot;
            StoredOperations.Commit(tx, current, time.GetUtcNow().ToTimestamp());
        },
        ct);

    /// <summary>Waits until each task has a successor that is ready to start.</summary>
    public async Task PrepareTasksAsync(CancellationToken ct)
    {
        await RequireAsync(static tasks => tasks.WhyJobsRun(), JobTimeout, ct);
        await SetStageAsync(Stage.Preparing, ct);
        await RequireAsync(static tasks => tasks.WhyNotPrepared(), PrepareTimeout, ct);
    }

    /// <summary>Stops the prepared tasks, and does some work. They start with the next change of the stage.</summary>
    public async Task WhileStoppedAsync(Duration? maxDowntime, Func<CancellationToken, Task> work, CancellationToken ct)
    {
        TimeSpan limit = VolumeChecks.DowntimeOf(maxDowntime);
        using var downtime = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, downtime.Token);
        await RequireAsync(static tasks => tasks.WhyNotPrepared(), PrepareTimeout, ct);
        await SetStageAsync(Stage.Stopped, ct);
        HasStopped = true;
        try
        {
            await RequireAsync(static tasks => tasks.WhyNotStopped(), TimeSpan.MaxValue, either.Token);
            await work(either.Token);
        }
        catch (OperationCanceledException e) when (downtime.IsCancellationRequested)
        {
            throw new IOException($"it exceeded the maximum downtime of {GoDuration.Format(limit)} while {Step}; see --max-downtime", e);
        }
    }

    /// <summary>Waits for the tasks.</summary>
    /// <returns>What it was waiting for at the timeout, or null.</returns>
    /// <exception cref="RpcException">Waiting cannot help.</exception>
    public Task<string?> WaitAsync(Func<VolumeTasks, string?> why, TimeSpan timeout, CancellationToken ct) =>
        PollAsync(OfTasks(why), timeout, ct);

    /// <summary>Waits until a function of the store returns null, and shows its result as the step meanwhile.</summary>
    /// <exception cref="IOException">It has timed out.</exception>
    public async Task UntilAsync(Func<IStoreView, string?> why, TimeSpan timeout, CancellationToken ct)
    {
        if (await PollAsync(why, timeout, ct) is { } reason)
        {
            throw new IOException($"timed out after {GoDuration.Format(timeout)} while {reason}");
        }
    }

    /// <summary>Closes the sessions and the client's call. Sessions can be opened again.</summary>
    public void Dispose()
    {
        _sessions.ForEach(static session => session.Dispose());
        _sessions.Clear();
        Client.Close();
    }

    private async Task<string?> PollAsync(Func<IStoreView, string?> why, TimeSpan timeout, CancellationToken ct)
    {
        long began = time.GetTimestamp();
        while (store.Read(why) is { } reason)
        {
            Step = reason;
            TimeSpan waited = time.GetElapsedTime(began);
            if (waited >= timeout)
            {
                return reason;
            }
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 20, MinPollInterval.Ticks, MaxPollInterval.Ticks)), time, ct);
        }
        return null;
    }

    private Task RequireAsync(Func<VolumeTasks, string?> why, TimeSpan timeout, CancellationToken ct) =>
        UntilAsync(OfTasks(why), timeout, ct);

    private Func<IStoreView, string?> OfTasks(Func<VolumeTasks, string?> why) =>
        view => VolumeTasks.OnEachNode(view, Operation).Select(why).OfType<string>().FirstOrDefault();
}
