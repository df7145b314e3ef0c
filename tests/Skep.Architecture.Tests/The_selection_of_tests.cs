namespace Skep.Architecture.Tests;

/// <summary>Which projects <c>./test --changed</c> runs, and which packages <c>./test</c> installs.</summary>
public sealed class The_selection_of_tests
{
    [Theory]
    [InlineData("src/Skep.Raft/Any.cs", "Skep.Store.Tests", "Skep.Sketches.Tests")]
    [InlineData("src/Skep.Supervisor/Protocol/Any.cs", "Skep.Agent.Tests", "Skep.Raft.Tests")]
    [InlineData("src/Skep.Display/Any.cs", "Skep.Acceptance", "Skep.Manager.Tests")]
    [InlineData("web/console/any.ts", "Skep.WebConsole.Tests", "Skep.Store.Tests")]
    [InlineData("tests/Skep.Jute.Tests/Any.cs", "Skep.Jute.Tests", "Skep.Acceptance")]
    [InlineData("docs/architecture.md", "Skep.Architecture.Tests", "Skep.Raft.Tests")]
    public void A_change_runs_the_projects_that_depend_on_it_and_no_others(string file, string affected, string unaffected)
    {
        string[] projects = AffectedBy(file);

        Assert.Contains(affected, projects);
        Assert.DoesNotContain(unaffected, projects);
    }

    [Fact]
    public void A_change_to_a_shared_setting_runs_every_project() =>
        Assert.Empty(TestProjects().Except(AffectedBy("Directory.Build.props")));

    [Fact]
    public void Unit_tests_install_nothing() => Assert.Empty(PackagesOf(["unit", .. TestProjects()]));

    [Fact]
    public void A_project_installs_only_its_own_packages()
    {
        Assert.Empty(PackagesOf("full", "Skep.Raft.Tests"));
        Assert.Equal(["redis-server:redis-server"], PackagesOf("full", "Skep.Sketches.Tests"));
        Assert.Equal(["iproute2:/usr/sbin/ip"], PackagesOf("integration", "Skep.DataPlane.Tests"));
    }

    [Fact]
    public void A_full_run_installs_every_package() => Assert.Equal(
        File.ReadLines(Path.Combine(Repository.Root, "tests", "packages.txt")).Count(static line => !line.StartsWith('#')),
        PackagesOf(["full", .. TestProjects()]).Length);

    private static IEnumerable<string> TestProjects() =>
        Directory.GetDirectories(Path.Combine(Repository.Root, "tests"), "*.Tests")
            .Select(static directory => Path.GetFileName(directory)).Append("Skep.Acceptance");

    private static string[] AffectedBy(string file) =>
        [.. Lines(""". eng/changed.sh; affected_projects <<<"$1" """, file).Select(static path => Path.GetFileNameWithoutExtension(path))];

    private static string[] PackagesOf(params string[] arguments) => Lines(""". eng/testing.sh; packages_of "$@" """, arguments);

    private static string[] Lines(string script, params string[] arguments)
    {
        (int exitCode, string output) = Bash.Run(Repository.Root, script, arguments);
        Assert.Equal(0, exitCode);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
