using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Skep.V1;
using State = Skep.V1.JobRun.Types.State;

namespace Skep.Specs.Schedules;

/// <summary>Reads the state of a scheduled job.</summary>
public static class JobRuns
{
    /// <summary>The run in progress, or null.</summary>
    public static JobRun? InProgress(this JobSchedule schedule) => schedule.Runs is [{ State: State.Running } run, ..] ? run : null;

    /// <summary>The last run that failed; null if a later one has completed.</summary>
    public static JobRun? LastFailure(this JobSchedule schedule) =>
        schedule.Runs.TakeWhile(static run => run.State != State.Complete).FirstOrDefault(static run => run.State == State.Failed);

    /// <summary>The expression with its zone.</summary>
    public static string Describe(this JobSchedule schedule) =>
        $"{schedule.Schedule} ({(schedule.TimeZone.Length > 0 ? schedule.TimeZone : "UTC")})";

    /// <summary>A time in whole seconds, such as "2027-01-01 03:00:00 UTC".</summary>
    public static string FormatTime(Timestamp time) =>
        time.ToDateTime().ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}
