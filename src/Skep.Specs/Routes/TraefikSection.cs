namespace Skep.Specs.Routes;

/// <summary>The labels of one of Traefik's routers, services or middlewares.</summary>
/// <param name="name">The object's name.</param>
/// <param name="label">What its keys start with, for messages.</param>
internal sealed class TraefikSection(string name, string label)
{
    private readonly OrderedDictionary<string, TraefikOption> _options = [];

    public string Name => name;

    public string Label => label;

    public IReadOnlyList<TraefikOption> Options => _options.Values;

    /// <summary>The option with a path in lower case; null if it is not set.</summary>
    public TraefikOption? this[string path] => _options.GetValueOrDefault(path);

    /// <summary>Of keys that differ only in letter case, the last one counts.</summary>
    public void Add(TraefikOption option) => _options[option.Path] = option;
}
