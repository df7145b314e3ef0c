using Skep.Api;
using Skep.Storage;
using Skep.Storage.Restic;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Runs the steps for the records of topics on this manager. A snapshot has one stream, as a command's backup does.</summary>
internal sealed class StreamsSession(IStreamsRecords records, StreamsSelection selection, TimeProvider time) : IVolumeSession
{
    private Func<CancellationToken, Task<List<string>>>? _activate;

    public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct)
    {
        var repository = new ResticRepository(step.Repository, step.ClusterId, cacheDirectory: null, time);
        var result = new VolumeStepResult();
        async Task BackUpAsync(Stream target, CancellationToken token) =>
            result.MergeFrom(await records.BackUpAsync(selection, target, token));
        async Task StageAsync(Stream source, CancellationToken token) => _activate = await records.StageAsync(selection, source, token);
        switch (step.Action)
        {
            case StepAction.Measure:
                await records.CheckAsync(selection, ct);
                break;
            case StepAction.Send:
                await SessionStreams.SourceOf(BackUpAsync)(output!, ct);
                break;
            case StepAction.BackUp:
                result.MergeFrom(await repository.BackUpAsync(BackUpAsync, ct));
                break;
            case StepAction.Receive:
                await input!.ReadAsync(StageAsync, ct);
                break;
            case StepAction.Fetch:
                result.Snapshots.Add(await repository.FindAsync(step.Snapshot, isDump: true, ct));
                await StreamPipe.RunAsync((target, token) => repository.ReadDumpAsync(result.Snapshots[0], target, token), StageAsync, ct);
                break;
            case StepAction.Activate:
                result.Warnings.Add(await _activate!(ct));
                break;
            case StepAction.Discard:
                await records.DiscardAsync(ct);
                break;
            default:
                return await RepositorySteps.RunAsync(repository, step, ct);
        }
        return result;
    }

    public void Dispose()
    {
    }
}
