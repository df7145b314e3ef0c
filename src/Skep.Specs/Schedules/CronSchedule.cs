using System.Security;
using Cronos;
using Skep.Api;

namespace Skep.Specs.Schedules;

/// <summary>A cron expression in a time zone: five fields, six with seconds in front, or a macro such as <c>@daily</c>.</summary>
/// <remarks>
/// A time that daylight saving time skips occurs when the clocks change, unless the schedule has every hour. A time that it repeats
/// occurs once, unless the second, minute or hour is a wildcard, range or step.
/// </remarks>
public sealed class CronSchedule
{
    public const int MaxLength = 256;

    private const int MaxZoneLength = 64;

    private const string Expected = "expected five fields (minute, hour, day of month, month, day of week) such as \"0 3 * * *\", "
        + "six with seconds in front, or @hourly, @daily, @weekly, @monthly or @yearly";

    private readonly CronExpression[] _alternatives;
    private readonly TimeZoneInfo _zone;
    private readonly bool _hasEveryHour;

    private CronSchedule(CronExpression[] alternatives, TimeZoneInfo zone, bool hasEveryHour) =>
        (_alternatives, _zone, _hasEveryHour) = (alternatives, zone, hasEveryHour);

    /// <param name="timeZone">An IANA name such as Europe/Berlin, or "" for UTC.</param>
    /// <exception cref="FormatException">The expression is invalid or never fires, or this machine does not know the zone.</exception>
    public static CronSchedule Parse(string expression, string timeZone)
    {
        FormatException Invalid(string reason) => new($"invalid schedule {UserText.Quote(UserText.Short(expression))}: {reason}");
        if (expression.Length > MaxLength)
        {
            throw Invalid($"it has {expression.Length} characters, and the limit is {MaxLength}");
        }
        string[] fields = expression.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        if (fields is ["@every", ..])
        {
            throw Invalid("@every is not supported; use a step, such as \"*/5 * * * *\" for every five minutes");
        }
        if (fields is [string first, ..] && first.Contains("TZ=", StringComparison.Ordinal))
        {
            throw Invalid("the time zone is not part of the expression; set it with --time-zone");
        }
        if (fields is not ([['@', ..]] or { Length: 5 or 6 }) || fields.Any(static field => field.Any(static c => c is < '!' or > '~')))
        {
            throw Invalid(Expected);
        }

        CronExpression[] alternatives;
        try
        {
            CronFormat format = fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard;
            alternatives = [.. AlternativesOf(fields).Select(one => CronExpression.Parse(string.Join(' ', one), format))];
        }
        catch (MissingSeedException)
        {
            throw Invalid("H is not supported; use a number");
        }
        catch (CronFormatException e)
        {
            string detail = e.Message.Replace("The given cron expression has an invalid format. ", "", StringComparison.Ordinal);
            throw Invalid($"{detail.Replace("\0", "", StringComparison.Ordinal).TrimEnd('.')}; {Expected}");
        }
        alternatives = [.. alternatives.Where(static one => one.GetNextOccurrence(DateTime.UnixEpoch) is not null)];
        return alternatives.Length > 0
            ? new(alternatives, FindZone(timeZone), hasEveryHour: fields is [.., "*", _, _, _])
            : throw Invalid("it never fires, because none of its months has that day; L is the last day of a month");
    }

    /// <summary>The first scheduled time later than <paramref name="time"/>, in UTC. Null beyond the end of the calendar.</summary>
    public DateTimeOffset? NextAfter(DateTimeOffset time) =>
        time.Year >= 2499 ? null : _alternatives.Min(one => NextOf(one, time))?.ToUniversalTime();

    /// <summary>The time of day in the schedule's zone.</summary>
    public DateTime LocalTimeOf(DateTimeOffset time) => TimeZoneInfo.ConvertTime(time, _zone).DateTime;

    /// <summary>Why <see cref="Parse"/> fails; null if it does not.</summary>
    public static string? ErrorOf(string expression, string timeZone)
    {
        try
        {
            _ = Parse(expression, timeZone);
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    /// <summary>Checks the form of a zone's name, which needs no time zone database. Null if it is valid.</summary>
    /// <remarks>The initial capital excludes files such as "localtime", which differ between machines.</remarks>
    public static string? ErrorOfZoneName(string name) => name.Length is > 0 and <= MaxZoneLength && char.IsAsciiLetterUpper(name[0])
        && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+') ? null : UnknownZone(name);

    // Cronos moves a skipped time to the change of the clocks. For an hourly schedule, that would be a second run within one hour.
    private DateTimeOffset? NextOf(CronExpression expression, DateTimeOffset time)
    {
        DateTimeOffset? next = expression.GetNextOccurrence(time, _zone);
        return _hasEveryHour && next is { } found && !Matches(found.DateTime) ? expression.GetNextOccurrence(found, _zone) : next;

        bool Matches(DateTime local) =>
            expression.GetNextOccurrence(DateTime.SpecifyKind(local, DateTimeKind.Utc), inclusive: true) == local;
    }

    // Cronos requires both day fields to match. Classic cron accepts either, unless one of them starts with a wildcard.
    private static string[][] AlternativesOf(string[] fields) => fields is [.., [not ('*' or '?'), ..], _, [not ('*' or '?'), ..]]
        ? [[.. fields[..^1], "*"], [.. fields[..^3], "*", .. fields[^2..]]]
        : [fields];

    private static TimeZoneInfo FindZone(string name)
    {
        if (name is "" or "UTC" or "Etc/UTC")
        {
            return TimeZoneInfo.Utc;
        }
        if (ErrorOfZoneName(name) is { } error)
        {
            throw new FormatException(error);
        }
        try
        {
            // The runtime's cache ignores case and the file system does not, so another process might not find another spelling.
            var zone = TimeZoneInfo.FindSystemTimeZoneById(name);
            return zone.Id == name ? zone : throw new FormatException(UnknownZone(name));
        }
        catch (Exception e) when (e is TimeZoneNotFoundException or InvalidTimeZoneException or SecurityException)
        {
            throw new FormatException(
                TimeZoneInfo.TryFindSystemTimeZoneById("Europe/London", out _)
                    ? UnknownZone(name)
                    : $"time zone {UserText.Quote(name)} needs the time zone database: install the package tzdata on every manager",
                e);
        }
    }

    private static string UnknownZone(string name) => $"unknown time zone {UserText.Quote(UserText.Short(name))}: "
        + "expected a name such as Europe/Berlin or UTC, as listed by `timedatectl list-timezones`";
}
