using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Compose.Schema;
using Skep.Compose.Syntax;

namespace Skep.Compose.Reading;

/// <summary>The text files of one read, by absolute path. Each is read once, and charged to the budget at every use.</summary>
/// <remarks>Methods throw a <see cref="FatalException"/> at the line that refers to the file.</remarks>
internal sealed class Sources(ComposeInput input, Problems problems)
{
    private readonly Dictionary<string, (byte[] Bytes, string Text)> _contents = [];
    private readonly string _prefix = Paths.Clean(input.WorkingDirectory).TrimEnd('/') + "/";

    public Budget Budget { get; } = new();

    public Problems Problems => problems;

    public UsedInputs Used { get; } = new();

    /// <summary>The name in messages: relative to the working directory if the file is below it.</summary>
    public string NameOf(string path) =>
        Nodes.Shorten(path.StartsWith(_prefix, StringComparison.Ordinal) ? path[_prefix.Length..] : path, 400);

    /// <param name="reachedFrom">The base of the path that led to the directory.</param>
    public Scope ScopeOf(string directory, PathBase reachedFrom, IReadOnlyDictionary<string, string> variables) =>
        new(new(directory, reachedFrom == PathBase.Project ? PathBase.Project : PathBase.Fixed, Noting(variables), Budget, problems, Used));

    public FileKind KindOf(string path, Location? from = null) => Access(path, from, () => input.Files.Stat(path)).Kind;

    public string Text(string path, Location? from)
    {
        if (!_contents.TryGetValue(path, out (byte[] Bytes, string Text) content))
        {
            byte[] bytes = Access(path, from, () => Bytes(path));
            _contents[path] = content = (bytes, TextDecoder.Decode(bytes, NameOf(path)));
        }
        Budget.Spend(from ?? new(NameOf(path), 0), 1, content.Text.Length);
        Used.Files[path] = content.Bytes;
        return content.Text;
    }

    /// <summary>The documents of a compose file, before variables are replaced.</summary>
    public List<MapNode> Documents(string path, Location? from)
    {
        var whole = new Location(NameOf(path), 0);
        Budget.SpendFile(from ?? whole);
        List<ComposeNode> documents = YamlReader.Read(Text(path, from), whole.File, Budget);
        return documents.Count == 0
            ? throw new FatalException(whole, "the file is empty; expected a mapping with the key \"services\"")
            : documents.ConvertAll(static document => document as MapNode
                ?? throw new FatalException(document.At, "this is not a compose file; expected a mapping with the key \"services\""));
    }

    /// <summary>Returns the given variables, and those of the files that they do not set.</summary>
    public Dictionary<string, string> Variables(IReadOnlyDictionary<string, string> given, IEnumerable<string> envFiles, Location? from)
    {
        var files = new DotEnv(given.GetValueOrDefault, Budget, problems);
        foreach (string path in envFiles)
        {
            files.Read(Text(path, from), NameOf(path));
        }
        Budget.Spend(from ?? new(input.WorkingDirectory, 0), 0, given.Count);
        var variables = given.ToDictionary();
        foreach ((string name, ComposeNode value) in files.Values)
        {
            variables.TryAdd(name, value.Text()!);
        }
        return variables;
    }

    /// <summary>A directory's <c>.env</c>, if it is a file; Python's virtual environments are directories of that name.</summary>
    public string[] DefaultEnvFile(string directory) =>
        Paths.Join(directory, ".env") is var path && KindOf(path) == FileKind.File ? [path] : [];

    private NotedVariables Noting(IReadOnlyDictionary<string, string> variables) =>
        variables as NotedVariables ?? new(variables, Used.VariableNames);

    private byte[] Bytes(string path) => input.Files.Stat(path) switch
    {
        { Kind: FileKind.Missing } => throw new IOException("it does not exist"),
        { Kind: FileKind.Directory } => throw new IOException("it is a directory"),
        { SizeBytes: > Budget.MaxFileBytes } => throw new IOException($"it is larger than the limit of {Budget.MaxFileBytes >> 20} MiB"),
        _ => input.Files.Read(path, Budget.MaxFileBytes),
    };

    private T Access<T>(string path, Location? from, Func<T> access)
    {
        try
        {
            return path.Contains('\0') || path.Length > 4096 ? throw new IOException("it is not a valid path") : access();
        }
        catch (IOException e)
        {
            throw new FatalException(
                from ?? new(NameOf(path), 0), $"cannot read {(from is null ? "the file" : NameOf(path))}: {e.Message}");
        }
    }
}
