using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Specs.Schedules;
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
        DateTimeOffset next = NextAfter(schedule, now);
        (schedule.NextAt, schedule.OverdueAt) = (next.ToTimestamp(), (next + Grace).ToTimestamp());
        return new() { Schedule = schedule, Backup = backup };
    }

    public static BackupSchedule Set(WriteTransaction tx, StoredBackupSchedule stored)
    {
        BackupSchedule schedule = stored.Schedule;
        BackupSchedule? old = Find(tx, schedule.Volume)?.Schedule;
        if (old is null && Kind.Keys(tx).Count() >= MaxSchedules)
        {
            throw Refusal.Precondition($"the cluster has {MaxSchedules} backup schedules; remove one with --schedule off");
        }

        // A script that sets the schedule on each deployment must not hide a failure.
        if (old?.Location == schedule.Location)
        {
            (schedule.SucceededAt, schedule.Error, schedule.SuspendedBecause) = (old.SucceededAt, old.Error, old.SuspendedBecause);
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
        List<StoredBackupSchedule> corrected = [];
        foreach ((_, StoredBackupSchedule stored) in Kind.All(view))
        {
            // As for jobs, a small step back of the clock repeats nothing. Otherwise the stored time is never later than this.
            BackupSchedule schedule = stored.Schedule;
            if (TryNextAfter(schedule, now + JobSchedules.ClockCorrection) < schedule.NextAt.ToDateTimeOffset()
                && TryNextAfter(schedule, now) is { } next)
            {
                (schedule.NextAt, schedule.OverdueAt) = (next.ToTimestamp(), (next + Grace).ToTimestamp());
                corrected.Add(stored);
            }
        }
        return corrected;
    }

    /// <summary>Starts one backup for all times that have passed.</summary>
    /// <returns>The backup if it cannot start, or null.</returns>
    public static VolumeOperation? Trigger(WriteTransaction tx, string volume, DateTimeOffset now)
    {
        if (Find(tx, volume) is not { } stored || !IsDue(stored.Schedule, now) || StoredOperations.ActiveOn(tx, volume) is not null)
        {
            return null;
        }
        VolumeOperation? refused = null;

        // This manager may lack the time zone.
        stored.Schedule.NextAt = (now + Grace).ToTimestamp();
        try
        {
            stored.Schedule.NextAt = NextAfter(stored.Schedule, now).ToTimestamp();
            StoredOperations.Add(tx, BackupRequests.Backup(tx, stored.Backup, now));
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
            || !stored.Backup.Repository.Equals(backup.Repository) || stored.Backup.Command != backup.Command)
        {
            return;
        }
        schedule.Error = ended.Operation.Error;
        try
        {
            // Times that passed during the backup are skipped, or a slow backup would keep its tasks stopped most of the time.
            schedule.NextAt = schedule.NextAt.ToDateTimeOffset() > now ? schedule.NextAt : NextAfter(schedule, now).ToTimestamp();
        }
        catch (RpcException e)
        {
            schedule.Error = e.Status.Detail;
        }
        if (ended.IsCommitted)
        {
            (schedule.SucceededAt, schedule.SuspendedBecause) = (now.ToTimestamp(), "");
            schedule.OverdueAt = schedule.NextAt + (Grace + (2 * (now - ended.Operation.CreatedAt.ToDateTimeOffset()))).ToDuration();
        }
        Put(tx, stored);
    }

    private static bool IsDue(BackupSchedule schedule, DateTimeOffset now) =>
        schedule.SuspendedBecause.Length == 0 && schedule.NextAt.ToDateTimeOffset() <= now;

    public static void Put(WriteTransaction tx, StoredBackupSchedule stored) =>
        Kind.Put(tx, StoredVolumes.KeyOf(stored.Schedule.Volume), stored);

    // Null if this manager lacks the time zone, which the next trigger reports.
    private static DateTimeOffset? TryNextAfter(BackupSchedule schedule, DateTimeOffset now)
    {
        try
        {
            return CronSchedule.Parse(schedule.Schedule, schedule.TimeZone).NextAfter(now);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static DateTimeOffset NextAfter(BackupSchedule schedule, DateTimeOffset now)
    {
        try
        {
            return CronSchedule.Parse(schedule.Schedule, schedule.TimeZone).NextAfter(now)
                ?? throw Refusal.Invalid($"the schedule {schedule.Schedule} never fires again");
        }
        catch (FormatException e)
        {
            throw Refusal.Invalid(e.Message);
        }
    }
}
