using System.Text.RegularExpressions;

namespace Skep.Architecture.Tests;

/// <summary>
/// The top-level folders of a project stand on one another in one direction, so that each can be read without those that use it.
/// </summary>
public sealed partial class References_between_folders
{
    private const string Manager = "Skep.Manager";

    // Each area of the manager may use only those before it.
    private static readonly List<string> Areas =
        ["Core", "Tasks", "Nodes", "Quorum", "Storage", "Traffic", "Control", "Status", "Deployments"];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Never_lead_back_to_where_they_began(string project) => AssertNoCycle(FindReferences(project, depth: 1));

    [Fact]
    public void Never_lead_back_between_the_features_of_the_manager() => AssertNoCycle(FindReferences(Manager, depth: 2));

    [Fact]
    public void Lead_from_an_area_of_the_manager_only_to_earlier_ones()
    {
        IEnumerable<string> folders = Repository.CodeFiles(Path.Combine("src", Manager))
            .Select(static file => SourceFile.Read(Manager, file, depth: 1).Directory).Where(static folder => folder.Length > 0);
        IEnumerable<string> forward =
            from user in FindReferences(Manager, depth: 1)
            from used in user.Value
            where Areas.IndexOf(used.Key) > Areas.IndexOf(user.Key)
            select used.Value;

        Assert.Equal(Areas.Order(), folders.Distinct().Order());
        Assert.Empty(forward);
    }

    [Fact]
    public void Have_the_order_that_the_README_of_the_manager_states()
    {
        string readme = File.ReadAllText(Path.Combine(Repository.Root, "src", Manager, "README.md"));

        Assert.Equal(Areas, AreaRow().Matches(readme).Select(static match => match.Groups[1].Value));
    }

    public static TheoryData<string> Projects() =>
        [.. System.IO.Directory.EnumerateDirectories(Path.Combine(Repository.Root, "src"))
            .Select(static directory => Path.GetFileName(directory)).Order()];

    // From a folder to those that it uses, each with one place where it does.
    private static Dictionary<string, Dictionary<string, string>> FindReferences(string project, int depth)
    {
        SourceFile[] files =
        [
            .. Repository.CodeFiles(Path.Combine("src", project)).Select(file => SourceFile.Read(project, file, depth))
                .Where(static file => file.Directory.Length > 0),
        ];
        ILookup<string, SourceFile> declaredIn = files
            .SelectMany(static file => file.Types.Select(type => (type, file)))
            .ToLookup(static declared => declared.type, static declared => declared.file);

        var references = new Dictionary<string, Dictionary<string, string>>();
        foreach (SourceFile file in files)
        {
            foreach ((string qualifier, string name) in file.Names)
            {
                foreach (SourceFile used in declaredIn[name].Where(used => used.Directory != file.Directory))
                {
                    if (file.CanMean(used.Namespace, qualifier))
                    {
                        references.TryAdd(file.Directory, []);
                        references[file.Directory].TryAdd(used.Directory, $"{file.Directory}/{file.Name} uses {used.Directory}'s {name}");
                    }
                }
            }
        }
        return references;
    }

    private static void AssertNoCycle(Dictionary<string, Dictionary<string, string>> references)
    {
        string[] found =
            [.. references.Keys.Order(StringComparer.Ordinal).Select(directory => WayBack(directory, references)).OfType<string>()];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    // The shortest one.
    private static string? WayBack(string start, Dictionary<string, Dictionary<string, string>> references)
    {
        var ways = new Queue<(string Directory, string Way)>([(start, "")]);
        var seen = new HashSet<string>();
        while (ways.TryDequeue(out (string Directory, string Way) at))
        {
            foreach ((string next, string place) in references.GetValueOrDefault(at.Directory) ?? [])
            {
                string way = at.Way.Length == 0 ? place : $"{at.Way}; {place}";
                if (next == start)
                {
                    return way;
                }
                if (seen.Add(next))
                {
                    ways.Enqueue((next, way));
                }
            }
        }
        return null;
    }

    /// <summary>What this test knows of a file: no more than its text tells, which is quick and needs no compiler.</summary>
    /// <param name="Directory">The folder at the depth in question; "" for a file above that depth.</param>
    /// <param name="Usings">The namespaces that it uses.</param>
    /// <param name="Types">The types that it declares, without nested ones.</param>
    /// <param name="Names">Names that can be those of types, each with the last part of a namespace where one stands before it.</param>
    private sealed record SourceFile(
        string Directory,
        string Name,
        string Namespace,
        HashSet<string> Usings,
        string[] Types,
        HashSet<(string Qualifier, string Name)> Names)
    {
        public static SourceFile Read(string project, string path, int depth)
        {
            string[] below = Path.GetRelativePath(Path.Combine(Repository.Root, "src", project), path).Split('/');
            string code = CommentOrText().Replace(File.ReadAllText(path), "\"\"");
            return new SourceFile(
                below.Length > depth ? string.Join('/', below[..depth]) : "",
                below[^1],
                NamespaceLine().Match(code).Groups[1].Value,
                [.. UsingLine().Matches(code).Select(static match => match.Groups[1].Value)],
                [.. TypeDeclaration().Matches(code).Select(static match => match.Groups[1].Value)],
                [.. NameOfType().Matches(code).SelectMany(static match => Parts(match.Value))]);
        }

        // Of Tree.Session it is Tree, and Session in a namespace that ends with Tree.
        private static IEnumerable<(string Qualifier, string Name)> Parts(string name)
        {
            string[] parts = name.Split('.');
            return parts.Select((part, i) => (i == 0 ? "" : parts[i - 1], part));
        }

        /// <summary>Whether a name in this file can be that of a type in a namespace.</summary>
        public bool CanMean(string declaredIn, string qualifier) => qualifier.Length > 0
            ? declaredIn.EndsWith("." + qualifier, StringComparison.Ordinal)
            : $"{Namespace}.".StartsWith($"{declaredIn}.", StringComparison.Ordinal) || Usings.Contains(declaredIn);
    }

    [GeneratedRegex(
        """//[^\n]*|/\*.*?\*/|\"{3,}.*?\"{3,}|@"(?:""|[^"])*"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\])+'""",
        RegexOptions.Singleline)]
    private static partial Regex CommentOrText();

    [GeneratedRegex(@"^\| `(\w+)/` \|", RegexOptions.Multiline)]
    private static partial Regex AreaRow();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();

    [GeneratedRegex(@"^(?:global )?using (?:static )?([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex UsingLine();

    [GeneratedRegex(
        @"^(?:\w+ )*(?:class|struct|interface|enum|record|delegate [\w<>\[\]?., ]+?) ([A-Z]\w*)",
        RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();

    // Not a name that is declared (Type Name), nor one that is set (Name = value), nor a member of something (value.Name).
    [GeneratedRegex(
        @"(?<![.\w]|\b[A-Z]\w* |\b(?:bool|byte|char|double|int|long|object|string|uint|ulong|ushort|void) |\S[>\]?] )"
        + @"[A-Z]\w*(?:\.[A-Z]\w*)*\b(?! =[^=>])")]
    private static partial Regex NameOfType();
}
