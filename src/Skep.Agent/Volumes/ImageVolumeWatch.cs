using System.Collections.Immutable;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Linux;
using Skep.Specs;
using Skep.V1;

namespace Skep.Agent.Volumes;

/// <summary>Tells the leader when one task has written to a volume that only its image declares.</summary>
internal sealed class ImageVolumeWatch(IImageVolumeController controller, VolumeReports reports, TimeProvider time)
{
    // If the node is lost between a write and the next check, the service fails over without that data. So checks are frequent, unless
    // they would take more than a hundredth of the time.
    private const int PausePerCheck = 100;
    private const int AttemptsBeforeRemoval = 3;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(30);

    // The written volumes that a leader has seen.
    private ImmutableHashSet<string> _reported = [];
    private bool _hasNone;

    /// <summary>
    /// Runs until the leader knows that all of them are written, or the task has ended. The first report has the unwritten ones
    /// too, for the case that this node is lost, and the task's binds, because it may have started unchecked, before an upgrade.
    /// </summary>
    public async Task RunAsync(Func<SwarmTask> current, CancellationToken ct)
    {
        // The number of written volumes in the last report that was delivered.
        int reported = -1;
        int attempts = 1;

        // Only a replicated service can be pinned to its binds.
        bool hasBinds = current() is { JobIteration: null, Slot: > 0 } && VolumeReports.BindsOf(current()).Count > 0;

        // The leader judges binds differently once it knows that their task runs.
        TimeSpan interval = hasBinds ? MinInterval : TimeSpan.Zero;
        while (current().Status.State <= TaskState.Running)
        {
            await Task.Delay(interval, time, ct);
            long started = time.GetTimestamp();
            (List<ImageVolume>? all, _) = await TryFindAsync(ct);
            TimeSpan pause = PausePerCheck * time.GetElapsedTime(started);
            if (all is [] && !hasBinds)
            {
                return;
            }
            int written = all?.Count(static volume => volume.IsWritten) ?? -1;
            if (written > reported)
            {
                ReportResult result = await TryReportAsync(current(), all!, ct);
                (reported, attempts) = result.IsDelivered ? (written, 1) : (reported, attempts + 1);
            }
            if (reported == all?.Count)
            {
                return;
            }
            interval = Backoff.After(attempts, pause > MinInterval ? pause : MinInterval, MaxInterval);
        }
    }

    /// <summary>
    /// The leader must know of a write before it learns of the task's end, because the next task would start empty. Some
    /// programs save their data only when they stop. The volumes that the task mounts by now are kept already.
    /// </summary>
    /// <returns>Why the end cannot be reported yet; null if it can.</returns>
    public async Task<string?> ReportLastAsync(SwarmTask task, CancellationToken ct)
    {
        (List<ImageVolume>? all, string? failure) = await TryFindAsync(ct);
        List<ImageVolume> written = all?.FindAll(volume => volume.IsWritten && !ImageVolumes.MountsPath(task.Spec, volume.Path)) ?? [];
        return written.Count > 0 ? (await TryReportAsync(task, written, ct)).Failure : failure;
    }

    /// <summary>
    /// For a task that is removed before its end was reported, as after a long partition. Its removal does not wait for a leader,
    /// but deletes only the data that a leader has seen and not kept.
    /// </summary>
    public async Task ReportBeforeRemovalAsync(SwarmTask task, CancellationToken ct)
    {
        for (int attempt = 1; attempt <= AttemptsBeforeRemoval; attempt++)
        {
            if (await ReportLastAsync(task, ct) is null)
            {
                return;
            }
            await Task.Delay(MinInterval, time, ct);
        }
        controller.KeepWrittenImageVolumes();
    }

    private async Task<ReportResult> TryReportAsync(SwarmTask task, List<ImageVolume> volumes, CancellationToken ct)
    {
        volumes.ForEach(volume => volume.WasReported = _reported.Contains(volume.Name));
        ReportResult result = await reports.TryReportImageVolumesAsync(task, volumes, ct);
        if (result.IsDelivered)
        {
            _reported = _reported.Union(volumes.Where(static volume => volume.IsWritten).Select(static volume => volume.Name));
        }
        return result;
    }

    private async Task<(List<ImageVolume>? Volumes, string? Failure)> TryFindAsync(CancellationToken ct)
    {
        try
        {
            List<ImageVolume> volumes = _hasNone ? [] : await controller.FindImageVolumesAsync(ct);
            _hasNone = volumes.Count == 0;
            return (volumes, null);
        }
        catch (TaskTemporaryException e)
        {
            return (null, e.Message);
        }
    }
}
