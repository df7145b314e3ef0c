using Skep.Storage.Restic;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Runs steps in any repository on this manager. A snapshot has a step's input, and a fetched one becomes its output.</summary>
internal sealed class DumpSession(TimeProvider time) : IVolumeSession
{
    public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct)
    {
        var repository = new ResticRepository(step.Repository, step.ClusterId, cacheDirectory: null, time);
        switch (step.Action)
        {
            case StepAction.BackUp:
                return await repository.BackUpAsync(input!.WriteToAsync, ct, step.DatedAt);
            case StepAction.Fetch:
                var snapshot = new BackupSnapshot { Id = step.Snapshot };
                await SessionStreams.SourceOf((target, token) => repository.ReadDumpAsync(snapshot, target, token))(output!, ct);
                return new();
            case StepAction.List:
                // Retention needs all of them.
                return new() { Snapshots = { await repository.ListAsync(ct) } };
            default:
                return await RepositorySteps.RunAsync(repository, step, ct);
        }
    }

    public void Dispose()
    {
    }
}
