using System.Globalization;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>Decides which backups of a stack are deleted. Periods without a backup do not count, so a pause costs none. Pure.</summary>
internal static class Retention
{
    // Otherwise the first backup after a mistake would replace the last one before it.
    private static readonly TimeSpan KeepsAllFor = TimeSpan.FromHours(24);

    /// <param name="latest">The backup that was just made. A wrong clock may have dated others later, and those stay.</param>
    /// <param name="localTime">Converts to the zone in which days begin.</param>
    public static List<BackupSnapshot> Expired(
        IEnumerable<BackupSnapshot> backups, BackupSnapshot latest, BackupRetention keep, Func<DateTimeOffset, DateTime> localTime)
    {
        List<BackupSnapshot> past = [.. backups.Where(b => b.CreatedAt <= latest.CreatedAt).OrderByDescending(static b => b.CreatedAt)];
        HashSet<string> kept =
        [
            .. past.Where(b => (latest.CreatedAt - b.CreatedAt).ToTimeSpan() < KeepsAllFor).Select(static b => b.Id),
            .. LastOfEach(keep.Daily, static time => (time.Year, time.DayOfYear)),
            .. LastOfEach(keep.Weekly, static time => (ISOWeek.GetYear(time), ISOWeek.GetWeekOfYear(time))),
            .. LastOfEach(keep.Monthly, static time => (time.Year, time.Month)),
        ];
        return past.FindAll(backup => !kept.Contains(backup.Id));

        IEnumerable<string> LastOfEach(uint count, Func<DateTime, (int, int)> periodOf) =>
            past.DistinctBy(b => periodOf(localTime(b.CreatedAt.ToDateTimeOffset()))).Take((int)count).Select(static b => b.Id);
    }

    /// <summary>
    /// The snapshots of a part that belong to expired backups, or to failed ones. Those from before all known backups stay: their
    /// manifests may be lost, and then they are the only copy.
    /// </summary>
    /// <param name="backups">All manifests before the deletion.</param>
    public static IEnumerable<string> UnusedParts(
        IEnumerable<BackupSnapshot> parts, IReadOnlyCollection<BackupSnapshot> backups, IEnumerable<BackupSnapshot> expired)
    {
        HashSet<string> known = [.. backups.Select(static b => b.BackupId)], gone = [.. expired.Select(static b => b.BackupId)];
        Google.Protobuf.WellKnownTypes.Timestamp oldest = backups.Min(static b => b.CreatedAt)!;
        return parts.Where(part => known.Contains(part.BackupId) ? gone.Contains(part.BackupId) : part.CreatedAt > oldest)
            .Select(static part => part.Id);
    }
}
