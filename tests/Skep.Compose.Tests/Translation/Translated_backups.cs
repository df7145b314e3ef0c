using Skep.V1;

namespace Skep.Compose.Tests.Translation;

public sealed class Translated_backups
{
    [Fact]
    public void Need_only_a_repository()
    {
        StackSpec stack = Of("{backup: {repository: offsite}, topics: orders}").Stack;

        var keep = new BackupRetention { Daily = 7, Weekly = 4, Monthly = 6 };
        Assert.Equal(new() { Repository = "offsite", Schedule = "0 3 * * *", Keep = keep }, stack.Backup);
        Assert.Equal(["orders"], stack.Topics);
    }

    [Fact]
    public void Are_off_if_the_variable_for_the_repository_is_not_set()
    {
        Translated result = Of("\n  backup:\n    repository: ${REPOSITORY:-}\n    schedule: '@hourly'");

        Assert.Empty(result.Errors);
        Assert.Null(result.Stack.Backup);
    }

    [Fact]
    public void Exclude_volumes_by_their_keys_and_directories_by_their_paths()
    {
        Translated result = Of("{backup: {repository: offsite, exclude: [cache, /mnt/media/, ./tmp, typo]}}");

        Assert.Equal(result.Container.Mounts.Select(static m => m.Source).Append("typo").Order(), result.Stack.Backup.Exclude.Order());
        Assert.Single(result.Warnings, static warning => warning.Contains("no service mounts \"typo\""));
    }

    [Theory]
    [InlineData("offsite", "x-skep: expected a mapping")]
    [InlineData("{backup: offsite}", "x-skep.backup: expected a mapping")]
    [InlineData("{backup: {schedule: '@daily'}}", "x-skep.backup.repository: expected the name")]
    [InlineData("{backup: {repository: /mnt/backup}}", "x-skep.backup.repository: expected the name")]
    [InlineData("{backup: {repository: a, schedule: nightly}}", "x-skep.backup.schedule: ")]
    [InlineData("{backup: {repository: a, keep: 7}}", "x-skep.backup.keep: expected a mapping")]
    [InlineData("{backup: {repository: a, keep: {daily: 0, weekly: 0, monthly: 0}}}", "at least one")]
    [InlineData("{backup: {repository: a, keep: {daily: 99999999999}}}", "expected up to 1000")]
    [InlineData("{backups: {repository: a}}", "x-skep.backups: not supported")]
    [InlineData("{topics: ['a b']}", "invalid topic")]
    public void With_a_mistake_are_an_error_and_not_silently_off(string extension, string error) =>
        Assert.Contains(error, Assert.Single(Of(extension).Errors));

    private static Translated Of(string extension) =>
        Translated.OfWeb("volumes: [cache:/a, /mnt/media:/b, ./tmp:/c]", rest: $"volumes: {{cache: }}\nx-skep: {extension}");
}
