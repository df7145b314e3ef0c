using Skep.Api;
using Skep.Store;
using Skep.V1;
using State = Skep.V1.VolumeOperation.Types.State;

namespace Skep.Manager.VolumeOperations;

/// <summary>What <c>cluster status</c> shows of moves, backups and restores. Pure.</summary>
internal static class VolumeProblems
{
    private const int MaxShown = 20;

    // A failed operation is shown until one of its kind succeeds, or for this long. A schedule's failure does not expire.
    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(24);

    public static List<string> Of(IStoreView view, DateTimeOffset now)
    {
        List<BackupSchedule> schedules = BackupSchedules.All(view);
        HashSet<(string, string)> named = [.. schedules.Select(static s => (s.Volume, s.Error))];
        List<string> problems =
        [
            .. from stored in StoredOperations.Active(view)
               let volume = stored.Operation.Volumes[0]
               where StoredVolumes.Find(view, volume)?.Hold?.Stage == VolumeHold.Types.Stage.Stopped
               select $"the {stored.Operation.Description} keeps its tasks stopped. To end it: swarmctl volume cancel {volume}",
            .. schedules.Select(schedule => Of(schedule, now)).OfType<string>(),
            .. from ended in StoredOperations.Ended.All(view)
               group ended.Value by (ended.Value.Kind, ended.Value.Volumes[0]) into same
               let last = same.MaxBy(static operation => operation.EndedAt)
               where last.State == State.Failed && now - last.EndedAt.ToDateTimeOffset() < ShownFor
                   && !named.Contains((last.Volumes[0], last.Error))
               orderby last.EndedAt descending
               select $"the {last.Description} failed at {last.EndedAt.ToDateTimeOffset():u}: {last.Error}",
        ];
        return problems.Count <= MaxShown ? problems
            : [.. problems.Take(MaxShown - 1), $"and {problems.Count - MaxShown + 1} more: see swarmctl volume schedules"];
    }

    /// <summary>Null if the latest backup has succeeded, and the next is not overdue.</summary>
    public static string? Of(BackupSchedule schedule, DateTimeOffset now)
    {
        string? problem = schedule.Error.Length > 0 ? $"failed: {schedule.Error.TrimEnd('.')}"
            : schedule.OverdueAt.ToDateTimeOffset() <= now ? "is overdue; see swarmctl volume operations"
            : null;
        string command = schedule.Volume == VolumeBackups.Cluster ? "cluster backup --now" : $"volume backup {schedule.Volume}";
        return problem is null ? null : $"the backup of {VolumeBackups.Subject(schedule.Volume)} {problem}. "
            + $"Last success: {schedule.SucceededAt?.ToDateTimeOffset().ToString("u") ?? "never"}. To retry: swarmctl {command}";
    }
}
