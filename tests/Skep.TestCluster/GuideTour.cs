using System.Text.RegularExpressions;

namespace Skep.TestCluster;

/// <summary>Runs the "Quick start" section of a guide verbatim, in its own network and PID namespaces.</summary>
internal static partial class GuideTour
{
    private const string EndOfFence = "=== end of fence";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public static Task<string> ReadAsync(string path) => File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", path));

    /// <summary>The only C# fence in the quick start, or in the whole page if it has no such section.</summary>
    public static async Task<string> ProgramInAsync(string page) =>
        Assert.Single(await FencesAsync(page), f => f.Language == "csharp").Text;

    /// <summary>Runs the setup and the bash fences, and expects each text fence in the output of the fence before it.</summary>
    public static async Task FollowAsync(string page, string setup = "")
    {
        (string Language, string Text)[] fences = await FencesAsync(page);
        AssertOutput(fences, await RunAsync(setup + ScriptOf(fences)));
    }

    /// <summary>The bash fences, each followed by a mark in the output.</summary>
    public static string ScriptOf((string Language, string Text)[] fences) =>
        string.Concat(fences.Where(f => f.Language == "bash").Select(f => f.Text + $"echo '{EndOfFence}'\n"));

    /// <summary>Expects each text fence in the output of the bash fence before it.</summary>
    public static void AssertOutput((string Language, string Text)[] fences, string output)
    {
        string[] said = output.Split(EndOfFence);
        int bash = 0;
        foreach ((string language, string text) in fences)
        {
            bash += language == "bash" ? 1 : 0;
            if (language == "text")
            {
                string expected = string.Join(
                    ".*\n", text.TrimEnd().Split('\n').Select(l => Regex.Escape(l).Replace("…", ".*", StringComparison.Ordinal)));
                Assert.True(Regex.IsMatch(said[bash - 1], expected, RegexOptions.Singleline), $"expected:\n{text}in:\n{said[bash - 1]}");
            }
        }
    }

    /// <summary>The fences of the quick start, or of the whole page if it has no such section.</summary>
    public static async Task<(string Language, string Text)[]> FencesAsync(string page)
    {
        string text = await ReadAsync(page);
        string tour = Section().Match(text) is { Success: true } section ? section.Groups[1].Value : text;
        return [.. Fence().Matches(tour).Select(m => (m.Groups[1].Value, m.Groups[2].Value))];
    }

    // What is left of it when it ends, well or not, ends with its processes' namespace.
    private static async Task<string> RunAsync(string script)
    {
        string directory = Directory.CreateTempSubdirectory("skep-tour-").FullName;
        try
        {
            var environment = new Dictionary<string, string>
            {
                ["TMPDIR"] = directory,
                ["PATH"] = $"{Path.GetDirectoryName(Programs.Swarmd)}:{Environment.GetEnvironmentVariable("PATH")}",
            };
            string[] apart =
            [
                "--net",
                "--pid",
                "--fork",
                "--kill-child",
                "--mount-proc",
                "/bin/sh",
                "-c",
                "ip link set lo up && cd \"$0\" && exec bash -e -s",
                Repository.Root,
            ];
            Said said = await Shell.RunAsync("unshare", apart, script, environment, Timeout);
            Assert.True(
                said.Exit == 0,
                $"the tour ended with {said.Exit} in fence "
                + $"{said.Output.Split(EndOfFence).Length}:\n{said.Output}{said.Errors}\n{await LogsAsync(directory)}");
            return said.Output;
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"{e.Message}\n{await LogsAsync(directory)}", e);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static async Task<string> LogsAsync(string directory) =>
        string.Join(
            '\n',
            await Task.WhenAll(
                Directory.EnumerateFiles(directory, "*.log", SearchOption.AllDirectories).Select(
                    async f => $"--- {f}\n{await File.ReadAllTextAsync(f)}")));

    [GeneratedRegex("^## Quick start$(.*?)(?=^## |\\z)", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Section();

    [GeneratedRegex("^```(\\w+)\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Fence();
}
