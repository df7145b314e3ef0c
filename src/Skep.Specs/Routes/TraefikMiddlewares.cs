using System.Text.RegularExpressions;
using Skep.Specs.Notations;
using Skep.V1;
using static Skep.V1.HttpMiddleware.Types;

namespace Skep.Specs.Routes;

/// <summary>Translates the middlewares of one service, each at most once.</summary>
internal sealed class TraefikMiddlewares(TraefikLabels labels, Func<string, SharedMiddleware?> shared)
{
    public const int MaxSteps = 32;
    public const int MaxPatternLength = 512;

    // Compiling a pattern takes milliseconds.
    public const int MaxPatterns = 32;

    // The value is null while a chain is being translated.
    private readonly Dictionary<TraefikSection, SharedMiddleware?> _translated = [];
    private int _patterns;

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
            string name = TraefikLabels.NameIn(reference) ?? throw option.Error(
                $"the middleware {TraefikOption.Quote(reference)} is in Traefik's own configuration; define it with labels, and name it "
                + "without the provider");
            SharedMiddleware middleware = (labels.Middlewares.TryGetValue(name, out TraefikSection? own) ? Of(own) : shared(name))
                ?? throw option.Error($"the middleware {TraefikOption.Quote(name)} is not defined; add the labels "
                    + $"traefik.http.middlewares.{TraefikOption.Printable(name)}.* to this service");
            steps.AddRange(middleware.Problem is null ? middleware.Steps : throw new TraefikLabelException(middleware.Problem));
            if (steps.Count > MaxSteps)
            {
                throw option.Error($"expected at most {MaxSteps} middlewares, including those in chains");
            }
        }
        return steps;
    }

    private static TraefikOption Required(TraefikSection section, string path) => section[path] is { } option && option.AsList() is not []
        ? option
        : throw new TraefikLabelException($"label {section.Label}.{path} is missing or empty");

    private static void AllowOnly(TraefikSection section, params string[] paths)
    {
        if (section.Options.FirstOrDefault(option => !paths.Contains(option.Path)) is { } unknown)
        {
            throw unknown.Unsupported();
        }
    }

    private static BasicAuth BasicAuthOf(TraefikSection section)
    {
        if (section["basicauth.usersfile"] is { } file)
        {
            throw file.Unsupported("list the users in the label basicauth.users");
        }
        AllowOnly(section, "basicauth.users", "basicauth.realm", "basicauth.removeheader", "basicauth.headerfield");
        return new BasicAuth
        {
            Users = { BasicAuthUsers.Of(Required(section, "basicauth.users")) },
            Realm = section["basicauth.realm"] is { } realm ? TraefikHeaders.ValueOf(realm) : "",
            RemovesHeader = section["basicauth.removeheader"]?.AsBoolean() ?? false,
            UserHeader = section["basicauth.headerfield"] is { Value: not "" } field ? TraefikHeaders.NameOf(field, field.Value) : "",
        };
    }

    private static RedirectScheme RedirectSchemeOf(TraefikSection section)
    {
        AllowOnly(section, "redirectscheme.scheme", "redirectscheme.port", "redirectscheme.permanent");
        TraefikOption scheme = Required(section, "redirectscheme.scheme");
        string name = scheme.Value.ToLowerInvariant();
        uint port = section["redirectscheme.port"] is { Value: not "" } given ? given.AsPort() : 0;
        return new RedirectScheme
        {
            Scheme = name is "http" or "https" ? name : throw scheme.Invalid("expected https or http"),
            Port = (name, port) is ("http", 80) or ("https", 443) ? 0 : port,
            Permanent = section["redirectscheme.permanent"]?.AsBoolean() ?? false,
        };
    }

    // forceSlash makes no difference to the request that the task gets: an empty path is sent as a slash.
    private static StripPrefix StripPrefixOf(TraefikSection section)
    {
        AllowOnly(section, "stripprefix.prefixes", "stripprefix.forceslash");
        TraefikOption prefixes = Required(section, "stripprefix.prefixes");
        return prefixes.AsList().Select(SiteSyntax.PathFault).FirstOrDefault(static fault => fault is not null) is { } first
            ? throw prefixes.Invalid(first)
            : new StripPrefix { Prefixes = { prefixes.AsList() } };
    }

    // Go and .NET number named groups differently, and .NET reads [[:alpha:]] as a set of characters.
    private static bool IsPortable(string pattern)
    {
        try
        {
            return !pattern.Contains("[:", StringComparison.Ordinal)
                && new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant).GetGroupNames()
                    .All(static name => char.IsAsciiDigit(name[0]));
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }

    private RedirectRegex RedirectRegexOf(TraefikSection section)
    {
        AllowOnly(section, "redirectregex.regex", "redirectregex.replacement", "redirectregex.permanent");
        TraefikOption regex = Required(section, "redirectregex.regex");
        return regex.Value.Length > MaxPatternLength ? throw regex.Invalid($"expected at most {MaxPatternLength} characters")
            : ++_patterns > MaxPatterns ? throw regex.Error($"expected at most {MaxPatterns} regular expressions in one service")
            : !IsPortable(regex.Value)
                ? throw regex.Invalid("expected a regular expression without named groups, POSIX classes, backreferences or lookarounds")
            : new RedirectRegex
            {
                Regex = regex.Value,
                Replacement = TraefikHeaders.ValueOf(Required(section, "redirectregex.replacement")),
                Permanent = section["redirectregex.permanent"]?.AsBoolean() ?? false,
            };
    }

    private List<HttpMiddleware> Translate(TraefikSection section)
    {
        TraefikOption first = section.Options[0];
        string kind = first.Path.Split('.')[0];
        if (section.Options.FirstOrDefault(option => !option.IsIn(kind)) is { } other)
        {
            throw other.Error("a middleware has one type; define a second middleware, and name both in the router");
        }
        switch (kind)
        {
            case "basicauth":
                return [new HttpMiddleware { BasicAuth = BasicAuthOf(section) }];
            case "headers":
                return TraefikHeaders.Of(section);
            case "redirectscheme":
                return [new HttpMiddleware { RedirectScheme = RedirectSchemeOf(section) }];
            case "redirectregex":
                return [new HttpMiddleware { RedirectRegex = RedirectRegexOf(section) }];
            case "stripprefix":
                return [new HttpMiddleware { StripPrefix = StripPrefixOf(section) }];
            case "chain":
                AllowOnly(section, "chain.middlewares");
                return NamedBy(Required(section, "chain.middlewares"));
            case "compress" or "retry":
                // Neither protects a service, and clients work without them.
                return [];
            default:
                throw first.Unsupported("the middlewares are basicauth, headers, redirectscheme, redirectregex, stripprefix and chain; "
                    + "remove this one from the router if the service is safe without it");
        }
    }
}
