using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Storage.Restic;

/// <summary>The steps that need only a repository. Agents run them for volumes, and the leader for the cluster's state.</summary>
public static class RepositorySteps
{
    private const int MaxListedSnapshots = 1_000;

    public static async Task<VolumeStepResult> RunAsync(ResticRepository repository, VolumeStep step, CancellationToken ct)
    {
        switch (step.Action)
        {
            case StepAction.OpenRepository:
                await repository.OpenAsync(ct, step.MustExist);
                return new();
            case StepAction.Verify:
                BackupSnapshot verified =
                    await repository.VerifyAsync(step.Snapshot, ct, step.SizeBytes, step.BackupId, step.TopicsWithRecords);
                return new() { Snapshots = { verified } };
            case StepAction.Prune:
                await repository.PruneAsync(step.Snapshot, step.Keep, ct, step.Expired);
                return new();
            case StepAction.Check:
                await repository.CheckAsync(step.Snapshot, ct);
                return new();
            case StepAction.List:
                return new() { Snapshots = { (await repository.ListAsync(ct)).TakeLast(MaxListedSnapshots) } };
            default:
                throw new IOException("this node's version does not support the operation; upgrade the node");
        }
    }
}
