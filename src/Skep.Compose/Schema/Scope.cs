using Skep.Compose.Model;
using Skep.Compose.Syntax;

namespace Skep.Compose.Schema;

/// <summary>What the values of one file are read with.</summary>
/// <param name="Directory">The directory that relative paths start from.</param>
/// <param name="Base">The base of those paths.</param>
internal sealed record FileContext(
    string Directory, PathBase Base, IReadOnlyDictionary<string, string> Variables, Budget Budget, Problems Problems, UsedInputs Used);

/// <summary>A position in a file's tree, which messages show as <c>services.web.ports</c>.</summary>
internal sealed class Scope(FileContext file, Scope? parent = null, string name = "")
{
    public FileContext File => file;

    public Scope this[string key] => new(file, this, key);

    public void Error(Location at, string message)
    {
        file.Problems.Error(at, parent is null ? message : $"{this}: {message}");
        file.Budget.SpendError(at);
    }

    public void Warning(Location at, string message)
    {
        file.Problems.Warning(at, $"{this}: {message}");
        file.Budget.Spend(at, 1);
    }

    /// <summary>Makes a path absolute.</summary>
    /// <exception cref="FormatException">It begins with a tilde, and the home directory is unknown.</exception>
    public string Resolve(ScalarNode path)
    {
        string resolved = path.Text switch
        {
            var text when IsAbsolute(text) => text,
            ['~', .. var rest] => file.Variables.GetValueOrDefault("HOME") is ['/', ..] home
                ? Paths.Clean($"{home}/{rest}")
                : throw new FormatException($"{Nodes.Quote(path.Text)} begins with ~, but HOME is not set; write an absolute path"),
            _ => Paths.Join(file.Directory, path.Text),
        };
        file.Budget.Spend(path.At, 0, resolved.Length);
        if (BaseOf(path) == PathBase.None)
        {
            file.Used.FixedPaths.Add(Paths.Clean(resolved));
        }
        return resolved;
    }

    /// <summary>What a path, as it was written, is relative to.</summary>
    public PathBase BaseOf(ScalarNode path) => IsAbsolute(path.Text) || path.Text is ['~', ..] ? PathBase.None : file.Base;

    public override string ToString() =>
        parent?.ToString() is { Length: > 0 } above ? $"{above}.{Nodes.Shorten(name)}" : Nodes.Shorten(name);

    private static bool IsAbsolute(string path) => path is ['/', ..] or [_, ':', '\\' or '/', ..] or ['\\', '\\', ..];
}
