using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Store;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Backs up a volume, topics or the cluster's state. Tasks stop only once the destination has responded.</summary>
internal sealed class VolumeBackup(OperationAttempt attempt, BackupVolumeRequest request)
{
    public async Task RunAsync(CancellationToken ct)
    {
        IVolumeSession session = await attempt.OpenAsync(attempt.Operation.NodeId, request.Volume, ct);
        await (request.File ? ToClientAsync(session, ct) : ToRepositoryAsync(session, ct));
    }

    private async Task ToClientAsync(IVolumeSession session, CancellationToken ct)
    {
        await attempt.Client.UntilAttachedAsync(ct);
        if (request.Command.Length == 0)
        {
            await session.RunAsync(StepAction.Measure, ct);
        }
        DataSink client = (data, token) => attempt.Client.WriteAsync(new() { Data = data }, token);
        await CaptureAsync(session, new() { Action = StepAction.Send }, client.CountedBy(attempt), ct);
        await attempt.Client.WriteAsync(new() { IsLast = true }, ct);
        await attempt.CommitAsync(snapshot: "", ct);
    }

    private async Task ToRepositoryAsync(IVolumeSession session, CancellationToken ct)
    {
        VolumeStep step = attempt.Read(view => VolumeSessionSteps.InRepository(view, request.Repository, request.Volume));
        bool mustExist = attempt.Read(view => BackupSchedules.HasSnapshotsIn(view, request.Volume, request.Repository));
        attempt.Step = "opening the repository";
        await session.RunAsync(new VolumeStep(step) { Action = StepAction.OpenRepository, MustExist = mustExist }, ct);

        VolumeStepResult made = await CaptureAsync(session, new(step) { Action = StepAction.BackUp }, output: null, ct);
        attempt.CountBytes((long)made.SizeBytes);

        attempt.Step = "verifying the snapshot";
        (step.Snapshot, step.SizeBytes) = (made.Snapshots.Single().Id, made.SizeBytes);
        var verify = new VolumeStep(step) { Action = StepAction.Verify, TopicsWithRecords = { made.TopicsWithRecords } };
        step.Snapshot = (await session.RunAsync(verify, ct)).Snapshots.Single().Id;

        // A repository that is never pruned fills its storage, so that is a failure, too.
        attempt.Step = "deleting old snapshots";
        await session.RunAsync(new VolumeStep(step) { Action = StepAction.Prune, Keep = request.Keep }, ct);
        await attempt.CommitAsync(step.Snapshot, ct);
    }

    // Runs the step that reads the data, while that is consistent.
    private async Task<VolumeStepResult> CaptureAsync(IVolumeSession session, VolumeStep step, DataSink? output, CancellationToken ct)
    {
        step.Command = request.Command;
        if (request.Command.Length > 0 || VolumeBackups.IsOnLeader(request.Volume))
        {
            attempt.Step = "backing up";
            VolumeStepResult made = await session.RunAsync(step.InTask(attempt, request.Service), input: null, output, ct);
            await attempt.WarnAsync(made.Warnings, ct);
            return made;
        }
        VolumeStepResult result = null!;
        await attempt.PrepareTasksAsync(ct);
        if (attempt.Read(view => view.Get<Node>(attempt.Operation.NodeId))?.Supports(Feature.ExtendedVolumeSteps) == true)
        {
            var limit = VolumeChecks.DowntimeOf(request.MaxDowntime).ToDuration();
            await session.RunAsync(new VolumeStep { Action = StepAction.ExpectStop, MaxDowntime = limit }, ct);
        }
        await attempt.WhileStoppedAsync(request.MaxDowntime, ReadAsync, ct);
        await attempt.AdvanceAsync(EndDowntime, ct);
        return result;

        void EndDowntime(WriteTransaction tx, StoredVolumeOperation stored)
        {
            IEnumerable<string> gaps = tx.List<Service>().SelectMany(service => BackupGaps.Inside(service, request.Volume))
                .Select(static kept => $"the backup {BackupGaps.Lacks(kept)}");
            stored.Operation.Warnings.Add([.. result.Warnings.Concat(gaps).Except(stored.Operation.Warnings)]);
            StoredOperations.SetStage(tx, stored, VolumeHold.Types.Stage.Locked);
        }

        async Task ReadAsync(CancellationToken token)
        {
            attempt.Step = "backing up";
            var noWriter = new VolumeStep { Action = StepAction.CheckUnused, AllowsReaders = true };
            await session.RunAsync(noWriter, token);
            result = await session.RunAsync(step, input: null, output, token);
            await session.RunAsync(noWriter, token);
        }
    }
}
