using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Compose.Schema;
using Skep.Compose.Syntax;

namespace Skep.Compose.Reading;

/// <summary>Chooses the files, the variables and the name, as Compose does.</summary>
internal static class Discovery
{
    public const string NameVariable = "COMPOSE_PROJECT_NAME";

    private static readonly string[] FileNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

    private static readonly string[] OverrideNames =
        ["compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"];

    /// <summary>Returns the absolute paths of at least one compose file, and the variables.</summary>
    public static (string[] Files, Dictionary<string, string> Variables) Find(ComposeInput input, Sources sources)
    {
        string[] Absolute(IEnumerable<string> paths) => [.. paths.Select(path => Paths.Join(input.WorkingDirectory, path))];
        string[] EnvFilesOf(string directory) => input.EnvFiles.Count > 0 ? Absolute(input.EnvFiles)
            : input.Environment.GetValueOrDefault("COMPOSE_DISABLE_ENV_FILE")?.ToUpperInvariant() is "1" or "TRUE" ? []
            : sources.DefaultEnvFile(directory);

        string[] files = Absolute(input.Paths);
        string start = files.Length > 0 ? Paths.Parent(files[0]) : Paths.Clean(input.WorkingDirectory);
        Dictionary<string, string> variables = sources.Variables(input.Environment, EnvFilesOf(start), null);
        if (files.Length > 0)
        {
            return (files, variables);
        }
        string separator = variables.GetValueOrDefault("COMPOSE_PATH_SEPARATOR") is { Length: > 0 } chosen ? chosen : ":";
        files = Absolute(variables.GetValueOrDefault("COMPOSE_FILE", "").Split(separator, StringSplitOptions.RemoveEmptyEntries));
        files = files.Length > 0 ? files : Search(start, sources);
        string directory = Paths.Parent(files[0]);
        return (files, directory == start ? variables : sources.Variables(variables, EnvFilesOf(directory), null));
    }

    public static string Name(ComposeInput input, IReadOnlyList<MapNode> documents, Scope scope)
    {
        (string directory, _, IReadOnlyDictionary<string, string> variables, Budget budget, _, _) = scope.File;
        var file = new Location(documents[0].At.File, 0);
        if ((input.Name ?? variables.GetValueOrDefault(NameVariable)) is { Length: > 0 } given)
        {
            // Unlike Compose, Docker's stacks may have capital letters in their names.
            return char.IsAsciiLetterOrDigit(given[0]) && given.All(static c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')
                ? given
                : throw new FatalException(
                    file,
                    $"invalid stack name {Nodes.Quote(given)}: expected letters, digits, \"_\" and \"-\", first a letter or digit");
        }
        // Problems in this value are reported when its file is read.
        string? written = documents.Select(static document => document.Text("name")).LastOrDefault(static name => name is { Length: > 0 });
        string name = Normalize(new Interpolation(variables.GetValueOrDefault, budget, new()).Apply(written ?? "", file));
        name = name != "" ? name : Normalize(directory[(directory.LastIndexOf('/') + 1)..]);
        return name != ""
            ? name
            : throw new FatalException(
                file, $"the directory {Nodes.Quote(directory)} gives no stack name; pass one, or add the key \"name\"");
    }

    private static string Normalize(string name) =>
        string.Concat(name.ToLowerInvariant().Where(static c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')).TrimStart('_', '-');

    private static string[] Search(string start, Sources sources)
    {
        for (string directory = start; ; directory = Paths.Parent(directory))
        {
            if (First(directory, FileNames, sources) is { } file)
            {
                return First(directory, OverrideNames, sources) is { } overriding ? [file, overriding] : [file];
            }
            if (directory is not ['/', _, ..])
            {
                throw new FatalException(
                    new(start, 0), "no compose.yaml or docker-compose.yml is in this directory or above it; name a file with -c");
            }
        }
    }

    private static string? First(string directory, string[] names, Sources sources)
    {
        string[] found = [.. names.Select(name => Paths.Join(directory, name)).Where(path => sources.KindOf(path) == FileKind.File)];
        foreach (string ignored in found.Skip(1))
        {
            sources.Problems.Warning(new(sources.NameOf(ignored), 0), $"this file is ignored, because {sources.NameOf(found[0])} exists");
        }
        return found.FirstOrDefault();
    }
}
