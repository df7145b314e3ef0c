using Skep.Manager.Certificates;
using Skep.Store;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Short forms of common steps.</summary>
internal static class VolumeSessionSteps
{
    public static Task<VolumeStepResult> RunAsync(this IVolumeSession session, VolumeStep step, CancellationToken ct) =>
        session.RunAsync(step, input: null, output: null, ct);

    public static Task<VolumeStepResult> RunAsync(this IVolumeSession session, StepAction action, CancellationToken ct) =>
        session.RunAsync(new VolumeStep { Action = action }, ct);

    /// <summary>A step with the fields that select a volume's repository.</summary>
    public static VolumeStep InRepository(IStoreView view, BackupRepository? repository, string volume) =>
        new() { Repository = repository?.Of(volume), ClusterId = ClusterObject.Find(view)?.Id ?? "" };

    /// <summary>The same step with the task that runs its command, if it has one.</summary>
    public static VolumeStep InTask(this VolumeStep step, OperationAttempt attempt, string service) => step.Command.Length == 0 ? step
        : new(step) { TaskId = attempt.Read(view => new VolumeTasks(view, attempt.Operation).ForCommand(service).Id) };

    /// <summary>A sink that counts toward an attempt's progress.</summary>
    public static DataSink CountedBy(this DataSink sink, OperationAttempt attempt) => (data, ct) =>
    {
        attempt.CountBytes(data.Length);
        return sink(data, ct);
    };
}
