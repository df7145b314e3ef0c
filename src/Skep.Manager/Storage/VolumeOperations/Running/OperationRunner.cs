using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Connections;
using Skep.Store;
using Skep.V1;
using Stage = Skep.V1.VolumeHold.Types.Stage;

namespace Skep.Manager.VolumeOperations;

/// <summary>
/// Takes an operation from any stored state to its end, or to its next attempt. The outcome is committed before anything is cleaned up, so
/// a later leader never decides otherwise.
/// </summary>
/// <param name="runForStack">Does the work of a stack's backup or restore.</param>
internal sealed class OperationRunner(
    OperationAttempt attempt, Func<OperationAttempt, CancellationToken, Task> runForStack, TimeProvider time, ILogger logger) : IDisposable
{
    private const int MaxAttempts = 3, MaxErrorChars = 1_200;

    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(7);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan RemoveTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DiscardTimeout = TimeSpan.FromMinutes(15);

    private readonly CancellationTokenSource _canceled = new(MaxDuration, time);

    public OperationAttempt Attempt => attempt;

    /// <summary>Interrupts the work after the cancellation was stored.</summary>
    public void Cancel() => _canceled.Cancel();

    /// <param name="ct">Ends with the leadership.</param>
    /// <exception cref="StoreException">The outcome of a write is unknown. The next attempt reads it.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        await attempt.WriteAsync(Begin, ct);
        if (IsUndecided(attempt.Stored))
        {
            VolumeOperationLog.Started(logger, attempt.Operation.Description, attempt.Stored.Attempt);
            await WorkAsync(ct);
        }
        attempt.Dispose();
        if (IsUndecided(attempt.Stored))
        {
            return;
        }
        Dictionary<string, bool> remains = [];
        List<string> warnings = attempt.Stored.IsCommitted ? await UntilRunningAsync(ct) : await DiscardAsync(remains, ct);
        await attempt.WriteAsync(
            (tx, stored) =>
            {
                stored.Operation.Warnings.Add(warnings);
                StoredOperations.End(tx, stored, remains, time.GetUtcNow());
            },
            ct);
    }

    public void Dispose()
    {
        attempt.Dispose();
        _canceled.Dispose();
    }

    private static bool IsUndecided(StoredVolumeOperation stored) => stored is { IsCommitted: false, Operation.Error: "" };

    // A file's client is gone, and a restore may have had effects.
    private static bool MayRepeat(StoredVolumeOperation stored) =>
        stored is { Attempt: < MaxAttempts, Restore: null, Backup: null or { File: false } };

    // An earlier attempt's tasks start again at once.
    private static void Begin(WriteTransaction tx, StoredVolumeOperation stored)
    {
        if (IsUndecided(stored) && stored.Attempt > 0 && !MayRepeat(stored))
        {
            stored.Operation.Error = "it was interrupted by a restart or change of the leader";
        }
        stored.Attempt++;
        stored.Operation.State = VolumeOperation.Types.State.Running;
        StoredOperations.SetStage(tx, stored, Stage.Locked);
    }

    // The text may come from a node or a task.
    private static string ReasonOf(Exception e) => string.Concat(
        (e is RpcException refusal ? refusal.Status.Detail : e.Message).Take(MaxErrorChars).Select(static c => char.IsControl(c) ? ' ' : c))
        .TrimEnd(' ', ':');

    private async Task WorkAsync(CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, _canceled.Token);
        try
        {
            await (attempt.Stored switch
            {
                { Operation: var operation } when operation.IsOfStack() => runForStack(attempt, either.Token),
                { Move: not null } => new VolumeMove(attempt).RunAsync(either.Token),
                { Backup: { } backup } => new VolumeBackup(attempt, backup).RunAsync(either.Token),
                { Restore: { } restore } => new VolumeRestore(attempt, restore).RunAsync(either.Token),
                _ => throw new IOException("the leader's version does not support it; upgrade all managers"),
            });
        }
        catch (IOException e) when (e is NodeLostException or OperationOutdatedException
            && !attempt.Stored.IsCommitted && MayRepeat(attempt.Stored))
        {
            VolumeOperationLog.Interrupted(logger, attempt.Operation.Description, e.Message);
        }
        catch (Exception e) when (e is not StoreException && !ct.IsCancellationRequested)
        {
            // The nodes must stop working on the volume before its tasks start.
            attempt.Dispose();
            string reason = _canceled.IsCancellationRequested ? $"it took more than {MaxDuration.Days} days" : ReasonOf(e);
            await attempt.WriteAsync(
                (tx, stored) =>
                {
                    stored.Operation.Error = IsUndecided(stored) ? reason : stored.Operation.Error;
                    StoredOperations.SetStage(tx, stored, Stage.Locked);
                },
                ct);
        }
    }

    private async Task<List<string>> UntilRunningAsync(CancellationToken ct) =>
        attempt.HasStopped && await attempt.WaitAsync(static tasks => tasks.WhyNotRunning(), StartTimeout, ct) is { } reason
            ? [$"still {reason} after {GoDuration.Format(StartTimeout)}; see swarmctl service why"]
            : [];

    private async Task<List<string>> DiscardTopicsAsync(CancellationToken ct)
    {
        List<string> warnings = attempt.Stored.IsActivating ? ["the restore may have taken effect; see swarmctl streams ls"] : [];
        attempt.Step = "deleting the incomplete topics";
        try
        {
            IVolumeSession session = await attempt.OpenAsync(nodeId: "", VolumeBackups.Streams, ct);
            await session.RunAsync(VolumeStep.Types.Action.Discard, ct);
        }
        catch (IOException e)
        {
            warnings.Add($"incomplete topics may take up disk space ({ReasonOf(e)}); the next restore deletes them");
        }
        return warnings;
    }

    private async Task<List<string>> DiscardAsync(Dictionary<string, bool> remains, CancellationToken ct)
    {
        VolumeOperation operation = attempt.Operation;
        List<string> warnings = operation.ReplacedVolume.Length == 0 ? []
            : [$"the restore may have taken effect; if so, the earlier data is in volume {operation.ReplacedVolume}"];
        if (attempt.Stored.Restore is { Command.Length: > 0 })
        {
            warnings.Add("if the command had started, it may have changed the data, or may still be running");
        }
        string? stack = VolumeBackups.StackOf(attempt.Stored.Restore?.Volume ?? "");
        if (stack is not null && attempt.Read(view => IncompleteRestores.Find(view, stack)) is { } incomplete)
        {
            string advice = attempt.Read(view => IncompleteRestores.AdviceFor(view, incomplete));
            warnings.Add($"a part of the data may have been restored, so the stack does not start. {advice}");
        }
        else if (attempt.Stored.HasStoppedStack)
        {
            warnings.Add($"the stack may be stopped, but its data is unchanged: repeat the restore, or run swarmctl stack start {stack}");
        }
        if (attempt.Stored.Restore?.Volume == VolumeBackups.Streams)
        {
            return await DiscardTopicsAsync(ct);
        }
        if (operation.TargetNodeId.Length == 0)
        {
            return warnings;
        }

        // After the timeout, the node refuses or leaves an empty volume.
        _ = await attempt.WaitAsync(static tasks => tasks.WhyTargetIsBusy(), RemoveTimeout, ct);
        attempt.Step = "deleting the incomplete copy";
        using var timeout = new CancellationTokenSource(DiscardTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            foreach (string volume in operation.Volumes)
            {
                IVolumeSession target = await attempt.OpenAsync(operation.TargetNodeId, volume, either.Token);
                remains[volume] = (await target.RunAsync(VolumeStep.Types.Action.Discard, either.Token)).VolumeRemains;
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            string node = attempt.Read(view => VolumeChecks.NameOf(view, operation.TargetNodeId));
            warnings.Add($"an incomplete copy may remain on {node} ({ReasonOf(e)})" + (operation.MakesCopy()
                ? $"; to delete it: swarmctl volume rm {string.Join(' ', operation.Volumes.Except(remains.Keys))} --node {node}"
                : "; the next restore deletes it"));
        }
        return warnings;
    }
}
