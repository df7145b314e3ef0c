using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>Each volume's backup schedule. A time is consumed in the transaction that starts its backup, so it is triggered once.</summary>
internal static class BackupSchedules
{
    private const int MaxSchedules = 1_000;

    // A backup is overdue this long after its time, plus twice the duration of the last one.
    private static readonly TimeSpan Grace = TimeSpan.FromHours(1);

    private static StoredKind<StoredBackupSchedule> Kind => StoredVolumes.Schedules;

    public static StoredBackupSchedule? Find(IStoreView view, string volume) => Kind.Find(view, StoredVolumes.KeyOf(volume));

    /// <summary>All schedules, each with what its backups miss.</summary>
    public static List<BackupSchedule> WithGaps(IStoreView view)
    {
        List<BackupSchedule> schedules = All(view);
        if (schedules.Count > 0)
        {
            var gaps = new BackupGaps(view, schedules);
            schedules.ForEach(schedule => schedule.Gap = gaps.Of(schedule.Volume) ?? "");
        }
        return schedules;
    }

    /// <summary>As <see cref="WithGaps"/>. A stack's schedule lists its present volumes too, not only those of its last backup.</summary>
    public static List<BackupSchedule> WithCoveredVolumes(IStoreView view)
    {
        List<BackupSchedule> schedules = WithGaps(view);
        ILookup<string, Docker.Swarmkit.V1.Service> services = StackData.ServicesByStack(view);
        foreach (BackupSchedule schedule in schedules)
        {
            if (VolumeBackups.StackOf(schedule.Volume) is { } stack)
            {
                schedule.Volumes.Add([.. StackData.Of(view, stack, services[stack]).Volumes.Except(schedule.Volumes)]);
            }
        }
        return schedules;
    }

    public static List<BackupSchedule> All(IStoreLists view) =>
        [.. Kind.All(view).Select(static stored => stored.Value.Schedule).OrderBy(static s => s.Volume, StringComparer.Ordinal)];

    /// <summary>Checks a request.</summary>
    public static StoredBackupSchedule From(SetBackupScheduleRequest request, DateTimeOffset now)
    {
        BackupVolumeRequest backup = request.Backup is { Repository: not null } given ? given
            : throw Refusal.Invalid("a scheduled backup needs a repository; specify --repository");
        BackupRequests.Check(backup);
        var schedule = new BackupSchedule
        {
            Volume = backup.Volume,
            Location = backup.Repository.Location,
            Schedule = request.Schedule,
            TimeZone = request.TimeZone,
            Keep = backup.Keep,
        };
        var stored = new StoredBackupSchedule { Schedule = schedule, Backup = backup };
        string? error = Restart(stored, now);
        return error is null ? stored : throw Refusal.Invalid(error);
    }

    /// <summary>The schedule of a stack.</summary>
    /// <param name="error">Why it cannot be evaluated, or null.</param>
    public static StoredBackupSchedule OfStack(string stack, StackBackupSettings settings, DateTimeOffset now, out string? error)
    {
        var stored = new StoredBackupSchedule
        {
            Backup = new() { Volume = VolumeBackups.OfStack(stack), Stack = settings },
            Schedule = new()
            {
                Volume = VolumeBackups.OfStack(stack),
                Location = settings.Repository,
                Schedule = settings.Schedule,
                TimeZone = settings.TimeZone,
                Retention = settings.Keep,
            },
        };
        error = Restart(stored, now);
        return stored;
    }

    public static void RemoveOfStack(WriteTransaction tx, string stack) =>
        Kind.Remove(tx, StoredVolumes.KeyOf(VolumeBackups.OfStack(stack)));

    public static BackupSchedule Set(WriteTransaction tx, StoredBackupSchedule stored)
    {
        BackupSchedule schedule = stored.Schedule;
        StoredBackupSchedule? before = Find(tx, schedule.Volume);
        BackupSchedule? old = before?.Schedule;
        if (old is null && Kind.Keys(tx).Count() >= MaxSchedules)
        {
            throw Refusal.Precondition($"the cluster has {MaxSchedules} backup schedules; remove one with --schedule off");
        }

        // A script that sets the schedule on each deployment must not hide a failure.
        if (old?.Location == schedule.Location)
        {
            (schedule.SucceededAt, schedule.Error, schedule.SuspendedBecause) = (old.SucceededAt, old.Error, old.SuspendedBecause);
            schedule.Volumes.Add(old.Volumes);
            stored.Gaps.Add(before!.Backup.Equals(stored.Backup) ? before.Gaps : []);
            if ((old.Schedule, old.TimeZone) == (schedule.Schedule, schedule.TimeZone))
            {
                (schedule.NextAt, schedule.OverdueAt) = (old.NextAt, old.OverdueAt);
            }
        }
        Put(tx, stored);
        return schedule;
    }

    public static BackupSchedule Remove(WriteTransaction tx, string volume)
    {
        StoredBackupSchedule stored = Find(tx, volume) ?? throw Refusal.NotFound($"{VolumeBackups.Subject(volume)} has no backup schedule");
        Kind.Remove(tx, StoredVolumes.KeyOf(volume));
        return stored.Schedule;
    }

    /// <summary>The volumes whose time has come. One that has another operation waits for its end.</summary>
    public static List<string> Due(IStoreView view, DateTimeOffset now) =>
    [
        .. All(view).Where(s => IsDue(s, now)).Select(static s => s.Volume)
            .Except(StoredOperations.Active(view).SelectMany(static stored => stored.Operation.Volumes)),
    ];

    /// <summary>The schedules that a clock has advanced which was ahead, with the times that they should have.</summary>
    public static List<StoredBackupSchedule> CorrectedForClock(IStoreLists view, DateTimeOffset now)
    {
        List<StoredBackupSchedule> corrected =
            [.. Kind.All(view).Select(static found => found.Value).Where(stored => WasClockAhead(stored, now))];
        corrected.ForEach(stored => stored.Schedule.Error = Restart(stored, now) ?? stored.Schedule.Error);
        return corrected;
    }

    /// <summary>Whether a backup has succeeded at this location, so that a missing repository means lost snapshots.</summary>
    public static bool HasSnapshotsIn(IStoreView view, string volume, BackupRepository repository) =>
        Find(view, volume)?.Schedule is { SucceededAt: not null } schedule && schedule.Location == repository.Location;

    /// <summary>Starts one backup for all times that have passed.</summary>
    /// <returns>The backup if it cannot start, or null.</returns>
    public static VolumeOperation? Trigger(WriteTransaction tx, string volume, DateTimeOffset now)
    {
        if (Find(tx, volume) is not { } stored || !IsDue(stored.Schedule, now) || StoredOperations.ActiveOn(tx, volume) is not null)
        {
            return null;
        }
        VolumeOperation? refused = null;
        string? error = Advance(stored, now);
        try
        {
            StoredOperations.Add(tx, error is null ? BackupRequests.Backup(tx, stored.Backup, now) : throw Refusal.Invalid(error));
        }
        catch (RpcException e)
        {
            stored.Schedule.Error = e.Status.Detail;
            refused = new()
            {
                Kind = VolumeOperation.Types.Kind.Backup,
                State = VolumeOperation.Types.State.Failed,
                Description = $"backup of {VolumeBackups.Subject(volume)}",
                Error = e.Status.Detail,
            };
        }
        Put(tx, stored);
        return refused;
    }

    /// <summary>Records the end of a backup with a schedule's settings, whoever started it. A success resumes it.</summary>
    public static void RecordResult(WriteTransaction tx, StoredVolumeOperation ended, DateTimeOffset now)
    {
        if (ended.Backup is not { } backup || Find(tx, backup.Volume) is not { Schedule: var schedule } stored
            || !Equals(stored.Backup.Repository, backup.Repository) || stored.Backup.Command != backup.Command
            || stored.Backup.Stack?.Repository != backup.Stack?.Repository)
        {
            return;
        }
        schedule.Error = ended.Operation.Error;

        // Times that passed during the backup are skipped, or a slow backup would keep its tasks stopped most of the time.
        if (schedule.NextAt.ToDateTimeOffset() <= now)
        {
            schedule.Error = Advance(stored, now) ?? schedule.Error;
        }
        if (ended.IsCommitted)
        {
            (schedule.SucceededAt, schedule.SuspendedBecause) = (now.ToTimestamp(), "");
            schedule.Volumes.Clear();
            schedule.Volumes.Add(ended.Operation.Volumes.Skip(1));
            stored.Gaps.Clear();
            stored.Gaps.Add(ended.Gaps);
            schedule.OverdueAt = schedule.NextAt + (Grace + (2 * (now - ended.Operation.CreatedAt.ToDateTimeOffset()))).ToDuration();
        }
        Put(tx, stored);
    }

    private static bool IsDue(BackupSchedule schedule, DateTimeOffset now) =>
        schedule.SuspendedBecause.Length == 0 && schedule.NextAt.ToDateTimeOffset() <= now;

    public static void Put(WriteTransaction tx, StoredBackupSchedule stored) =>
        Kind.Put(tx, StoredVolumes.KeyOf(stored.Schedule.Volume), stored);

    private static bool WasClockAhead(StoredBackupSchedule stored, DateTimeOffset now)
    {
        if (stored.HandledUntil is { } handledUntil)
        {
            return Timetable.WasClockAhead(handledUntil.ToDateTimeOffset(), now);
        }

        // Earlier releases store only the next time. With a correct clock, it is never later than this.
        DateTimeOffset limit = now + Timetable.ClockCorrection;
        Timestamp? latest = Timetable.Of(stored.Schedule.Schedule, stored.Schedule.TimeZone, handledUntil: limit, limit).NextAt;
        return latest is not null && latest < stored.Schedule.NextAt;
    }

    // Marks all times up to now as handled. Returns why the next one is unknown, or null.
    private static string? Advance(StoredBackupSchedule stored, DateTimeOffset now)
    {
        BackupSchedule schedule = stored.Schedule;
        var times = Timetable.Of(schedule.Schedule, schedule.TimeZone, handledUntil: now, now);

        // Another leader may have the time zone.
        (stored.HandledUntil, schedule.NextAt) = (times.HandledUntil, times.NextAt ?? (now + Grace).ToTimestamp());
        if (times.Error.Length > 0)
        {
            return times.Error;
        }
        return times.NextAt is null ? $"the schedule {schedule.Schedule} never fires again" : null;
    }

    private static string? Restart(StoredBackupSchedule stored, DateTimeOffset now)
    {
        string? error = Advance(stored, now);
        stored.Schedule.OverdueAt = stored.Schedule.NextAt + Grace.ToDuration();
        return error;
    }
}
