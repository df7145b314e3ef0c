using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors;
using Skep.Agent.Tasks;
using Skep.Agent.Volumes;
using Skep.Linux;
using Skep.Storage;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Serves the leader's sessions for volumes. A volume has one at a time: a new one ends that of an earlier leader.</summary>
/// <param name="volumes">Null if the node has no engine.</param>
internal sealed partial class VolumeSessions(
    IVolumeDirectories? volumes, Worker worker, string cacheDirectory, TimeProvider time, ILogger logger)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Session> _latest = new(StringComparer.Ordinal);

    public async Task<ConnectionEnd> CarryAsync(VolumeSessionRequest request, ClientFrames leader, IClientStreamWriter<TaskFrame> responses)
    {
        var session = new Session(
            request.OperationId,
            CancellationTokenSource.CreateLinkedTokenSource(leader.Gone),
            new(TaskCreationOptions.RunContinuationsAsynchronously));
        Task previous = request.OperationId.Length > 0 ? Supersede(request.Volume, session) : Task.CompletedTask;
        var steps = new VolumeSteps(request, volumes, worker.Volumes?.Binds, new(worker), cacheDirectory, time);
        BackupDowntime? downtime = null;
        try
        {
            await new VolumeConnection(leader, responses, time).ServeAsync(RunAsync, session.Ending.Token);
            return new();
        }
        catch (Exception e)
        {
            // The leader ends a session by closing its connection.
            if (e is not OperationCanceledException)
            {
                LogFailed(logger, request.Volume, e.Message);
            }
            return new() { Error = e.Message };
        }
        finally
        {
            downtime?.End();
            downtime?.Dispose();

            // Not awaited: deleting a large tree takes long, and tasks may be stopped until the leader has the response.
            _ = CleanUpAsync(request.Volume, session, steps, previous);
        }

        async Task<VolumeStepResult> RunAsync(VolumeStep step, Stream input, Stream output, CancellationToken ct)
        {
            await previous.WaitAsync(ct);
            if (step.Action != VolumeStep.Types.Action.ExpectStop)
            {
                return await steps.RunAsync(step, input, output, ct);
            }
            if (BackupDowntime.HasRunningTask(worker, request))
            {
                await steps.CheckSpaceForRestartAsync(ct);
            }
            downtime ??= new(
                worker, request, step.MaxDowntime.ToTimeSpan(), volume => HasOtherOperation(volume, request.OperationId), time);
            return new();
        }
    }

    // The backup of a stack has a session for each of a task's volumes.
    private bool HasOtherOperation(string volume, string operationId)
    {
        lock (_gate)
        {
            return _latest.GetValueOrDefault(volume) is { } latest && latest.OperationId != operationId;
        }
    }

    // Completes when the earlier sessions have stopped using the volume.
    private Task Supersede(string volume, Session session)
    {
        lock (_gate)
        {
            _latest.Remove(volume, out Session? previous);
            _latest[volume] = session;
            return previous is null ? Task.CompletedTask : Task.WhenAll(previous.Ending.CancelAsync(), previous.Ended.Task);
        }
    }

    private async Task CleanUpAsync(string volume, Session session, VolumeSteps steps, Task previous)
    {
        try
        {
            await previous;
            await BlockingWork.RunAsync(steps.DeleteStaging);
        }
        catch (Exception e)
        {
            LogFailed(logger, volume, e.Message);
        }
        lock (_gate)
        {
            if (_latest.GetValueOrDefault(volume) == session)
            {
                _latest.Remove(volume);
            }
        }
        session.Ending.Dispose();
        session.Ended.SetResult();
    }

    [LoggerMessage(8930, LogLevel.Warning, "an operation on volume {Volume} failed: {Reason}")]
    private static partial void LogFailed(ILogger logger, string volume, string reason);

    private sealed record Session(string OperationId, CancellationTokenSource Ending, TaskCompletionSource Ended);
}
