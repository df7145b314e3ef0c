using Google.Protobuf.WellKnownTypes;
using Skep.Specs.Schedules;

namespace Skep.Manager.Orchestration;

/// <summary>
/// When a scheduled job or backup is due. Its owner stores this in the transaction that starts a run, so each time is
/// triggered once, and missed times become one run. Pure.
/// </summary>
/// <param name="HandledUntil">No time up to this one is triggered any more.</param>
/// <param name="NextAt">Null if there is no further time, or an error.</param>
/// <param name="Error">Why the schedule cannot be evaluated, as when this manager lacks the time zone; usually empty.</param>
internal sealed record Timetable(Timestamp HandledUntil, Timestamp? NextAt, string Error)
{
    /// <summary>
    /// After a smaller step back of the clock no time is repeated. A larger one corrects a wrong clock, as in cron:
    /// waiting for that clock's time could take years.
    /// </summary>
    public static readonly TimeSpan ClockCorrection = TimeSpan.FromHours(3);

    public static Timetable Of(string schedule, string timeZone, DateTimeOffset handledUntil, DateTimeOffset now)
    {
        DateTimeOffset handled = WasClockAhead(handledUntil, now) ? now : handledUntil;
        try
        {
            return new(handled.ToTimestamp(), CronSchedule.Parse(schedule, timeZone).NextAfter(handled)?.ToTimestamp(), "");
        }
        catch (FormatException e)
        {
            return new(handled.ToTimestamp(), null, e.Message);
        }
    }

    public static bool WasClockAhead(DateTimeOffset handledUntil, DateTimeOffset now) => handledUntil - now > ClockCorrection;
}
