using System.Runtime.CompilerServices;
using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>The middlewares that administrators define for all routes. Traefik's labels name one as <c>NAME@file</c>.</summary>
public static class NamedMiddlewares
{
    internal const string Provider = "file";

    private static readonly ConditionalWeakTable<RoutingSettings, Dictionary<string, SharedMiddleware>> Cache = [];

    /// <summary>Whether a middleware can have the name.</summary>
    public static bool IsName(string name) => RouteOption.IsMiddlewareName(name);

    /// <summary>A middleware by its name, in any letter case; null if there is none. The settings must not change afterwards.</summary>
    public static SharedMiddleware? Find(RoutingSettings settings, string name) =>
        Cache.GetValue(settings, Translate).GetValueOrDefault(name);

    /// <summary>Whether the labels of a spec use a middleware.</summary>
    public static bool IsUsedBy(ServiceSpec spec, string name)
    {
        IEnumerable<string> ofTraefik = spec.Annotations.Labels
            .Where(static label => label.Key.EndsWith(".middlewares", StringComparison.OrdinalIgnoreCase))
            .SelectMany(static label => label.Value.Split(',', StringSplitOptions.TrimEntries));
        IEnumerable<string> own = ListLabel.Parse(SkepLabels.Requested(spec)[SkepLabels.RouteMiddlewares], RouteOption.ParseMiddleware)
            .Select(static entry => entry.Value);
        return ofTraefik.Contains($"{name}@{Provider}", StringComparer.OrdinalIgnoreCase)
            || own.Contains(name, StringComparer.OrdinalIgnoreCase);
    }

    internal static string Missing(string name) => $"the middleware {TraefikOption.Quote($"{name}@{Provider}")} is not defined; an "
        + $"administrator defines it with swarmctl route middleware set {TraefikOption.Printable(name)} OPTION=VALUE";

    private static Dictionary<string, SharedMiddleware> Translate(RoutingSettings settings)
    {
        var labels = TraefikLabels.Of(settings.Middlewares);
        TraefikMiddlewares? middlewares = null;
        SharedMiddleware? InChain(string name) => labels.Middlewares.TryGetValue(name, out TraefikSection? s) ? middlewares!.Of(s) : null;
        middlewares = new(labels, static _ => null, InChain);
        var all = labels.Middlewares.Values.ToDictionary(static section => section.Name, middlewares.Of, StringComparer.OrdinalIgnoreCase);
        foreach (HttpMiddleware step in all.Values.SelectMany(static named => named.Steps)
            .Where(static step => step.ForwardAuth is not null))
        {
            step.ForwardAuth.IsAdministrators = true;
        }
        return all;
    }
}
