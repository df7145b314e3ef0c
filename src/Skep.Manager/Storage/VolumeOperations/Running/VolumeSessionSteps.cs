using Skep.Manager.Certificates;
using Skep.Store;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Short forms of common steps.</summary>
internal static class VolumeSessionSteps
{
    private const int MaxNamePrefix = 200;

    public static Task<VolumeStepResult> RunAsync(this IVolumeSession session, VolumeStep step, CancellationToken ct) =>
        session.RunAsync(step, input: null, output: null, ct);

    public static Task<VolumeStepResult> RunAsync(this IVolumeSession session, StepAction action, CancellationToken ct) =>
        session.RunAsync(new VolumeStep { Action = action }, ct);

    /// <summary>Claims a volume on an operation's target. An old copy there becomes a volume of its own.</summary>
    public static async Task ClaimAsync(this IVolumeSession target, OperationAttempt attempt, string volume, CancellationToken ct)
    {
        string aside = attempt.Stored.OldCopies.Contains(volume) ? ReplacedName(attempt, volume) : "";
        await target.RunAsync(new VolumeStep { Action = StepAction.Claim, ReplacedVolume = aside }, ct);
        if (aside.Length > 0)
        {
            await attempt.WriteAsync((tx, stored) => StoredOperations.SetAside(tx, stored, volume, aside), ct);
        }
    }

    /// <summary>The name for the data that an operation replaces.</summary>
    public static string ReplacedName(OperationAttempt attempt, string volume) =>
        $"{volume[..Math.Min(volume.Length, MaxNamePrefix)]}-replaced-{attempt.Operation.Id[^8..]}";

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
