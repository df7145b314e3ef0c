using System.Text.RegularExpressions;

namespace Skep.Architecture.Tests;

public sealed partial class Links_in_the_docs
{
    private static readonly string[] Generated = ["bin", "obj", "artifacts", "node_modules"];

    [Fact]
    public void Point_to_existing_files_and_headings()
    {
        string[] broken =
        [
            .. from page in Pages(Repository.Root)
               from link in Links(page)
               where !Path.Exists(link.Target) || (link.Anchor != "" && !Anchors(link.Target).Contains(link.Anchor))
               select $"{Relative(page)} links to {Relative(link.Target)}#{link.Anchor}".TrimEnd('#'),
        ];
        Assert.True(broken.Length == 0, string.Join('\n', broken));
    }

    [Fact]
    public void Reach_every_page_from_the_readme()
    {
        var reached = new HashSet<string>();
        var pending = new Stack<string>([Path.Combine(Repository.Root, "README.md")]);
        while (pending.TryPop(out string? path))
        {
            // A link to a directory reaches the pages that it lists.
            IEnumerable<string> next = !reached.Add(path) ? []
                : Directory.Exists(path) ? Directory.EnumerateFiles(path, "*.md")
                : IsPage(path) ? Links(path).Select(static link => link.Target)
                : [];
            next.ToList().ForEach(pending.Push);
        }

        string[] orphans = [.. Pages(Repository.Root).Except(reached).Select(Relative)];
        Assert.True(orphans.Length == 0, $"no link leads to {string.Join(", ", orphans)}");
    }

    private static IEnumerable<string> Pages(string directory) =>
        Directory.EnumerateFiles(directory, "*.md").Concat(
            Directory.EnumerateDirectories(directory)
                .Where(static child => Path.GetFileName(child) is [not '.', ..] name && !Generated.Contains(name))
                .SelectMany(Pages));

    private static IEnumerable<(string Target, string Anchor)> Links(string page) =>
        from match in RelativeLink().Matches(InlineCode().Replace(Prose(page), ""))
        let path = match.Groups["path"].Value
        select (path == "" ? page : Path.GetFullPath(path.TrimEnd('/'), Path.GetDirectoryName(page)!), match.Groups["anchor"].Value);

    // GitHub's rule: lowercase, no punctuation, and hyphens for spaces.
    private static IEnumerable<string> Anchors(string path) =>
        from heading in Heading().Matches(IsPage(path) ? Prose(path) : "")
        select Punctuation().Replace(heading.Groups[1].Value.ToLowerInvariant(), "").Replace(' ', '-');

    private static bool IsPage(string path) => path.EndsWith(".md", StringComparison.Ordinal) && File.Exists(path);

    private static string Prose(string page) => Fence().Replace(File.ReadAllText(page), "");

    private static string Relative(string path) => Path.GetRelativePath(Repository.Root, path);

    [GeneratedRegex(@"\]\((?!\w+:)(?<path>[^)#\s]*)(#(?<anchor>[^)\s]*))?\)")]
    private static partial Regex RelativeLink();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Punctuation();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Fence();

    [GeneratedRegex("`[^`\n]*`")]
    private static partial Regex InlineCode();
}
