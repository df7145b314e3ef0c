using System.Globalization;
using Skep.Specs.Notations;
using Skep.V1;
using static Skep.V1.HttpMiddleware.Types;

namespace Skep.Specs.Routes;

/// <summary>Translates the middlewares of one service, each at most once.</summary>
/// <param name="labels">The service's labels.</param>
/// <param name="shared">Finds a middleware of another service.</param>
/// <param name="named">Finds an administrator's.</param>
internal sealed class TraefikMiddlewares(
    TraefikLabels labels, Func<string, SharedMiddleware?> shared, Func<string, SharedMiddleware?> named)
{
    public const int MaxSteps = 32;

    private const uint DefaultCompressedBytes = 1024;

    // The value is null while a chain is being translated.
    private readonly Dictionary<TraefikSection, SharedMiddleware?> _translated = [];

    public SharedMiddleware Of(TraefikSection section)
    {
        if (!_translated.TryAdd(section, null))
        {
            return _translated[section] ?? new SharedMiddleware([], $"the chain {section.Label} contains itself");
        }
        try
        {
            return _translated[section] = new SharedMiddleware(Translate(section), null);
        }
        catch (TraefikLabelException e)
        {
            return _translated[section] = new SharedMiddleware([], e.Message);
        }
    }

    /// <summary>The steps of the middlewares that a label lists.</summary>
    /// <exception cref="TraefikLabelException">One of them is unknown or has a problem.</exception>
    public List<HttpMiddleware> NamedBy(TraefikOption option)
    {
        List<HttpMiddleware> steps = [];
        foreach (string reference in option.AsList())
        {
            SharedMiddleware middleware = Find(option, reference);
            steps.AddRange(middleware.Problem is null ? middleware.Steps : throw new TraefikLabelException(middleware.Problem));
            if (steps.Count > MaxSteps)
            {
                throw option.Error($"expected at most {MaxSteps} middlewares, including those in chains");
            }
        }
        return steps;
    }

    private static RedirectScheme RedirectSchemeOf(TraefikSection section)
    {
        section.AllowOnly("redirectscheme", "scheme", "port", "permanent");
        TraefikOption scheme = section.Required("redirectscheme.scheme");
        string name = scheme.Value.ToLowerInvariant();
        uint port = section["redirectscheme.port"] is { Value: not "" } given ? given.AsPort() : 0;
        return new RedirectScheme
        {
            Scheme = name is "http" or "https" ? name : throw scheme.Invalid("expected https or http"),
            Port = (name, port) is ("http", 80) or ("https", 443) ? 0 : port,
            Permanent = section.IsOn("redirectscheme.permanent"),
        };
    }

    // forceSlash makes no difference to the request that the task gets: an empty path is sent as a slash.
    private static StripPrefix StripPrefixOf(TraefikSection section)
    {
        section.AllowOnly("stripprefix", "prefixes", "forceslash");
        TraefikOption prefixes = section.Required("stripprefix.prefixes");
        return prefixes.AsList().Select(SiteSyntax.PathFault).FirstOrDefault(static fault => fault is not null) is { } first
            ? throw prefixes.Invalid(first)
            : new StripPrefix { Prefixes = { prefixes.AsList() } };
    }

    // Puts the value of the type's only option in the place of what a pattern matches.
    private static ReplacePath FixedReplacementOf(TraefikSection section, string type, string name, string pattern)
    {
        section.AllowOnly(type, name);
        TraefikOption path = section.Required($"{type}.{name}");
        return SiteSyntax.PathFault(path.Value) is { } fault
            ? throw path.Invalid(fault)
            : new ReplacePath { Regex = pattern, Replacement = path.Value.Replace("$", "$$") };
    }

    // Clients work without compression, so none of its options is a reason not to serve a route.
    private static HttpRoute.Types.Compression CompressionOf(TraefikSection section) => new()
    {
        MinBytes = uint.TryParse(section["compress.minresponsebodybytes"]?.Value, CultureInfo.InvariantCulture, out uint min) && min > 0
            ? min
            : DefaultCompressedBytes,
        IncludedTypes = { section["compress.includedcontenttypes"]?.AsList() ?? [] },
        ExcludedTypes = { section["compress.excludedcontenttypes"]?.AsList() ?? [] },
    };

    private SharedMiddleware Find(TraefikOption option, string reference)
    {
        if (TraefikLabels.NameIn(reference) is { } name)
        {
            return (labels.Middlewares.TryGetValue(name, out TraefikSection? own) ? Of(own) : shared(name))
                ?? throw option.Error($"the middleware {TraefikOption.Quote(name)} is not defined; add the labels "
                    + $"traefik.http.middlewares.{TraefikOption.Printable(name)}.* to this service");
        }
        return reference.Split('@') is [var defined, NamedMiddlewares.Provider]
            ? named(defined) ?? throw option.Error(NamedMiddlewares.Missing(defined))
            : throw option.Error(
                $"the middleware {TraefikOption.Quote(reference)} is in Traefik's own configuration; define it with labels, and name it "
                + "without the provider");
    }

    private RedirectRegex RedirectRegexOf(TraefikSection section)
    {
        section.AllowOnly("redirectregex", "regex", "replacement", "permanent");
        return new RedirectRegex
        {
            Regex = labels.Patterns.Of(section.Required("redirectregex.regex"), isReplaced: true),
            Replacement = TraefikHeaders.ValueOf(section.Required("redirectregex.replacement")),
            Permanent = section.IsOn("redirectregex.permanent"),
        };
    }

    private ReplacePath ReplacePathOf(TraefikSection section)
    {
        section.AllowOnly("replacepathregex", "regex", "replacement");
        return new ReplacePath
        {
            Regex = labels.Patterns.Of(section.Required("replacepathregex.regex"), isReplaced: true),
            Replacement = TraefikHeaders.ValueOf(section.Required("replacepathregex.replacement")),
        };
    }

    private List<HttpMiddleware> Translate(TraefikSection section)
    {
        TraefikOption first = section.Options[0];
        string type = first.Path.Split('.')[0];
        if (section.Options.FirstOrDefault(option => !option.IsIn(type)) is { } other)
        {
            throw other.Error("a middleware has one type; define a second middleware, and name both in the router");
        }
        if (type == "chain")
        {
            section.AllowOnly(type, "middlewares");
            return NamedBy(section.Required("chain.middlewares"));
        }
        return type switch
        {
            "basicauth" => [new() { BasicAuth = TraefikGuards.BasicAuthOf(section) }],
            "forwardauth" => [new() { ForwardAuth = TraefikGuards.ForwardAuthOf(section, labels.Patterns) }],
            "ipallowlist" or "ipwhitelist" => [new() { AllowList = TraefikGuards.AllowListOf(section, type) }],
            "ratelimit" => TraefikGuards.RateLimitOf(section) is { } limit ? [new() { RateLimit = limit }] : [],
            "headers" => TraefikHeaders.Of(section, labels.Patterns),
            "redirectscheme" => [new() { RedirectScheme = RedirectSchemeOf(section) }],
            "redirectregex" => [new() { RedirectRegex = RedirectRegexOf(section) }],
            "stripprefix" => [new() { StripPrefix = StripPrefixOf(section) }],
            "addprefix" => [new() { ReplacePath = FixedReplacementOf(section, type, "prefix", "^") }],
            "replacepath" => [new() { ReplacePath = FixedReplacementOf(section, type, "path", "^.*") }],
            "replacepathregex" => [new() { ReplacePath = ReplacePathOf(section) }],
            "compress" when TraefikOption.BooleanOf(section[type]?.Value ?? "") != false =>
                [new() { Compression = CompressionOf(section) }],
            "compress" or "retry" => [],
            _ => throw first.Unsupported("see the list in the reference of routes, and remove this one if the service is safe without it"),
        };
    }
}
