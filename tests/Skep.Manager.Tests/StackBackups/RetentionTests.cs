using Google.Protobuf.WellKnownTypes;
using Skep.Manager.StackBackups;
using Skep.V1;

namespace Skep.Manager.Tests.StackBackups;

public sealed class RetentionTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 3, 0, 0, TimeSpan.Zero);
    private static readonly BackupRetention Usual = new() { Daily = 3, Weekly = 2, Monthly = 3 };

    [Fact]
    public void Nightly_backups_thin_out_to_days_weeks_and_months()
    {
        List<BackupSnapshot> kept = Run(Enumerable.Range(0, 120).Select(static day => Start.AddDays(day)), Usual);

        Assert.Equal(["02-28 03", "03-31 03", "04-26 03", "04-28 03", "04-29 03", "04-30 03"], kept.Select(static b => b.Id));
    }

    [Fact]
    public void A_backup_after_a_mistake_does_not_replace_those_of_the_same_day()
    {
        Assert.Equal(10, Run(Enumerable.Range(0, 10).Select(static hour => Start.AddHours(hour)), new() { Daily = 1 }).Count);
    }

    [Fact]
    public void A_pause_costs_no_backup()
    {
        Assert.Equal(3, Run([Start, Start.AddDays(1), Start.AddDays(300)], new() { Daily = 3 }).Count);
    }

    [Fact]
    public void A_backup_from_a_clock_that_was_ahead_stays_and_displaces_none()
    {
        List<BackupSnapshot> kept = Run([Start.AddDays(200), Start, Start.AddDays(1)], new() { Daily = 2 });

        Assert.Equal(3, kept.Count);
    }

    [Fact]
    public void Parts_go_with_their_backup_or_if_it_has_failed_but_not_if_its_manifest_may_be_lost()
    {
        BackupSnapshot lost = At(Start), old = At(Start.AddDays(1)), failed = At(Start.AddDays(2)), latest = At(Start.AddDays(3));

        IEnumerable<string> unused = Retention.UnusedParts([lost, old, failed, latest], backups: [old, latest], expired: [old]);

        Assert.Equal([old.Id, failed.Id], unused);
    }

    private static List<BackupSnapshot> Run(IEnumerable<DateTimeOffset> times, BackupRetention keep)
    {
        List<BackupSnapshot> backups = [];
        foreach (BackupSnapshot latest in times.Select(At))
        {
            backups.Add(latest);
            backups = [.. backups.Except(Retention.Expired(backups, latest, keep, static time => time.UtcDateTime))];
        }
        return backups;
    }

    private static BackupSnapshot At(DateTimeOffset time) =>
        new() { Id = $"{time:MM-dd HH}", BackupId = $"{time:O}", CreatedAt = time.ToTimestamp() };
}
