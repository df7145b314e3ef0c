using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Skep.Architecture.Tests;

/// <summary>The table in src/README.md says which projects a project may refer to; the project files are held to it.</summary>
public sealed partial class References_between_projects
{
    [Fact]
    public void Are_only_those_that_the_architecture_allows()
    {
        Dictionary<string, HashSet<string>> allowed = ReadTable();
        var broken = new List<string>();
        foreach (string file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.csproj", SearchOption.AllDirectories))
        {
            string project = Path.GetFileNameWithoutExtension(file);
            if (!allowed.TryGetValue(project, out HashSet<string>? mayUse))
            {
                broken.Add($"{project} has no row in the table of projects");
                continue;
            }
            broken.AddRange(References(file).Where(r => !mayUse.Contains(r)).Select(r => $"{project} must not use {r}"));
        }
        Assert.Empty(broken);
    }

    [Fact]
    public void Are_listed_for_projects_that_there_are()
    {
        Assert.Empty(ReadTable().Keys.Where(
            static project => !File.Exists(Path.Combine(Repository.Root, "src", project, project + ".csproj"))));
    }

    [Fact]
    public void Every_project_of_the_library_has_a_test_project()
    {
        // What a generator makes is tested with the project that it makes it for, and SwarmKit's contracts with ours.
        IEnumerable<string> projects = ReadTable().Keys
            .Where(static p => p.StartsWith("Skep.", StringComparison.Ordinal) && !p.EndsWith(".Generator", StringComparison.Ordinal))
            .Except(["Skep.SwarmKit"]);
        Assert.Empty(projects.Where(static project => !Directory.Exists(Path.Combine(Repository.Root, "tests", project + ".Tests"))));
    }

    [Fact]
    public void Every_package_in_use_is_explained_in_the_list_of_dependencies()
    {
        string list = File.ReadAllText(Path.Combine(Repository.Root, "docs", "dependencies.md"));
        IEnumerable<string> packages = XDocument.Load(Path.Combine(Repository.Root, "Directory.Packages.props"))
            .Descendants("PackageVersion").Select(p => p.Attribute("Include")!.Value);
        Assert.Empty(packages.Where(p => !list.Contains($"`{p}`", StringComparison.Ordinal)));
    }

    // Rows look like: | `Skep.Store` | its one idea | `Skep.Api`, `Skep.Raft` |
    private static Dictionary<string, HashSet<string>> ReadTable()
    {
        var table = new Dictionary<string, HashSet<string>>();
        foreach (string line in File.ReadLines(Path.Combine(Repository.Root, "src", "README.md")))
        {
            string[] cells = line.Split('|', StringSplitOptions.TrimEntries);
            if (cells.Length == 5 && Quoted().Match(cells[1]) is { Success: true } project && project.Length == cells[1].Length)
            {
                table[project.Groups[1].Value] = [.. Quoted().Matches(cells[3]).Select(m => m.Groups[1].Value)];
            }
        }
        Assert.NotEmpty(table);
        return table;
    }

    private static IEnumerable<string> References(string file) =>
        XDocument.Load(file).Descendants("ProjectReference")
            .Where(r => r.Attribute("ReferenceOutputAssembly")?.Value != "false")
            .Select(r => Path.GetFileNameWithoutExtension(r.Attribute("Include")!.Value.Replace('\\', '/')));

    [GeneratedRegex("`([A-Za-z.]+)`")]
    private static partial Regex Quoted();
}
