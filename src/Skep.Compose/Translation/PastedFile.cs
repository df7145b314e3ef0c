using System.Text;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary>Translates a compose file that arrives as text. No other file and no variable of this process is visible to it.</summary>
public static class PastedFile
{
    // Without a name in the request or the file, the stack is named after this directory.
    private const string Directory = "/stack";
    private const string FileName = "compose.yaml";

    /// <summary>Returns the stack, or the errors that prevent it. It does not throw on bad input.</summary>
    public static TranslateComposeResponse Translate(TranslateComposeRequest request)
    {
        var files = new MemoryFiles(new Dictionary<string, byte[]>
        {
            [$"{Directory}/{FileName}"] = Encoding.UTF8.GetBytes(request.Text),
            [$"{Directory}/.env"] = Encoding.UTF8.GetBytes(request.Variables),
        });
        var input = new ComposeInput(files, Directory)
        {
            Paths = [FileName],
            Name = request.Name.Length > 0 ? request.Name : null,
            Profiles = request.Profiles,
        };
        var problems = new Problems();
        ComposeProject? project = ComposeReader.Read(input, problems);
        StackSpec? stack = project is null ? null : StackTranslator.Translate(project, new NoFiles(), problems);
        foreach (Setting service in project is null ? [] : new Setting(project.Root, problems)["services"].Entries)
        {
            if (service["build"] is { Exists: true } build)
            {
                const string Advice = "a pasted file cannot be built; deploy it with swarmctl stack deploy";
                if (service["image"].IsSet)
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
        return new() { Stack = problems.HasErrors ? null : stack, Problems = { problems.All } };
    }

    // The user may have the files, so they must not count as missing: a missing directory would become an empty volume.
    private sealed class NoFiles : IComposeFiles
    {
        public FileEntry Stat(string path) => throw Unavailable();

        public byte[] Read(string path, int maxBytes) => throw Unavailable();

        public IEnumerable<string> List(string directory) => throw Unavailable();

        private static IOException Unavailable() => new("a pasted file cannot refer to other files, but swarmctl stack deploy can");
    }
}
