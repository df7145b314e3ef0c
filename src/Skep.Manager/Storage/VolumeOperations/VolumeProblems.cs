using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Manager.Problems;
using Skep.Store;
using Skep.V1;
using State = Skep.V1.VolumeOperation.Types.State;

namespace Skep.Manager.VolumeOperations;

/// <summary>The problems of the data of volumes, and of moves, backups and restores. Pure.</summary>
internal static class VolumeProblems
{
    // Longer than the time between a volume's deletion and that of its record.
    private static readonly TimeSpan FaultDelay = TimeSpan.FromSeconds(5);

    // A failed operation is shown until one of its kind succeeds, or for this long. A schedule's failure does not expire.
    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(24);

    public static List<Problem> Find(IStoreView view, DateTimeOffset now)
    {
        List<BackupSchedule> schedules = BackupSchedules.WithGaps(view);
        return
        [
            .. OfFaults(view), .. OfMissingIdentities(view), .. OfLostTasks(view, now), .. OfSplits(view), .. OfHolds(view),
            .. OfBackups(schedules, now), .. StackRestoreProblems.Find(view), .. OfFailedOperations(view, schedules, now),
        ];
    }

    /// <summary>The error of a backup is only in the detail, because it may quote the output of a dump command.</summary>
    public static IEnumerable<Problem> OfBackups(IEnumerable<BackupSchedule> schedules, DateTimeOffset now) =>
        from schedule in schedules
        let detail = Of(schedule, now)
        where detail is not null
        let what = schedule switch
        {
            { SuspendedBecause.Length: > 0 } => "scheduled backup is suspended",
            { Error.Length: > 0 } => "last backup failed",
            _ when schedule.OverdueAt.ToDateTimeOffset() <= now => "scheduled backup is overdue",
            _ => "scheduled backup is incomplete",
        }
        select new Problem(ProblemKinds.Backup, schedule.Volume, ProblemSeverity.Warning, TimeSpan.Zero, () => Text(
            schedule.Volume,
            $"The {what}; last success: {schedule.SucceededAt?.ToDateTimeOffset().ToString("u") ?? "none since it was scheduled"}",
            schedule.Gap.Length > 0 ? "See the cause in swarmctl cluster status" : "See the cause in swarmctl volume schedules",
            detail));

    private static ProblemText Text(string volume, string summary, string fix, string detail) =>
        new(volume, summary, fix, "volumes") { Detail = detail };

    private static IEnumerable<Problem> OfFaults(IStoreView view) =>
        from found in VolumeFaults.All(view)
        let effect = found.Fault.HasHealthyReplica ? "One member cannot start" : "No task starts, and backups pause"
        select new Problem(ProblemKinds.Volume, found.Volume, Problem.CriticalIf(!found.Fault.HasHealthyReplica), FaultDelay, () => Text(
            found.Volume,
            $"{effect}, because {found.Fault.Summary}",
            found.Fault.Advice,
            $"{found.Fault.Summary}. {found.Fault.Advice}"));

    // The task runs, but nothing would notice if its data were replaced.
    private static IEnumerable<Problem> OfMissingIdentities(IStoreView view) =>
        from stored in StoredVolumes.Kind.All(view)
        from copy in stored.Value.Copies
        where copy is { IsPending: true, Released: false }
        let name = stored.Value.Name
        where StoredVolumes.Inventories.Find(view, copy.NodeId)?.Volumes.Any(disk => disk.Name == name && disk.IsUnwritable) == true
        let fix = $"Free disk space on {copy.NodeName}, or see the cause in its log"
        select new Problem(ProblemKinds.Volume, name, ProblemSeverity.Warning, null, () => Text(
            name,
            $"Its data is not checked, because node {copy.NodeName} cannot write its identity",
            fix,
            $"node {copy.NodeName} cannot write the identity of volume {name}, so its data is not checked. {fix}"));

    // While the node is down it has an incident of its own, and most such volumes are never written.
    private static IEnumerable<Problem> OfLostTasks(IStoreView view, DateTimeOffset now) =>
        from stored in ServiceData.Stored.All(view)
        where stored.Value.DeclaredPaths.Count + stored.Value.OtherVolumes.Count > 0
        let service = view.Get<Service>(stored.Key)
        where service is not null
        let notes = new DataNotes(view, service)
        let found = notes.OtherVolumes().FirstOrDefault()
        let reason = found ?? notes.PossibleWrites(now).FirstOrDefault()
        where reason is not null
        let name = service.Spec.Annotations.Name
        select new Problem(ProblemKinds.Volume, service.Id, ProblemSeverity.Warning, found is null ? null : FaultDelay, () => new(
            name,
            $"The service {(found is null ? "may lack" : "lacks")} data that an earlier task has written",
            $"See swarmctl service why {name}",
            $"services/{service.Id}")
        {
            Detail = $"service {name}: {reason.Summary}. {reason.Mend}",
        });

    private static IEnumerable<Problem> OfSplits(IStoreView view) =>
        from stored in StoredVolumes.Kind.All(view)
        let split = SplitVolumes.Explain(view, stored.Value)
        where split is not null
        let name = stored.Value.Name
        select new Problem(ProblemKinds.Volume, name, ProblemSeverity.Warning, FaultDelay, () => Text(
            name, $"Its data is split: {split.Summary}", split.Mend, $"{split.Summary}. {split.Mend}"));

    // An operation that stops tasks has its own limit. After one that has blocked a volume, the services that wait have the incidents.
    private static IEnumerable<Problem> OfHolds(IStoreView view) =>
        from record in StoredVolumes.Kind.All(view)
        let detail = Of(record.Value)
        where detail is not null
        select new Problem(ProblemKinds.VolumeOperation, record.Value.Name, ProblemSeverity.Warning, null, () => Text(
            record.Value.Name, "No task starts on the volume", AdviceFor(record.Value), detail));

    private static string AdviceFor(StoredVolume held) => held.Hold?.OperationId.Length > 0
        ? "See swarmctl volume operations"
        : $"Choose the copy to use: swarmctl volume release {held.Name} --to NODE";

    private static IEnumerable<Problem> OfFailedOperations(IStoreView view, List<BackupSchedule> schedules, DateTimeOffset now)
    {
        HashSet<(string, string)> named = [.. schedules.Select(static s => (s.Volume, s.Error))];
        return
            from ended in StoredOperations.Ended.All(view)
            where ended.Value.State != State.Canceled
            group ended.Value by (ended.Value.Kind, ended.Value.Volumes[0]) into same
            let last = same.MaxBy(static operation => operation.EndedAt)
            where last is { State: State.Failed, IsAccepted: false } && now - last.EndedAt.ToDateTimeOffset() < ShownFor
                && !named.Contains((last.Volumes[0], last.Error))
            where !IsMoveFromRemovedNode(view, last)
            orderby last.EndedAt descending
            select new Problem(ProblemKinds.VolumeOperation, last.Volumes[0], ProblemSeverity.Warning, TimeSpan.Zero, () => Text(
                last.Volumes[0],
                $"The {last.Description} failed",
                "See the cause in swarmctl volume operations",
                $"the {last.Description} failed at {last.EndedAt.ToDateTimeOffset():u}: "
                    + string.Join("; ", last.Warnings.Prepend(last.Error))));
    }

    // It cannot be repeated, so no success would end its problem.
    private static bool IsMoveFromRemovedNode(IStoreView view, VolumeOperation operation) =>
        operation.Kind == VolumeOperation.Types.Kind.Move && view.Get<Node>(operation.NodeId) is null;

    private static string? Of(StoredVolume volume) => volume.Hold switch
    {
        { OperationId: "" } hold =>
            $"the {hold.Description}, so no task starts on volume {volume.Name}. See swarmctl volume release --help, or restore it",
        { Stage: VolumeHold.Types.Stage.Stopped } hold =>
            $"the {hold.Description} keeps its tasks stopped. To end it: swarmctl volume cancel {volume.Name}",
        _ => null,
    };

    /// <summary>Null if the latest backup has succeeded, the next is not overdue, and it has no gap.</summary>
    public static string? Of(BackupSchedule schedule, DateTimeOffset now)
    {
        string? problem = schedule switch
        {
            { SuspendedBecause: { Length: > 0 } reason } => $"is suspended, because {reason}; check or restore its data first",
            { Error.Length: > 0 } => $"failed: {schedule.Error.TrimEnd('.')}",
            _ when schedule.OverdueAt.ToDateTimeOffset() <= now => "is overdue; see swarmctl volume operations",
            _ => null,
        };
        if (problem is null)
        {
            return schedule.Gap.Length > 0 ? $"the backup of {VolumeBackups.Subject(schedule.Volume)} {schedule.Gap}" : null;
        }
        return $"the backup of {VolumeBackups.Subject(schedule.Volume)} {problem}. "
            + $"Last success: {schedule.SucceededAt?.ToDateTimeOffset().ToString("u") ?? "none since it was scheduled"}. "
            + $"To run it: {VolumeBackups.CommandFor(schedule.Volume)}";
    }
}
