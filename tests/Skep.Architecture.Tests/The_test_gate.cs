using System.Text.RegularExpressions;

namespace Skep.Architecture.Tests;

/// <summary>How <c>./test</c> judges the results of a project: it must not pass without testing.</summary>
public sealed partial class The_test_gate : IDisposable
{
    private const string Script =
        """
        say() { printf '%s\n' "$*"; }
        log=$PWD/log
        . "$0/eng/testing.sh"
        forbid_skips=$1
        cp results/* log
        start_tests() { echo "ran again: ${*:3}"; count "$1" 0; }
        check() { count Example 0; rerun_setup_timeouts Example; }
        phase first check
        echo "the next phase"
        summary
        """;

    private const string SetupTimeout = "Skep.TestCluster.SetupTimeoutException";

    private readonly string _root = Directory.CreateTempSubdirectory("skep-gate-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Passes_when_every_test_ran() => Assert.Equal((0, "2 passed, 0 failed, 0 skipped"), Verdict(Run(full: true, skipped: [])));

    [Fact]
    public void Fails_a_full_run_on_a_skipped_test_and_names_it()
    {
        (int ExitCode, string Output) run = Run(full: true, skipped: ["Needs_root"]);

        Assert.Equal((1, "2 passed, 1 failed, 0 skipped"), Verdict(run));
        Assert.Contains("Example.Tests.Needs_root was skipped", run.Output, StringComparison.Ordinal);
        Assert.Contains("tests/allowed-skips.txt", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Lets_other_runs_skip() =>
        Assert.Equal((0, "2 passed, 0 failed, 1 skipped"), Verdict(Run(full: false, skipped: ["Needs_root"])));

    [Fact]
    public void Lets_a_full_run_skip_every_case_of_a_listed_test() => Assert.Equal(
        (0, "2 passed, 0 failed, 2 skipped"),
        Verdict(Run(full: true, skipped: ["Needs_a_card", "Needs_a_card"], allowed: "Example.Tests.Needs_a_card: CI has none")));

    [Theory]
    [InlineData("Example.Tests.Needs_root")]
    [InlineData("Example.Tests.Needs_root: ")]
    [InlineData("# Example.Tests.Needs_root: commented out")]
    [InlineData("Example.Tests.Needs_root_too: another test")]
    [InlineData("Example.Tests: a whole class")]
    public void Accepts_only_an_entry_with_the_exact_name_and_a_reason(string entry) =>
        Assert.Equal(1, Run(full: true, skipped: ["Needs_root"], allowed: entry).ExitCode);

    [Fact]
    public void Fails_a_full_run_on_a_skip_that_the_result_file_does_not_name() => Assert.Equal(
        1, Run(full: true, skipped: [], counts: "Total: 3, Errors: 0, Failed: 0, Skipped: 1, Not Run: 0, Time: 0.2s").ExitCode);

    [Fact]
    public void Fails_a_full_run_on_a_test_that_runs_only_on_request() => Assert.Equal(
        1, Run(full: true, skipped: [], counts: "Total: 3, Errors: 0, Failed: 0, Skipped: 0, Not Run: 1, Time: 0.2s").ExitCode);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Fails_when_a_project_ran_no_test(bool full)
    {
        (int ExitCode, string Output) run = Run(full, skipped: [], counts: "Total: 0");

        Assert.Equal((1, "0 passed, 1 failed, 0 skipped"), Verdict(run));
        Assert.Contains("Example ran no test", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Runs_a_test_again_that_timed_out_during_its_setup_and_lists_it_as_flaky()
    {
        (int ExitCode, string Output) run = RunFailing([SetupTimeout], failsAgain: false);

        Assert.Equal((0, "3 passed, 0 failed, 0 skipped"), Verdict(run));
        Assert.Contains("ran again: -method Example.Tests.Failed0\n", run.Output, StringComparison.Ordinal);
        Assert.Matches(@"Flaky.*\n +Example.Tests.Failed0", run.Output);
    }

    [Fact]
    public void Fails_when_that_test_fails_again() =>
        Assert.Equal((1, "2 passed, 1 failed, 0 skipped"), Verdict(RunFailing([SetupTimeout], failsAgain: true)));

    [Theory]
    [InlineData("Xunit.Sdk.EqualException")]
    [InlineData("System.TimeoutException")]
    [InlineData(SetupTimeout, "Xunit.Sdk.EqualException")]
    public void Stops_after_any_other_failure(params string[] exceptions)
    {
        (int ExitCode, string Output) run = RunFailing(exceptions, failsAgain: false);

        Assert.Equal((1, $"2 passed, {exceptions.Length} failed, 0 skipped"), Verdict(run));
        Assert.DoesNotMatch("ran again|the next phase", run.Output);
    }

    [Fact]
    public void Lists_only_tests_that_exist_and_a_reason_for_each()
    {
        string[] entries = File.ReadAllLines(Path.Combine(Repository.Root, "tests", "allowed-skips.txt"));

        Assert.DoesNotContain(entries, static line => line.Length > 0 && line[0] != '#' && !NamesATest(Entry().Match(line)));

        static bool NamesATest(Match entry) => entry.Success && Repository.CodeFiles("tests").Select(File.ReadAllText).Any(
            code => code.Contains($"class {entry.Groups[1]}", StringComparison.Ordinal)
                && code.Contains($" {entry.Groups[2]}(", StringComparison.Ordinal));
    }

    private static (int, string) Verdict((int ExitCode, string Output) run) => (run.ExitCode, run.Output.TrimEnd().Split('\n')[^1]);

    // Two tests have passed.
    private (int ExitCode, string Output) Run(bool full, string[] skipped, string allowed = "", string? counts = null)
    {
        counts ??= $"Total: {2 + skipped.Length}, Errors: 0, Failed: 0, Skipped: {skipped.Length}, Not Run: 0, Time: 0.2s";
        Write("tests/allowed-skips.txt", allowed + "\n");
        WriteResults(
            "Example", counts, [Test("First", "Pass"), .. skipped.Select(static method => Test(method, "Skip")), Test("Second", "Pass")]);
        return Bash.Run(_root, Script, full ? "1" : "");
    }

    // Two tests have passed, and one has failed with each exception.
    private (int ExitCode, string Output) RunFailing(string[] exceptions, bool failsAgain)
    {
        IEnumerable<string> failed =
            exceptions.Select(static (type, i) => Test($"Failed{i}", "Fail", $"<failure exception-type=\"{type}\" />"));
        WriteResults(
            "Example",
            $"Total: {2 + exceptions.Length}, Failed: {exceptions.Length}",
            [Test("First", "Pass"), .. failed, Test("Last", "Pass")]);
        WriteResults("Example.again", $"Total: 1, Failed: {(failsAgain ? 1 : 0)}", [Test("Failed0", failsAgain ? "Fail" : "Pass")]);
        return Bash.Run(_root, Script, "1");
    }

    // The files have the form that xunit writes.
    private void WriteResults(string run, string counts, string[] tests)
    {
        Directory.CreateDirectory(Path.Combine(_root, "log"));
        Write($"results/{run}.txt", $"=== TEST EXECUTION SUMMARY ===\n   Example  {counts}\n");
        Write($"results/{run}.xml", $"<assemblies><assembly><collection>{string.Concat(tests)}</collection></assembly></assemblies>");
    }

    private static string Test(string method, string result, string content = "") =>
        $"""
        <test id="1" name="Example.Tests.{method}(x: 1)" result="{result}" time="0.1" type="Example.Tests" method="{method}">
        {content}</test>
        """;

    private void Write(string name, string text)
    {
        string path = Path.Combine(_root, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    [GeneratedRegex(@"^[\w.+]+[.+](\w+)\.(\w+): +\S")]
    private static partial Regex Entry();
}
