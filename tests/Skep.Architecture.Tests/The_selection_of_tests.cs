namespace Skep.Architecture.Tests;

/// <summary>Which projects <c>./test --changed</c> runs, and which packages <c>./test</c> installs.</summary>
public sealed class The_selection_of_tests
{
    [Theory]
    [InlineData("src/Skep.Raft/Any.cs", "Skep.Store.Tests", "Skep.Sketches.Tests")]
    [InlineData("src/Skep.Supervisor/Protocol/Any.cs", "Skep.Agent.Tests", "Skep.Raft.Tests")]
    [InlineData("src/Skep.Display/Any.cs", "Skep.Acceptance", "Skep.Store.Tests")]
    [InlineData("src/Skep.Manager/Any.cs", "Skep.Cluster.Tests", "Skep.Raft.Tests")]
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

    [Theory]
    [InlineData("src/Skep.Offers/Any.cs", "Offers")]
    [InlineData("src/Skep.Offers/Any.cs\npackaging/any\ntests/Skep.Offers.Tests/Any.cs", "Install Offers")]
    [InlineData("src/Skep.Offers/Any.cs\nsrc/Skep.Raft/Any.cs", "all")]
    [InlineData("tests/Skep.TestCluster/Any.cs", "all")]
    [InlineData("tests/Skep.Acceptance/Refusals/Any.cs", "Refusals")]
    [InlineData("docs/start/getting-started.md", "Docs")]
    public void A_change_runs_the_acceptance_tests_of_its_areas(string files, string areas) =>
        Assert.Equal(areas.Split(' '), AreasOf(files));

    [Fact]
    public void A_change_to_an_acceptance_helper_runs_the_areas_that_use_it() =>
        Assert.Contains("Examples", AreasOf("tests/Skep.Acceptance/Networks/LanCluster.cs"));

    [Fact]
    public void The_table_of_areas_names_only_paths_that_exist()
    {
        IEnumerable<string[]> rows = File.ReadLines(Path.Combine(Repository.Root, "tests", "acceptance-areas.txt"))
            .Where(static line => !line.StartsWith('#'))
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        IEnumerable<string> paths =
            rows.SelectMany(static row => row[1..].Select(static area => $"tests/Skep.Acceptance/{area}").Append(row[0]));

        Assert.DoesNotContain(paths, static path => !Directory.Exists(Path.Combine(Repository.Root, path)));
    }

    [Fact]
    public void A_project_installs_only_its_own_packages()
    {
        Assert.Empty(PackagesOf("Skep.Raft.Tests"));
        Assert.Equal(["redis-server:redis-server"], PackagesOf("Skep.Sketches.Tests"));
    }

    [Fact]
    public void A_full_run_installs_every_package() => Assert.Equal(
        File.ReadLines(Path.Combine(Repository.Root, "tests", "packages.txt")).Count(static line => !line.StartsWith('#')),
        PackagesOf([.. TestProjects()]).Length);

    private static IEnumerable<string> TestProjects() =>
        Directory.GetDirectories(Path.Combine(Repository.Root, "tests"), "*.Tests")
            .Select(static directory => Path.GetFileName(directory)).Append("Skep.Acceptance");

    private static string[] AffectedBy(string file) =>
        [.. Lines(""". eng/changed.sh; affected_projects <<<"$1" """, file).Select(static path => Path.GetFileNameWithoutExtension(path))];

    private static string[] AreasOf(string files) => Lines(""". eng/changed.sh; affected_areas <<<"$1" """, files);

    private static string[] PackagesOf(params string[] arguments) => Lines("""root=$0; . eng/install.sh; packages_of "$@" """, arguments);

    private static string[] Lines(string script, params string[] arguments)
    {
        (int exitCode, string output) = Bash.Run(Repository.Root, script, arguments);
        Assert.Equal(0, exitCode);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
