using Skep.Api;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Restores a backup. All of it is on the node and verified before a task stops or a command starts.</summary>
internal sealed class VolumeRestore(OperationAttempt attempt, RestoreVolumeRequest request)
{
    public async Task RunAsync(CancellationToken ct)
    {
        IVolumeSession session = await attempt.OpenAsync(attempt.Operation.TargetNodeId, request.Volume, ct);
        if (request.Volume == VolumeBackups.Streams)
        {
            await RestoreTopicsAsync(session, ct);
            return;
        }
        if (attempt.Operation.MakesCopy())
        {
            await session.ClaimAsync(attempt, request.Volume, ct);
        }
        await session.RunAsync(StepAction.Stage, ct);
        string snapshot = await FetchAsync(session, ct);
        if (request.Command.Length > 0)
        {
            attempt.Step = "running the command";
            var load = new VolumeStep { Action = StepAction.Activate, Command = request.Command };
            await session.RunAsync(load.InTask(attempt, request.Service), ct);
        }
        else
        {
            await attempt.PrepareTasksAsync(ct);
            await attempt.WhileStoppedAsync(maxDowntime: null, token => ActivateAsync(session, token), ct);
        }
        await attempt.CommitAsync(snapshot, ct);
    }

    private async Task RestoreTopicsAsync(IVolumeSession session, CancellationToken ct)
    {
        string snapshot = await FetchAsync(session, ct);
        attempt.Step = "activating the topics";
        await attempt.AdvanceAsync(static (_, stored) => stored.IsActivating = true, ct);
        await attempt.WarnAsync((await session.RunAsync(StepAction.Activate, ct)).Warnings, ct);
        await attempt.CommitAsync(snapshot, ct);
    }

    private async Task<string> FetchAsync(IVolumeSession session, CancellationToken ct)
    {
        attempt.Step = request.IsImport ? "copying the files" : "reading the backup";
        VolumeStep step = attempt.Read(view => VolumeSessionSteps.InRepository(view, request.Repository, request.Source));
        (step.Action, step.Command, step.Snapshot) =
            (request.File ? StepAction.Receive : StepAction.Fetch, request.Command, request.Snapshot);
        DataSource? client = request.File ? (sink, token) => attempt.Client.ReadAllAsync(sink.CountedBy(attempt), token) : null;
        return (await session.RunAsync(step, client, output: null, ct)).Snapshots.FirstOrDefault()?.Id ?? "";
    }

    private async Task ActivateAsync(IVolumeSession session, CancellationToken ct)
    {
        attempt.Step = "replacing the data";
        if (!attempt.Operation.MakesCopy())
        {
            await session.RunAsync(StepAction.CheckUnused, ct);
            string name = VolumeSessionSteps.ReplacedName(attempt, request.Volume);
            await attempt.AdvanceAsync((tx, stored) => StoredOperations.AddReplacedVolume(tx, stored.Operation, name), ct);
        }
        await session.RunAsync(new VolumeStep { Action = StepAction.Activate, ReplacedVolume = attempt.Operation.ReplacedVolume }, ct);
    }
}
