using System.Text;
using Docker.Swarmkit.V1;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.Compose.Translation;
using Skep.V1;

namespace Skep.Compose.Tests.Translation;

/// <summary>The result of reading and translating a file as the stack "shop".</summary>
internal sealed record Translated(StackSpec? Result, IReadOnlyList<ComposeProblem> Problems)
{
    public StackSpec Stack => Result ?? throw new InvalidOperationException(string.Join('\n', Errors));

    public ServiceSpec Web => Service("web").Spec;

    public ContainerSpec Container => Web.Task.Container;

    public List<string> Errors => Messages(areErrors: true);

    public List<string> Warnings => Messages(areErrors: false);

    public static Translated Of(string yaml, ProjectFiles? files = null, DirectoryFacts? directories = null)
    {
        files = (files ?? new()).With("compose.yaml", yaml);
        var problems = new Problems();
        ComposeProject? project = ComposeReader.Read(new(files, files.Directory) { Name = "shop" }, problems);
        Assert.True(project is not null, string.Join('\n', problems.All));
        var own = new Problems();
        return new(StackTranslator.Translate(project, files, own, builds: null, directories), own.All);
    }

    /// <summary>Translates a service "web" with these keys, which begin in line 4.</summary>
    public static Translated OfWeb(string keys, ProjectFiles? files = null, string rest = "") =>
        Of($"services:\n  web:\n    image: nginx\n    {keys.ReplaceLineEndings("\n    ")}\n{rest}", files);

    public StackService Service(string key) => Stack.Services.Single(service => service.Spec.Annotations.Name == $"shop_{key}");

    private List<string> Messages(bool areErrors) =>
        [.. Problems.Where(problem => problem.IsError == areErrors).Select(static p => $"{p.File}:{p.Line}: {p.Message}")];
}

/// <summary>A project's directory in memory, with modes, empty directories and sockets.</summary>
internal sealed class ProjectFiles(string directory = "/opt/shop") : IComposeFiles
{
    private readonly Dictionary<string, (FileEntry Entry, byte[] Data)> _entries = [];

    public string Directory => directory;

    public ProjectFiles With(string name, string text, string mode = "644")
    {
        byte[] data = Encoding.UTF8.GetBytes(text);
        _entries[Path.GetFullPath(name, directory)] = (new(FileKind.File, data.Length, Convert.ToUInt32(mode, 8)), data);
        return this;
    }

    public ProjectFiles With(string name, FileKind kind)
    {
        _entries[Path.GetFullPath(name, directory)] = (new(kind), []);
        return this;
    }

    public FileEntry Stat(string path) =>
        _entries.TryGetValue(path, out (FileEntry Entry, byte[]) known) ? known.Entry
        : new(List(path).Any() ? FileKind.Directory : FileKind.Missing);

    public byte[] Read(string path, int maxBytes) => Stat(path) switch
    {
        { Kind: not FileKind.File } => throw new IOException("no such file"),
        { SizeBytes: var size } when size > maxBytes => throw new IOException($"larger than {maxBytes} bytes"),
        _ => _entries[path].Data,
    };

    public IEnumerable<string> List(string directory) => _entries.Keys
        .Where(path => path.StartsWith(directory + "/", StringComparison.Ordinal))
        .Select(path => path[(directory.Length + 1)..].Split('/')[0]).Distinct();
}
