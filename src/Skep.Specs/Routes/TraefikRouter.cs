using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>One of Traefik's HTTP routers.</summary>
/// <param name="Rule">What it matches.</param>
/// <param name="Template">Its routes, without their host and path.</param>
/// <param name="IsSchemeOpen">Whether its labels leave open if its entry points have TLS.</param>
internal sealed record TraefikRouter(TraefikRule Rule, HttpRoute Template, bool IsSchemeOpen)
{
    private const string NoService = "noop@internal";

    private static readonly string[] DefaultEntryPoints = ["web", "websecure", "http", "https"];
    private static readonly string[] SecureWords = ["secure", "https", "tls", "ssl", "443"];

    /// <summary>Reads a router. Returns null if it yields no route, and adds the reason unless the router is another proxy's.</summary>
    public static TraefikRouter? Read(
        TraefikSection router, TraefikLabels labels, TraefikMiddlewares middlewares, IReadOnlyCollection<string> entryPoints,
        List<string> problems)
    {
        string[] named = router["entrypoints"]?.AsList() ?? [];
        IReadOnlyCollection<string> accepted = entryPoints.Count == 0 ? DefaultEntryPoints : entryPoints;
        string[] ours = [.. named.Where(name => accepted.Contains(name, StringComparer.OrdinalIgnoreCase))];
        if (named.Length > 0 && ours.Length == 0)
        {
            problems.Add($"{router["entrypoints"]!.Subject} is {TraefikOption.Quote(router["entrypoints"]!.Value)}, but the routers' "
                + $"entry points are {TraefikOption.Printable(string.Join(", ", accepted))}: name one of them to have the route served");
            return null;
        }
        if (router["service"] is { Value: not NoService } service && service.Value.EndsWith("@internal", StringComparison.Ordinal))
        {
            problems.Add(service.Invalid("that is a part of Traefik itself; remove the router").Message);
            return null;
        }
        if (router["rule"] is not { Value: not "" } text)
        {
            problems.Add($"label {router.Label}.rule is missing: set it to a rule such as Host(`shop.example.com`)");
            return null;
        }

        var rule = TraefikRule.Parse(text.Value, labels.Patterns);
        var route = new HttpRoute { Name = TraefikOption.Printable(router.Name), Priority = text.Value.Length, Condition = rule.Condition };
        bool isOpen = SetSchemes(route, router, ours);
        if (rule.Problem is not null)
        {
            route.Problem = $"{text.Subject}: {rule.Problem}";
            if (router["middlewares"]?.AsList() is null or [] && labels.Fault is null && router["tls.options"] is null)
            {
                problems.Add(route.Problem);
                return null;
            }
        }
        try
        {
            SetPriority(route, router["priority"]);
            if (rule.Problem is null)
            {
                CheckOptions(router, labels);
                route.Middlewares.AddRange(router["middlewares"] is { } list ? middlewares.NamedBy(list) : []);
                SetTarget(route, router, labels);
            }
        }
        catch (TraefikLabelException e)
        {
            route.Problem = e.Message;
            route.Middlewares.Clear();
        }
        return new TraefikRouter(rule, route, isOpen);
    }

    // A router with TLS never serves plain HTTP in Traefik, whatever its entry points are.
    private static bool SetSchemes(HttpRoute route, TraefikSection router, string[] entryPoints)
    {
        bool hasTls = router["tls"] is { } tls && TraefikOption.BooleanOf(tls.Value) is { } isOn
            ? isOn
            : router.Options.Any(static option => option.IsIn("tls"));
        route.Https = hasTls || entryPoints.Any(IsSecure);
        route.Http = !hasTls && (entryPoints.Length == 0 || !entryPoints.All(IsSecure));
        return !route.Https && (entryPoints.Length == 0 || !entryPoints.All(IsPlain));
    }

    private static bool IsPlain(string entryPoint) =>
        entryPoint.ToLowerInvariant() is var name && (name is "web" or "http" || name.Contains("nsecure", StringComparison.Ordinal));

    private static bool IsSecure(string entryPoint) =>
        !IsPlain(entryPoint) && SecureWords.Any(word => entryPoint.Contains(word, StringComparison.OrdinalIgnoreCase));

    private static void SetPriority(HttpRoute route, TraefikOption? priority)
    {
        // If the value is invalid, the route must shadow all that it may have been meant to.
        long byLength = route.Priority;
        route.Priority = long.MaxValue;
        route.Priority = priority?.AsInteger() is { } given and not 0 ? given : byLength;
    }

    private static void CheckOptions(TraefikSection router, TraefikLabels labels)
    {
        if (labels.Fault is { } fault)
        {
            throw new TraefikLabelException(fault);
        }
        foreach (TraefikOption option in router.Options)
        {
            switch (option.Path)
            {
                case "rule" or "rulesyntax" or "entrypoints" or "middlewares" or "service" or "priority" or "tls.certresolver":
                case "tls" when option.Value == "" || TraefikOption.BooleanOf(option.Value) is not null:
                case "tls.options" when option.Value is "" or "default":
                case var _ when option.IsIn("tls.domains") || option.IsIn("observability"):
                    break;
                case "tls":
                    throw option.Invalid("expected true or false");
                case "tls.options":
                    throw option.Unsupported("TLS options may require client certificates; remove it if the service is safe without them");
                default:
                    throw option.Unsupported();
            }
        }
    }

    private static void SetTarget(HttpRoute route, TraefikSection router, TraefikLabels labels)
    {
        bool redirects = route.Middlewares.Any(static step => step.RedirectScheme is not null || step.RedirectRegex is not null);
        TraefikOption? named = router["service"] is { Value: not "" } given ? given : null;
        if (redirects && (named?.Value == NoService || (named is null && labels.Services.Count != 1)))
        {
            return;
        }
        if (named is null && labels is { Services.Count: 0, DefaultPort: { } port })
        {
            route.Port = port;
            return;
        }
        TraefikSection service = named switch
        {
            { Value: NoService } => throw named.Invalid("the router has no redirect, so it serves nothing; name a service"),
            not null => labels.Services.GetValueOrDefault(TraefikLabels.NameIn(named.Value) ?? "") ?? throw named.Invalid(
                "expected a service that this service's labels define, with traefik.http.services.NAME.loadbalancer.server.port"),
            _ => labels.Services.Count switch
            {
                1 => labels.Services.GetAt(0).Value,
                0 => throw MissingPort($"traefik.http.services.{route.Name}"),
                _ => throw new TraefikLabelException($"label {router.Label}.service is missing: the labels define several services"),
            },
        };
        foreach (TraefikOption option in service.Options)
        {
            SetBalancerOption(route, option);
        }
        route.Sticky = TraefikStickyCookie.Of(service);
        route.Port = service["loadbalancer.server.port"]?.AsPort() ?? labels.DefaultPort ?? throw MissingPort(service.Label);
    }

    private static void SetBalancerOption(HttpRoute route, TraefikOption option)
    {
        switch (option.Path)
        {
            case "loadbalancer.server.scheme":
                route.Protocol = option.Value.ToLowerInvariant() switch
                {
                    "http" or "" => HttpRoute.Types.Protocol.Http,
                    "h2c" => HttpRoute.Types.Protocol.CleartextHttp2,
                    "https" => HttpRoute.Types.Protocol.Tls,
                    _ => throw option.Invalid("expected http, https or h2c"),
                };
                break;
            case "loadbalancer.passhostheader":
                route.ReplacesHost = !option.AsBoolean();
                break;

            // The tasks' own health checks decide which of them get requests, and responses are never buffered. A transport usually
            // turns off the verification of a task's certificate, which routers do not verify.
            case "loadbalancer.server.port" or "loadbalancer.serverstransport":
            case "loadbalancer.strategy" when option.Value is "wrr" or "p2c":
            case var _ when option.IsIn("loadbalancer.sticky"):
            case var _ when option.IsIn("loadbalancer.healthcheck") || option.IsIn("loadbalancer.responseforwarding"):
                break;
            default:
                throw option.Unsupported();
        }
    }

    private static TraefikLabelException MissingPort(string service) =>
        new($"label {service}.loadbalancer.server.port is missing: set it to the port on which the tasks listen");
}
