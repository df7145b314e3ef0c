using System.Globalization;
using CsCheck;
using Skep.Specs.Schedules;

namespace Skep.Specs.Tests;

public sealed class CronScheduleTests
{
    [Theory]
    [InlineData("0 3 * * *", "01-01 03:00:00", "01-02 03:00:00")]
    [InlineData(" */20  *\t* * * * ", "01-01 00:00:20", "01-01 00:00:40")]
    [InlineData("@daily", "01-02 00:00:00", "01-03 00:00:00")]
    [InlineData("@weekly", "01-03 00:00:00", "01-10 00:00:00")]
    [InlineData("0 0 L * *", "01-31 00:00:00", "02-28 00:00:00")]
    public void Lists_the_times_after_a_time(string expression, params string[] times) =>
        AssertTimes(expression, "", "01-01 00:00:00", times);

    [Theory]
    [InlineData("0 0 13 * FRI", "01-08 00:00:00", "01-13 00:00:00", "01-15 00:00:00")]
    [InlineData("0 0 0 8 * 5", "01-08 00:00:00", "01-15 00:00:00")]
    [InlineData("0 0 30 2 5", "02-05 00:00:00")]
    [InlineData("0 0 */2 * 5", "01-15 00:00:00", "01-29 00:00:00")]
    public void Either_day_field_matches_unless_one_starts_with_a_wildcard(string expression, params string[] times) =>
        AssertTimes(expression, "", "01-01 00:00:00", times);

    [Fact]
    [Needs("tzdata")]
    public void A_time_that_is_skipped_in_spring_occurs_when_the_clocks_change() =>
        AssertTimes("30 2 * * *", "Europe/Berlin", "03-27 00:00:00", "03-27 01:30:00", "03-28 01:00:00", "03-29 00:30:00");

    [Theory]
    [Needs("tzdata")]
    [InlineData("30 * * * *", "03-28 00:30:00", "03-28 01:30:00")]
    [InlineData("0,30 * * * *", "03-28 00:30:00", "03-28 01:00:00", "03-28 01:30:00")]
    public void An_hourly_schedule_gets_no_extra_run_in_spring(string expression, params string[] times) =>
        AssertTimes(expression, "Europe/Berlin", "03-28 00:00:00", times);

    [Fact]
    [Needs("tzdata")]
    public void A_time_that_is_repeated_in_autumn_occurs_once() =>
        AssertTimes("30 2 * * *", "Europe/Berlin", "10-31 00:00:00", "10-31 00:30:00", "11-01 01:30:00");

    [Fact]
    [Needs("tzdata")]
    public void An_interval_continues_through_the_repeated_hour() =>
        AssertTimes("30 * * * *", "Europe/Berlin", "10-31 00:00:00", "10-31 00:30:00", "10-31 01:30:00", "10-31 02:30:00");

    [Theory]
    [InlineData("", "", "expected five fields")]
    [InlineData("0 3 * *", "", "expected five fields")]
    [InlineData("@reboot", "", "expected five fields")]
    [InlineData("60 3 * * *", "", "between 0 and 59")]
    [InlineData("H 3 * * *", "", "H is not supported")]
    [InlineData("CRON_TZ=Asia/Tokyo 0 3 * * *", "", "--time-zone")]
    [InlineData("@every 5m", "", "*/5")]
    [InlineData("0 0 30 2 *", "", "never fires")]
    [InlineData("@daily", "Europe/Atlantis", "unknown time zone")]
    [InlineData("@daily", "Europe/BERLIN", "unknown time zone")]
    [InlineData("@daily", "Europe", "unknown time zone")]
    [InlineData("@daily", "../UTC", "unknown time zone")]
    [InlineData("@daily", "localtime", "unknown time zone")]
    [Needs("tzdata")]
    public void Says_what_is_wrong(string expression, string zone, string message) =>
        Assert.Contains(message, Assert.Throws<FormatException>(() => CronSchedule.Parse(expression, zone)).Message);

    [Fact]
    public void Any_text_is_rejected_or_has_a_next_time() =>
        Gen.OneOf(Gen.Const("*"), Gen.String[Gen.Char["0123*/-,?LW#@"], 1, 3]).Array[5, 6].ForAll(
            static fields =>
            {
                Exception? error = Record.Exception(
                    () => Assert.NotNull(CronSchedule.Parse(string.Join(' ', fields), "").NextAfter(At("01-01 00:00:00"))));
                Assert.True(error is null or FormatException, error?.ToString());
            },
            iter: 3000);

    private static DateTimeOffset At(string time) => DateTimeOffset.Parse($"2027-{time}Z", CultureInfo.InvariantCulture);

    private static void AssertTimes(string expression, string zone, string start, params string[] times)
    {
        var schedule = CronSchedule.Parse(expression, zone);
        Assert.Equal(times.Select(At), times.Prepend(start).SkipLast(1).Select(time => schedule.NextAfter(At(time))!.Value));
    }
}
