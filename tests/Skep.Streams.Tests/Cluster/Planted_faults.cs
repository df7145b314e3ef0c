namespace Skep.Streams.Tests.Cluster;

/// <summary>eng/plant-faults.sh is slow and seldom runs, so this test notices when the sources change under its faults.</summary>
public sealed class Planted_faults
{
    private static readonly string Lists = Path.Combine(Repository.Root, "tests", "Skep.Streams.Tests", "Cluster");

    public static TheoryData<string> ListNames =>
        [.. Directory.GetFiles(Lists, "planted-*.tsv").Select(static file => Path.GetFileName(file))];

    [Theory]
    [MemberData(nameof(ListNames))]
    public void Still_match_the_sources(string list)
    {
        // A fault is a name and edits, each of which applies to the result of those before it.
        string[] faults = File.ReadAllText(Path.Combine(Lists, list)).Split("\n\n")[1..];

        Assert.NotEmpty(faults);
        Assert.All(faults, static fault => Plant(fault.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
    }

    private static void Plant(string[] lines)
    {
        string[] edits = [.. lines.Where(static line => line.StartsWith('\t'))];
        Assert.NotEmpty(edits);
        Dictionary<string, string> edited = [];
        foreach (string edit in edits)
        {
            string[] columns = edit.Split('\t', StringSplitOptions.RemoveEmptyEntries);
            (string file, string text, string replacement) = (columns[0], columns[1], columns.ElementAtOrDefault(2) ?? "");
            string source = edited.GetValueOrDefault(file)
                ?? File.ReadAllText(Path.Combine(Repository.Root, "src", "Skep.Streams", file));
            int at = source.IndexOf(text, StringComparison.Ordinal);
            Assert.True(at >= 0, $"{file} does not have '{text}': update the fault '{lines[0]}'");
            edited[file] = source.Remove(at, text.Length).Insert(at, replacement);
        }
    }
}
