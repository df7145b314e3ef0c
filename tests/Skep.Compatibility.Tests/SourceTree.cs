using System.Collections.Concurrent;
using System.Diagnostics;
using System.Formats.Tar;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Skep.Compatibility.Tests;

/// <summary>The text files of a release's commit, or of the working tree, by their paths in the repository.</summary>
internal sealed class SourceTree(IReadOnlyDictionary<string, string> files)
{
    private static readonly ConcurrentDictionary<string, SourceTree> Releases = new();

    /// <summary>The commit of each version in tests/releases.txt.</summary>
    public static IReadOnlyDictionary<string, string> Commits { get; } = File
        .ReadLines(Path.Combine(Repository.Root, "tests", "releases.txt"))
        .Where(static line => line is not ("" or ['#', ..]))
        .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .ToDictionary(static words => words[0], static words => words[1]);

    /// <summary>Today's C# files in src.</summary>
    public static SourceTree Current => field ??= new(Directory
        .EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
        .Select(static file => Path.GetRelativePath(Repository.Root, file))
        .Where(static path => path.Split('/') is not [_, _, "bin" or "obj", ..])
        .ToDictionary(static path => path, static path => File.ReadAllText(Path.Combine(Repository.Root, path))));

    public string this[string path] => files[path];

    /// <summary>Reads a release from git, where no later commit can change it. Without history, skips.</summary>
    public static SourceTree Read(string release) => Releases.GetOrAdd(release, ReadCommit);

    public IEnumerable<string> Paths(string directory, string suffix) => files.Keys.Where(path =>
        path.StartsWith(directory + "/", StringComparison.Ordinal) && path.EndsWith(suffix, StringComparison.Ordinal));

    public SyntaxNode Parse(string path) => CSharpSyntaxTree.ParseText(files[path], path: path).GetRoot();

    private static SourceTree ReadCommit(string release)
    {
        string commit = Commits[release];
        Assert.SkipUnless(
            Path.Exists(Path.Combine(Repository.Root, ".git")),
            $"release {release} is read from git, and this directory is not a clone");
        using Process lookup = StartGit("rev-parse", "--quiet", "--verify", commit + "^{commit}");
        if (lookup.StandardOutput.ReadToEnd().Length == 0)
        {
            using Process shallow = StartGit("rev-parse", "--is-shallow-repository");
            Assert.SkipWhen(
                shallow.StandardOutput.ReadToEnd().Trim() == "true",
                $"this shallow clone lacks release {release}: run git fetch --unshallow");
            Assert.Fail($"git cannot read commit {commit}, which tests/releases.txt gives for {release}");
        }

        var files = new Dictionary<string, string>();
        using Process archive = StartGit("archive", "--format=tar", commit, "src", "docs", "tests/Skep.Api.Tests");
        using var tar = new TarReader(archive.StandardOutput.BaseStream);
        while (tar.GetNextEntry() is { } entry)
        {
            bool isText = Path.GetExtension(entry.Name) is ".cs" or ".proto" or ".md" or ".golden";
            if (isText && entry.DataStream is not null)
            {
                using var text = new StreamReader(entry.DataStream, leaveOpen: true);
                files[entry.Name] = text.ReadToEnd();
            }
        }
        return new(files);
    }

    private static Process StartGit(params string[] arguments) => Process.Start(
        new ProcessStartInfo("git", ["-C", Repository.Root, .. arguments]) { RedirectStandardOutput = true })!;
}
