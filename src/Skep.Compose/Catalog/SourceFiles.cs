using System.Security.Cryptography;
using Google.Protobuf;
using Skep.Api;
using Skep.Compose.Model;
using Skep.Compose.Syntax;
using Skep.V1;
using File = Skep.V1.StackSource.Types.File;

namespace Skep.Compose.Catalog;

/// <summary>Finds the packages among the files of a source: each directory with a package's compose file, or with a template.</summary>
public static class SourceFiles
{
    public const int MaxBytes = 3584 * 1024;
    public const int MaxFiles = 10_000;

    private const int MaxDescriptionLength = 300;
    private const int MaxTags = 10;

    /// <summary>The files of the packages that ship with Skep.</summary>
    public static IReadOnlyList<File> BuiltIn => field ??= ReadBuiltIn();

    /// <summary>Of a directory tree, the paths that belong to a package or template. Logos and the like are left out.</summary>
    public static List<string> Select(IReadOnlyCollection<string> paths)
    {
        Dictionary<string, bool> isTemplate = FindDirectories(paths);
        return [.. paths.Where(path => DirectoryOf(path, isTemplate) is { } directory
            && (!isTemplate[directory] || DokployTemplate.Files.Contains(path[directory.Length..])))];
    }

    /// <summary>Describes the packages, by name.</summary>
    /// <param name="warnings">Gets a line for each directory that is left out.</param>
    public static List<CatalogEntry> Describe(IReadOnlyCollection<File> files, ICollection<string> warnings)
    {
        var byPath = files.ToDictionary(static file => file.Path);
        SortedDictionary<string, CatalogEntry> entries = new(StringComparer.Ordinal);
        foreach ((string directory, bool isTemplate) in FindDirectories(byPath.Keys).OrderBy(static d => d.Key, StringComparer.Ordinal))
        {
            try
            {
                CatalogEntry entry = isTemplate
                    ? DokployTemplate.Describe(directory, byPath.GetValueOrDefault(directory + DokployTemplate.MetaFile))
                    : Describe(byPath[directory + Package.ComposeFile]);
                if (!ObjectNames.IsPlain(entry.Name) || !entries.TryAdd(entry.Name, Shorten(entry, directory)))
                {
                    warnings.Add($"{UserText.Short(directory)} is left out: its name is missing, invalid or taken");
                }
            }
            catch (FatalException e)
            {
                warnings.Add($"{UserText.Short(directory)} is left out: {e.At}: {e.Message}");
            }
        }
        return [.. entries.Values];
    }

    /// <summary>The files of a package, relative to its directory.</summary>
    public static List<File> Of(CatalogEntry entry, IEnumerable<File> files) =>
    [
        .. files.Where(file => file.Path.StartsWith(entry.Directory, StringComparison.Ordinal))
            .Select(file => new File(file) { Path = file.Path[entry.Directory.Length..] }),
    ];

    public static string DigestOf(IEnumerable<File> files)
    {
        var sorted = new StackSource { Files = { files.OrderBy(static file => file.Path, StringComparer.Ordinal) } };
        return "sha256:" + Convert.ToHexStringLower(SHA256.HashData(sorted.ToByteArray()));
    }

    // The keys are empty, or end with a slash. A directory inside a package is a part of that.
    private static Dictionary<string, bool> FindDirectories(IEnumerable<string> paths)
    {
        Dictionary<string, bool> isTemplate = [];
        foreach (string path in paths.OrderBy(static path => path.Length - Path.GetFileName(path).Length))
        {
            string name = Path.GetFileName(path);
            if (name is Package.ComposeFile or DokployTemplate.SettingsFile && DirectoryOf(path, isTemplate) is null)
            {
                isTemplate[path[..^name.Length]] = name == DokployTemplate.SettingsFile;
            }
        }
        return isTemplate;
    }

    private static string? DirectoryOf(string path, Dictionary<string, bool> directories) =>
        path.Index().Where(static letter => letter.Item == '/').Select(slash => path[..(slash.Index + 1)]).Prepend("")
            .FirstOrDefault(directories.ContainsKey);

    private static CatalogEntry Describe(File compose)
    {
        ComposeNode? keys = Package.DocumentsOf(compose).Select(static document => document.Get("x-skep")).LastOrDefault(HasName);
        return new()
        {
            Name = keys.Text("name") ?? "",
            Version = keys.Text("version") ?? "",
            Description = keys.Text("description") ?? "",
            Tags = { keys.Get("tags").Items().Select(static tag => tag.Text() ?? "") },
        };

        static bool HasName(ComposeNode? keys) => keys.Get("name") is not null;
    }

    private static CatalogEntry Shorten(CatalogEntry entry, string directory) => new()
    {
        Name = entry.Name,
        Version = UserText.Short(entry.Version),
        Description = Nodes.Shorten(entry.Description, MaxDescriptionLength),
        Tags = { entry.Tags.Take(MaxTags).Select(UserText.Short) },
        IsUntested = entry.IsUntested,
        Directory = directory,
    };

    private static List<File> ReadBuiltIn()
    {
        const string Prefix = "catalog/";
        System.Reflection.Assembly assembly = typeof(SourceFiles).Assembly;
        string[] names = assembly.GetManifestResourceNames();
        return [.. names.Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)).Select(name =>
        {
            using Stream content = assembly.GetManifestResourceStream(name)!;
            return new File { Path = name[Prefix.Length..], Data = ByteString.FromStream(content), Mode = Package.FileMode };
        })];
    }
}
