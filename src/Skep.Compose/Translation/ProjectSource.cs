using Google.Protobuf;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.Compose.Schema;
using Skep.Compose.Syntax;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary>Collects what a project was translated from, so that the same stack can be translated again elsewhere.</summary>
public static class ProjectSource
{
    /// <summary>Call it after the translation, which reads the files of secrets and configs.</summary>
    /// <exception cref="IOException">A file has become inaccessible.</exception>
    public static StackSource Of(ComposeProject project, IComposeFiles files)
    {
        UsedInputs used = project.Used;
        string root = RelativeBinds.Parents(used.ComposeFiles[0])
            .First(parent => used.Files.Keys.All(path => parent == "/" || HostBinds.IsWithin(path, parent)));
        return new()
        {
            Files =
            {
                used.Files.OrderBy(static file => file.Key, StringComparer.Ordinal).Select(file => new StackSource.Types.File
                {
                    Path = Relative(file.Key),
                    Data = ByteString.CopyFrom(file.Value),
                    Mode = files.Stat(file.Key).Mode & SourceRules.PermissionBits,
                }),
            },
            ComposeFiles = { used.ComposeFiles.Select(Relative) },
            Variables = VariablesOf(project),
            Profiles = { used.Profiles },
            VolumePaths = { InProject(used.VolumePaths) },
            FixedFiles = { used.Files.Keys.Where(IsFixed).Order(StringComparer.Ordinal) },
            HasBuilds = project.Root.Get("services").Pairs().Any(static service => service.Value.Get("build") is not null),
        };

        string Relative(string path) => Path.GetRelativePath(root, path);

        // The volume of a path outside the project may be named after its absolute path, which differs elsewhere.
        IEnumerable<string> InProject(IEnumerable<string> paths) => paths
            .Where(path => path != project.Directory && HostBinds.IsWithin(path, project.Directory))
            .Select(Relative).Order(StringComparer.Ordinal);

        // A fixed path may also be a host directory that merely contains the file, so only the file's own path counts.
        bool IsFixed(string file) => used.FixedPaths.Contains(Paths.Clean(file));
    }

    // The reader sets the project's name itself.
    private static string VariablesOf(ComposeProject project) => string.Concat(project.Used.VariableNames.Except(project.Used.SuppliedNames)
        .Where(name => name != Discovery.NameVariable && project.Variables.ContainsKey(name) && name.All(IsInNames))
        .Order(StringComparer.Ordinal)
        .Select(name => $"{name}={Quote(project.Variables[name])}\n"));

    private static bool IsInNames(char c) => char.IsLetterOrDigit(c) || c is '_' or '.' or '-' or '[' or ']';

    private static string Quote(string value)
    {
        if (value.All(static c => char.IsAsciiLetterOrDigit(c) || "_-.,:/@+=".Contains(c, StringComparison.Ordinal)))
        {
            return value;
        }
        IEnumerable<string> escaped = value.Select(static c => c switch
        {
            '\\' or '"' or '$' => $"\\{c}",
            '\n' => "\\n",
            '\r' => "\\r",
            _ => $"{c}",
        });
        return $"\"{string.Concat(escaped)}\"";
    }
}
