using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>Traefik's labels of one service, by the object that they configure. As in Traefik, keys may have any letter case.</summary>
internal sealed class TraefikLabels
{
    public const int MaxLabels = 1000;

    private const string Prefix = "traefik.";
    private const string Enable = "traefik.enable";

    private TraefikLabels()
    {
    }

    public OrderedDictionary<string, TraefikSection> Routers { get; } = new(StringComparer.OrdinalIgnoreCase);

    public OrderedDictionary<string, TraefikSection> Services { get; } = new(StringComparer.OrdinalIgnoreCase);

    public OrderedDictionary<string, TraefikSection> Middlewares { get; } = new(StringComparer.OrdinalIgnoreCase);

    public RoutePatterns Patterns { get; } = new();

    /// <summary>The port of routes whose labels name none; null if they must.</summary>
    public uint? DefaultPort { get; private set; }

    /// <summary>What yields no route.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Why no router is served: a misspelled key may have been meant to add a login to any of them.</summary>
    public string? Fault { get; private set; }

    public static bool IsEnabled(ServiceSpec? spec) => spec?.Annotations?.Labels is { Count: > 0 } labels
        && labels.Where(static label => label.Key.Equals(Enable, StringComparison.OrdinalIgnoreCase))
            .Select(static label => TraefikOption.BooleanOf(label.Value) == true).DefaultIfEmpty().All(static isOn => isOn);

    /// <summary>Whether a spec has HTTP labels, and relies on Traefik's default of reading the labels of all services.</summary>
    public static bool LacksEnable(ServiceSpec? spec) => spec?.Annotations?.Labels is { Count: > 0, Keys: var keys }
        && keys.Any(static key => key.StartsWith("traefik.http.", StringComparison.OrdinalIgnoreCase))
        && !keys.Any(static key => key.Equals(Enable, StringComparison.OrdinalIgnoreCase));

    /// <summary>The labels of a spec; none unless they are enabled.</summary>
    public static TraefikLabels Of(ServiceSpec? spec, bool isEnabledByDefault = false)
    {
        if (!IsEnabled(spec) && !(isEnabledByDefault && LacksEnable(spec)))
        {
            return new();
        }
        TraefikLabels labels =
            Read([.. spec!.Annotations.Labels.Where(static label => label.Key.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))]);
        labels.DefaultPort = ImagePort.IsNeeded(spec.Annotations, spec.Task) ? ImagePort.Placeholder : null;
        return labels;
    }

    /// <summary>The labels that would define an administrator's middlewares.</summary>
    public static TraefikLabels Of(IEnumerable<NamedMiddleware> middlewares) => Read(
    [
        .. from middleware in middlewares
           from option in middleware.Options
           select KeyValuePair.Create($"traefik.http.middlewares.{middleware.Name}.{option.Key}", option.Value),
    ]);

    /// <summary>The name in a reference to an object that labels define; null for another provider, such as <c>auth@file</c>.</summary>
    public static string? NameIn(string reference) => reference.Split('@') switch
    {
        [var name] => name,
        [var name, "docker" or "swarm"] => name,
        _ => null,
    };

    private static TraefikLabels Read(List<KeyValuePair<string, string>> labels)
    {
        var result = new TraefikLabels();
        if (labels.Count > MaxLabels)
        {
            result.Problems.Add($"the service has {labels.Count} labels of Traefik, so none is read: expected at most {MaxLabels}");
            return result;
        }
        string? legacy = null;
        var otherProtocols = new SortedSet<string>(StringComparer.Ordinal);
        foreach ((string key, string value) in labels.OrderBy(static label => label.Key, StringComparer.Ordinal))
        {
            string[] parts = key.Split('.', 5);
            switch (Array.ConvertAll(parts, static part => part.ToLowerInvariant()))
            {
                case [_, "http", ("routers" or "services" or "middlewares") and var kind, not "", not ""]:
                    OrderedDictionary<string, TraefikSection> sections =
                        kind == "routers" ? result.Routers : kind == "services" ? result.Services : result.Middlewares;
                    sections.TryAdd(parts[3], new TraefikSection(parts[3], TraefikOption.Printable(string.Join('.', parts[..4]))));
                    sections[parts[3]].Add(new TraefikOption(key, parts[4], value.Trim()));
                    break;
                case [_, "http", "serverstransports", ..]:
                    break;
                case [_, "http", ..]:
                    result.Fault ??= $"label {TraefikOption.Printable(key)} is not valid: expected "
                        + "traefik.http.routers.NAME.OPTION, or the same with services or middlewares";
                    break;
                case [_, ("tcp" or "udp") and var protocol, "routers", ..]:
                    otherProtocols.Add(protocol);
                    break;
                case [_, "frontend", ..] or [_, _, "frontend", ..]:
                    legacy ??= key;
                    break;
            }
        }
        result.Problems.AddRange(otherProtocols.Select(static protocol =>
            $"the labels traefik.{protocol}.routers are not supported, since routers serve only HTTP: publish the port instead"));
        if (result.Routers.Count == 0 && result.Middlewares.Count == 0 && otherProtocols.Count == 0)
        {
            result.Problems.Add(result.Fault ?? (legacy is null
                ? "traefik.enable is true, but the service has no rule: add the label traefik.http.routers.NAME.rule=Host(`HOST`)"
                : $"label {TraefikOption.Printable(legacy)} is for Traefik 1: use --route, or the labels of Traefik 2 or 3"));
        }
        return result;
    }
}
