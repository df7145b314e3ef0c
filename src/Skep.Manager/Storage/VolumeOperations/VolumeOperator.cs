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

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // A new leader first learns which nodes are there.
    private static readonly TimeSpan FirstTriggerDelay = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, (OperationRunner Runner, Task Done)> _running = new(StringComparer.Ordinal);
    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private HashSet<string> _overdue = [];
    private VolumeOperationMetrics? _metrics;

    public void Wake() => _wake.Writer.TryWrite(true);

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
                var runner = new OperationRunner(new(store, open, Time, stored), Time, Logger);
                Task done = runner.RunAsync(ct);
                _running[stored.Operation.Id] = (runner, done);
                _ = done.ContinueWith(_ => Wake(), TaskScheduler.Default);
            }
        }
    }

    private bool HasCapacityFor(VolumeOperation operation) => _running.Count < MaxRunning
        && NodesOf(operation).All(node => _running.Count(run => NodesOf(run.Value.Runner.Attempt.Operation).Contains(node)) < MaxPerNode);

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
