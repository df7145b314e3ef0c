using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>The leader's loop that triggers scheduled backups, and runs the stored operations in the order of their creation.</summary>
internal sealed class VolumeOperator(ClusterStore store, OpenVolumeSession open, TimeProvider time, ILogger<VolumeOperator> logger)
    : ManagerLoop(time, logger)
{
    private const int MaxRunning = 16, MaxPerNode = 2;

    // Backups of stacks, and as many restores. They wait for other operations, so they must leave room for them.
    private const int MaxOfStacks = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // A new leader first learns which nodes are there.
    private static readonly TimeSpan FirstTriggerDelay = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, (OperationRunner Runner, Task Done)> _running = new(StringComparer.Ordinal);
    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private HashSet<string> _overdue = [];
    private VolumeOperationMetrics? _metrics;

    /// <summary>Does the work of a stack's backup or restore.</summary>
    public Func<OperationAttempt, CancellationToken, Task> RunForStack { get; set; } =
        static (_, _) => throw new IOException("this manager has no stacks");

    public void Wake() => _wake.Writer.TryWrite(true);

    /// <summary>Adds or changes operations for a client.</summary>
    public async Task<T> WriteAsync<T>(Func<WriteTransaction, T> change)
    {
        T result = default!;
        await store.WriteAsync(tx => result = change(tx));
        Wake();
        return result;
    }

    /// <summary>An operation with its progress; null if there is none with that ID.</summary>
    public VolumeOperation? Get(string id) =>
        store.Read(view => StoredVolumes.Operations.Find(view, id)?.Operation ?? StoredOperations.Ended.Find(view, id)) is { } operation
            ? WithProgress(operation)
            : null;

    /// <summary>The recent operations with their progress, the oldest first.</summary>
    public IEnumerable<VolumeOperation> List() => store
        .Read(static view => StoredOperations.Ended.All(view).Select(static ended => ended.Value)
            .Concat(StoredOperations.Active(view).Select(static stored => stored.Operation)))
        .Select(WithProgress).OrderBy(static operation => operation.CreatedAt);

    /// <summary>The attempt in progress; null while the operation is queued.</summary>
    public OperationAttempt? Find(string operationId) => _running.GetValueOrDefault(operationId).Runner?.Attempt;

    /// <summary>Does what is due. Operations that it starts run until <paramref name="ct"/> is canceled.</summary>
    public async Task StepAsync(bool triggers, CancellationToken ct)
    {
        await CollectAsync();
        if (triggers)
        {
            await TriggerAsync(ct);
        }
        StartQueued(ct);
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        using VolumeOperationMetrics metrics = _metrics = new(store, Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using ITimer timer = Time.CreateTimer(_ => Wake(), null, Interval, Interval);
        long began = Time.GetTimestamp();
        try
        {
            do
            {
                await StepAsync(triggers: Time.GetElapsedTime(began) >= FirstTriggerDelay, ending.Token);
            }
            while (await _wake.Reader.ReadAsync(ct));
        }
        finally
        {
            // The next run continues from the store.
            await ending.CancelAsync();
            foreach ((OperationRunner runner, Task done) in _running.Values)
            {
                await done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                runner.Dispose();
            }
            _running.Clear();
        }
    }

    private async Task CollectAsync()
    {
        foreach ((string id, (OperationRunner runner, Task done)) in _running.Where(static run => run.Value.Done.IsCompleted))
        {
            _running.TryRemove(id, out _);
            runner.Dispose();
            await done;
            if (runner.Attempt.Operation is { EndedAt: not null } ended)
            {
                Report(ended);
            }
        }
    }

    private async Task TriggerAsync(CancellationToken ct)
    {
        DateTimeOffset now = Time.GetUtcNow();
        if (store.Read(view => BackupSchedules.CorrectedForClock(view, now)).Count > 0)
        {
            await store.UpdateAsync(
                tx => BackupSchedules.CorrectedForClock(tx, now).Take(ClusterStore.MaxChanges).ToList()
                    .ForEach(stored => BackupSchedules.Put(tx, stored)),
                ct);
        }
        HashSet<string> overdue =
            [.. store.Read(BackupSchedules.All).Where(s => s.OverdueAt.ToDateTimeOffset() <= now).Select(static s => s.Volume)];
        foreach (string volume in overdue.Except(_overdue))
        {
            VolumeOperationLog.Overdue(Logger, VolumeBackups.Subject(volume));
        }
        _overdue = overdue;
        foreach (string volume in store.Read(view => BackupSchedules.Due(view, now)))
        {
            VolumeOperation? refused = null;
            await store.UpdateAsync(tx => refused = BackupSchedules.Trigger(tx, volume, now), ct);
            if (refused is not null)
            {
                Report(refused);
            }
        }
    }

    private void StartQueued(CancellationToken ct)
    {
        foreach (StoredVolumeOperation stored in store.Read(StoredOperations.Active))
        {
            if (_running.TryGetValue(stored.Operation.Id, out (OperationRunner Runner, Task Done) run))
            {
                if (stored.IsCanceled)
                {
                    run.Runner.Cancel();
                }
            }
            else if (stored is { Attempt: > 0 } or { IsCanceled: true } || HasCapacityFor(stored.Operation))
            {
                // An earlier attempt may have left tasks stopped, so it never waits.
                var runner = new OperationRunner(new(store, open, Time, stored), RunForStack, Time, Logger);
                Task done = runner.RunAsync(ct);
                _running[stored.Operation.Id] = (runner, done);
                _ = done.ContinueWith(_ => Wake(), TaskScheduler.Default);
            }
        }
    }

    private VolumeOperation WithProgress(VolumeOperation operation) => operation.EndedAt is null && Find(operation.Id) is { } attempt
        ? new(operation) { Step = attempt.Step, TransferredBytes = attempt.TransferredBytes }
        : operation;

    private bool HasCapacityFor(VolumeOperation operation) => _running.Count < MaxRunning
        && (!operation.IsOfStack() || MayStartForStack(operation))
        && NodesOf(operation).All(node => _running.Count(run => NodesOf(run.Value.Runner.Attempt.Operation).Contains(node)) < MaxPerNode);

    // A backup would only wait for a deployment, and keep others from starting.
    private bool MayStartForStack(VolumeOperation operation)
    {
        string key = SharedKinds.KeyOfStack(VolumeBackups.StackOf(operation.Volumes[0])!);
        bool awaitsDeployment = operation.Kind == VolumeOperation.Types.Kind.Backup
            && store.Read(view => SharedKinds.Deployments.Find(view, key))?.State == Deployment.Types.State.Running;
        return !awaitsDeployment && _running.Values.Select(static run => run.Runner.Attempt.Operation)
            .Count(other => other.IsOfStack() && other.Kind == operation.Kind) < MaxOfStacks;
    }

    private static IEnumerable<string> NodesOf(VolumeOperation operation) =>
        new[] { operation.NodeId, operation.TargetNodeId }.Where(static id => id.Length > 0);

    private void Report(VolumeOperation ended)
    {
        _metrics?.Count(ended);
        if (ended.Error.Length > 0)
        {
            VolumeOperationLog.Failed(Logger, ended.Description, ended.Error);
        }
        else
        {
            VolumeOperationLog.Succeeded(Logger, ended.Description);
        }
        foreach (string warning in ended.Warnings)
        {
            VolumeOperationLog.Warning(Logger, ended.Description, warning);
        }
    }
}
