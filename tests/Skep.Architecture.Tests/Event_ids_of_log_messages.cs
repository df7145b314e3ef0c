using System.Text.RegularExpressions;

namespace Skep.Architecture.Tests;

/// <summary>Operators filter logs by event ID, so an ID must identify one message.</summary>
public sealed partial class Event_ids_of_log_messages
{
    [Fact]
    public void Are_given_and_unique()
    {
        // The client package logs in other applications, under its own IDs.
        ILookup<string, string> files = (
            from file in Repository.CodeFiles("src")
            where !file.Contains("/Skep.Coordination.Client/", StringComparison.Ordinal)
            from message in Message().Matches(File.ReadAllText(file))
            select (Id: message.Groups[1].Value, File: Path.GetFileName(file))).ToLookup(static m => m.Id, static m => m.File);

        Assert.NotEmpty(files);
        Assert.Empty(files[""]);
        Assert.Empty(files.Where(static id => id.Count() > 1).Select(static id => $"{id.Key}: {string.Join(", ", id)}"));
    }

    [GeneratedRegex(@"\[LoggerMessage\(\s*(?:EventId = )?(\d*)")]
    private static partial Regex Message();
}
