using Skep.Api;
using Skep.Store;
using Skep.V1;
using State = Skep.V1.VolumeOperation.Types.State;

namespace Skep.Manager.VolumeOperations;

/// <summary>What <c>cluster status</c> shows of the data of volumes, and of moves, backups and restores. Pure.</summary>
internal static class VolumeProblems
{
    private const int MaxShown = 20;

    // A failed operation is shown until one of its kind succeeds, or for this long. A schedule's failure does not expire.
    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(24);

    public static List<string> Of(IStoreView view, DateTimeOffset now)
    {
        List<BackupSchedule> schedules = BackupSchedules.WithGaps(view);
        HashSet<(string, string)> named = [.. schedules.Select(static s => (s.Volume, s.Error))];
        List<string> problems =
        [
            .. VolumeFaults.All(view).Select(static found => $"{found.Fault.Summary}. {found.Fault.Advice}"),
            .. StoredVolumes.Kind.All(view).Select(static record => Of(record.Value)).OfType<string>(),
            .. schedules.Select(schedule => Of(schedule, now)).OfType<string>(),
            .. from ended in StoredOperations.Ended.All(view)
               where ended.Value.State != State.Canceled
               group ended.Value by (ended.Value.Kind, ended.Value.Volumes[0]) into same
               let last = same.MaxBy(static operation => operation.EndedAt)
               where last.State == State.Failed && now - last.EndedAt.ToDateTimeOffset() < ShownFor
                   && !named.Contains((last.Volumes[0], last.Error))
               orderby last.EndedAt descending
               select $"the {last.Description} failed at {last.EndedAt.ToDateTimeOffset():u}: "
                   + string.Join("; ", last.Warnings.Prepend(last.Error)),
        ];
        return problems.Count <= MaxShown ? problems
            : [.. problems.Take(MaxShown - 1), $"and {problems.Count - MaxShown + 1} more: see swarmctl volume schedules"];
    }

    private static string? Of(StoredVolume volume) => volume.Hold switch
    {
        { OperationId: "" } hold => $"the {hold.Description}, so no task starts on it. See swarmctl volume release --help, or restore it",
        { Stage: VolumeHold.Types.Stage.Stopped } hold =>
            $"the {hold.Description} keeps its tasks stopped. To end it: swarmctl volume cancel {volume.Name}",
        _ => null,
    };

    /// <summary>Null if the latest backup has succeeded, the next is not overdue, and it has no gap.</summary>
    public static string? Of(BackupSchedule schedule, DateTimeOffset now)
    {
        string? problem = schedule.SuspendedBecause.Length > 0 ? $"is suspended, because {schedule.SuspendedBecause}; check its data"
            : schedule.Error.Length > 0 ? $"failed: {schedule.Error.TrimEnd('.')}"
            : schedule.OverdueAt.ToDateTimeOffset() <= now ? "is overdue; see swarmctl volume operations"
            : null;
        string command = schedule.Volume == VolumeBackups.Cluster ? "cluster backup --now" : $"volume backup {schedule.Volume}";
        if (problem is null)
        {
            return schedule.Gap.Length > 0 ? $"the backup of {VolumeBackups.Subject(schedule.Volume)} {schedule.Gap}" : null;
        }
        return $"the backup of {VolumeBackups.Subject(schedule.Volume)} {problem}. "
            + $"Last success: {schedule.SucceededAt?.ToDateTimeOffset().ToString("u") ?? "never"}. To run it: swarmctl {command}";
    }
}
