using Skep.Agent.Executors;
using Skep.Linux;
using Skep.V1;

namespace Skep.Agent.Volumes;

/// <summary>Tells the leader when one task has written to a volume that only its image declares.</summary>
internal sealed class ImageVolumeWatch(string taskId, IImageVolumeController controller, VolumeReports reports, TimeProvider time)
{
    // Most programs that keep data there write at their start.
    private static readonly TimeSpan FirstInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(30);

    private bool _hasNone;

    /// <summary>Runs until the leader knows that all of them are written, or the task has ended.</summary>
    public async Task RunAsync(Func<bool> hasEnded, CancellationToken ct)
    {
        int reported = 0;
        for (int checks = 1; !hasEnded(); checks++)
        {
            await Task.Delay(Backoff.After(checks, FirstInterval, MaxInterval), time, ct);
            (List<ImageVolume>? all, _) = await TryFindAsync(ct);
            List<ImageVolume> written = all?.FindAll(static volume => volume.IsWritten) ?? [];
            if (written.Count > reported && await reports.TryReportWrittenAsync(taskId, written, ct) is null)
            {
                reported = written.Count;
            }
            if (reported == all?.Count)
            {
                return;
            }
        }
    }

    /// <summary>
    /// The leader must know of a write before it learns of the task's end, because the next task would start empty. Some
    /// programs save their data only when they stop.
    /// </summary>
    /// <returns>Why the end cannot be reported yet; null if it can.</returns>
    public async Task<string?> ReportLastAsync(CancellationToken ct)
    {
        (List<ImageVolume>? all, string? failure) = await TryFindAsync(ct);
        List<ImageVolume> written = all?.FindAll(static volume => volume.IsWritten) ?? [];
        return written.Count > 0 ? await reports.TryReportWrittenAsync(taskId, written, ct) : failure;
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
