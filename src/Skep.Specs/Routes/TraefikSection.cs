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

    /// <exception cref="TraefikLabelException">The option is missing or empty.</exception>
    public TraefikOption Required(string path) => this[path] is { } option && option.AsList() is not []
        ? option
        : throw new TraefikLabelException($"label {label}.{path} is missing or empty");

    /// <exception cref="TraefikLabelException">It has another option of the type than these.</exception>
    public void AllowOnly(string type, params string[] names)
    {
        if (Options.FirstOrDefault(option => !names.Any(allowed => option.Path == $"{type}.{allowed}")) is { } unknown)
        {
            throw unknown.Unsupported();
        }
    }

    public bool IsOn(string path) => this[path]?.AsBoolean() ?? false;

    /// <summary>Of keys that differ only in letter case, the last one counts.</summary>
    public void Add(TraefikOption option) => _options[option.Path] = option;
}
