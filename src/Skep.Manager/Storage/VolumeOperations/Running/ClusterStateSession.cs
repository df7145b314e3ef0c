using Skep.Api.Backups;
using Skep.Storage.Restic;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Runs the steps for the cluster's state on this manager. A snapshot has the file that <c>cluster backup</c> writes.</summary>
internal sealed class ClusterStateSession(Func<BackupSecret, Stream, CancellationToken, Task> writeBackup, TimeProvider time)
    : IVolumeSession
{
    public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct)
    {
        var repository = new ResticRepository(step.Repository, step.ClusterId, cacheDirectory: null, time);
        if (step.Action != StepAction.BackUp)
        {
            return await RepositorySteps.RunAsync(repository, step, ct);
        }
        var secret = BackupSecret.Passphrase(step.Repository.Passphrase);
        return await repository.BackUpAsync((file, token) => writeBackup(secret, file, token), ct);
    }

    public void Dispose()
    {
    }
}
