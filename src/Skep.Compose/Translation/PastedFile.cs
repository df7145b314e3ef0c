using System.Text;
using Skep.Api;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary>
/// Translates a compose file that arrives as text. It sees only the files of the source that is being edited, and no file or variable of
/// this process.
/// </summary>
public static class PastedFile
{
    // Without a name in the request or the file, the stack is named after this directory.
    private const string Directory = "/stack";
    private const string FileName = "compose.yaml";

    // No path of a source can be this one.
    private const string VariablesFile = "/.env";

    /// <summary>Returns the stack, or the errors that prevent it. It does not throw on bad input.</summary>
    /// <param name="request">Its edited source, if any, is valid.</param>
    public static TranslateComposeResponse Translate(TranslateComposeRequest request)
    {
        if (request.Edited?.FixedFiles is [var fixedFile, ..])
        {
            string message =
                $"the stack has read {UserText.Short(fixedFile)} on the machine that deployed it, so only swarmctl can deploy it";
            return new() { Problems = { new ComposeProblem { IsError = true, Message = message } } };
        }
        StackSource edited = request.Edited ?? new() { ComposeFiles = { FileName } };
        var contents = edited.Files.ToDictionary(static file => PathOf(file.Path), static file => file.Data.ToByteArray());
        contents[PathOf(edited.ComposeFiles[0])] = Encoding.UTF8.GetBytes(request.Text);

        // A pasted file may name its variables with env_file, too. They stay one file when it is edited.
        bool isOneFile = request.Edited is null
            || edited.Files.Any(file => file.Path == ".env" && file.Data.ToStringUtf8() == edited.Variables);
        string variablesFile = isOneFile ? PathOf(".env") : VariablesFile;
        contents[variablesFile] = Encoding.UTF8.GetBytes(request.Variables);
        var files = new MemoryFiles(contents);
        var input = new ComposeInput(files, Directory)
        {
            Paths = edited.ComposeFiles,
            Name = request.Name.Length > 0 ? request.Name : null,
            EnvFiles = [variablesFile],
            Profiles = request.Profiles,
        };
        var problems = new Problems();
        ComposeProject? project = ComposeReader.Read(input, problems);
        if (project is null)
        {
            return new() { Problems = { problems.All } };
        }
        project = project with { KnownVolumes = [.. edited.VolumePaths.Select(PathOf)] };
        var kept = new MemoryFiles(contents, edited.Files.ToDictionary(static file => PathOf(file.Path), static file => file.Mode));
        StackSpec? stack = StackTranslator.Translate(project, new OnlyKeptFiles(edited, kept), problems);
        ReportIgnoredKeys(project, problems, wasBuilt: edited.HasBuilds);
        if (problems.HasErrors)
        {
            return new() { Problems = { problems.All } };
        }

        // The variables stay as they were typed.
        StackSource source = new(ProjectSource.Of(project, kept)) { Variables = request.Variables };
        return new() { Stack = stack, Source = source, Problems = { problems.All } };
    }

    private static string PathOf(string file) => $"{Directory}/{file}";

    private static void ReportIgnoredKeys(ComposeProject project, Problems problems, bool wasBuilt)
    {
        foreach (Setting service in new Setting(project.Root, problems)["services"].Entries)
        {
            if (service["build"] is { Exists: true } build)
            {
                const string Advice = "a pasted file cannot be built; deploy it with swarmctl stack deploy";
                if (wasBuilt)
                {
                    build.Warning("ignored: the console builds nothing, so the service keeps the image that it had");
                }
                else if (service["image"].IsSet)
                {
                    build.Warning($"ignored: {Advice}, or push the image first");
                }
                else
                {
                    build.Error($"{Advice}, or push the image with swarmctl image push and name it with the key image");
                }
            }
            if (service["pull_policy"] is { Text: "always" } policy)
            {
                policy.Warning(
                    "ignored: the console resolves only new tags, so an unchanged service keeps its image; change the tag, or use "
                    + "swarmctl stack deploy");
            }
        }
    }

    // The user may have other files, so they must not count as missing: a missing directory would become an empty volume.
    private sealed class OnlyKeptFiles(StackSource source, MemoryFiles files) : IComposeFiles
    {
        private readonly HashSet<string> _volumes = [.. source.VolumePaths.Select(PathOf)];

        public FileEntry Stat(string path) => _volumes.Contains(path) ? new(FileKind.Missing) : files.Stat(Require(path));

        public byte[] Read(string path, int maxBytes) => files.Read(Require(path), maxBytes);

        public IEnumerable<string> List(string directory) => files.List(Require(directory));

        private string Require(string path)
        {
            if (source.Files.Count == 0)
            {
                throw new IOException("a pasted file cannot refer to other files, but swarmctl stack deploy can");
            }

            // A directory that has a compose file has more than was kept.
            bool isKept = path.StartsWith(Directory + "/", StringComparison.Ordinal) && files.Stat(path).Kind != FileKind.Missing
                && !source.ComposeFiles.Any(file => PathOf(file).StartsWith(path + "/", StringComparison.Ordinal));
            return isKept ? path : throw new IOException("it is not among the files that the stack has kept; use swarmctl stack deploy");
        }
    }
}
