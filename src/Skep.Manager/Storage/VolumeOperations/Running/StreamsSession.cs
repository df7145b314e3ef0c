using System.IO.Pipelines;
using Google.Protobuf;
using Skep.Api;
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
            result.Warnings.Add(await records.BackUpAsync(selection, target, token));
        async Task StageAsync(Stream source, CancellationToken token) => _activate = await records.StageAsync(selection, source, token);
        switch (step.Action)
        {
            case StepAction.Measure:
                break;
            case StepAction.Send:
                await PipeAsync(BackUpAsync, (source, token) => SendAsync(source, output!, token), ct);
                break;
            case StepAction.BackUp:
                result.MergeFrom(await repository.BackUpAsync(BackUpAsync, ct));
                break;
            case StepAction.Receive:
                await PipeAsync((target, token) => input!((data, t) => target.WriteAsync(data.Memory, t), token), StageAsync, ct);
                break;
            case StepAction.Fetch:
                result.Snapshots.Add(await repository.FindAsync(step.Snapshot, isDump: true, ct));
                await PipeAsync((target, token) => repository.ReadDumpAsync(result.Snapshots[0], target, token), StageAsync, ct);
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

    private static async Task SendAsync(Stream source, DataSink sink, CancellationToken ct)
    {
        byte[] buffer = new byte[VolumeBackups.ChunkBytes];
        for (int read = await source.ReadAsync(buffer, ct); read > 0; read = await source.ReadAsync(buffer, ct))
        {
            await sink(ByteString.CopyFrom(buffer, 0, read), ct);
        }
    }

    // Succeeds only if both sides do. A file proves authentic only at its end, which may be after the reader is done.
    private static async Task PipeAsync(
        Func<Stream, CancellationToken, Task> write, Func<Stream, CancellationToken, Task> read, CancellationToken ct)
    {
        var pipe = new Pipe();
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task writing = WriteAsync();
        try
        {
            await read(pipe.Reader.AsStream(), ct);
        }
        catch
        {
            await failed.CancelAsync();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        await pipe.Reader.CompleteAsync();
        await writing;

        async Task WriteAsync()
        {
            try
            {
                await write(pipe.Writer.AsStream(), failed.Token);
                await pipe.Writer.CompleteAsync();
            }
            catch (Exception e)
            {
                await pipe.Writer.CompleteAsync(e);
                throw;
            }
        }
    }
}
