using Skep.V1;
using static Skep.V1.HttpMiddleware.Types;

namespace Skep.Specs.Routes;

/// <summary>Translates Traefik's <c>headers</c> middleware. Each method throws <see cref="TraefikLabelException"/>.</summary>
internal static class TraefikHeaders
{
    public const int MaxValueLength = 8192;

    private const int MaxNameLength = 128;
    private const string FrameOptions = "X-Frame-Options";
    private const string XssProtection = "X-XSS-Protection";

    // They frame the message or belong to one connection, so only the proxy may set them.
    private static readonly HashSet<string> Reserved = new(StringComparer.OrdinalIgnoreCase)
    {
        "Host", "Connection", "Content-Length", "Keep-Alive", "Proxy-Connection", "TE", "Trailer", "Transfer-Encoding", "Upgrade",
    };

    private static readonly Dictionary<string, (string Name, string Value)> Switches = new()
    {
        ["framedeny"] = (FrameOptions, "DENY"),
        ["contenttypenosniff"] = ("X-Content-Type-Options", "nosniff"),
        ["browserxssfilter"] = (XssProtection, "1; mode=block"),
    };

    private static readonly Dictionary<string, string> Values = new()
    {
        ["customframeoptionsvalue"] = FrameOptions,
        ["custombrowserxssvalue"] = XssProtection,
        ["contentsecuritypolicy"] = "Content-Security-Policy",
        ["contentsecuritypolicyreportonly"] = "Content-Security-Policy-Report-Only",
        ["referrerpolicy"] = "Referrer-Policy",
        ["permissionspolicy"] = "Permissions-Policy",
        ["featurepolicy"] = "Feature-Policy",
    };

    public static List<HttpMiddleware> Of(TraefikSection section, RoutePatterns patterns)
    {
        var headers = new Headers();
        var security = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (TraefikOption option in section.Options)
        {
            switch (option.Path.Split('.'))
            {
                case [_, ("customrequestheaders" or "customresponseheaders") and var direction, _]:
                    (direction == "customrequestheaders" ? headers.Request : headers.Response)
                        .Add(new Header { Name = NameOf(option, option.Spelling.Split('.')[^1]), Value = ValueOf(option) });
                    break;
                case [_, var name] when Switches.TryGetValue(name, out (string Name, string Value) header):
                    if (option.AsBoolean())
                    {
                        security.TryAdd(header.Name, header.Value);
                    }
                    break;

                // Traefik replaces $NONCE in each response.
                case [_, var name] when Values.TryGetValue(name, out string? header)
                    && !option.Value.Contains("$NONCE", StringComparison.Ordinal):
                    if (option.Value != "")
                    {
                        security[header] = ValueOf(option);
                    }
                    break;
                case [_, "stsseconds" or "stsincludesubdomains" or "stspreload" or "forcestsheader"]:
                case [_, "sslredirect" or "ssltemporaryredirect"]:
                case [_, "isdevelopment" or "sslforcehost"] when !option.AsBoolean():
                case [_, var name] when TraefikCors.Options.Contains(name):

                // They tell Traefik which headers of a proxy to believe. A router believes those of its trusted proxies.
                case [_, "hostsproxyheaders"] or [_, "sslproxyheaders", _]:
                    break;
                default:
                    throw option.Unsupported();
            }
        }

        // As in Traefik, the security options override custom headers.
        headers.Response.AddRange(security.Select(static header => new Header { Name = header.Key, Value = header.Value }));
        bool IsOn(string name) => section.IsOn($"headers.{name}");
        if (section["headers.stsseconds"]?.AsInteger() is > 0 and var seconds)
        {
            headers.Response.Add(new Header
            {
                Name = "Strict-Transport-Security",
                Value = $"max-age={seconds}{(IsOn("stsincludesubdomains") ? "; includeSubDomains" : "")}"
                    + (IsOn("stspreload") ? "; preload" : ""),
                HttpsOnly = !IsOn("forcestsheader"),
            });
        }
        List<HttpMiddleware> steps = [];
        if (IsOn("sslredirect"))
        {
            steps.Add(new() { RedirectScheme = new() { Scheme = "https", Permanent = !IsOn("ssltemporaryredirect") } });
        }
        steps.Add(new() { Headers = headers });
        if (TraefikCors.Of(section, patterns) is { } cors)
        {
            steps.Add(new() { Cors = cors });
        }
        return steps;
    }

    /// <summary>The name of a header that a label may set.</summary>
    public static string NameOf(TraefikOption option, string name) =>
        name.Length is 0 or > MaxNameLength || !name.All(static c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c))
            ? throw option.Error($"expected the name of an HTTP header, of at most {MaxNameLength} characters")
        : Reserved.Contains(name) ? throw option.Unsupported($"the router sets the header {name} itself; remove the label")
        : name;

    /// <summary>The label's value, which goes into a header.</summary>
    public static string ValueOf(TraefikOption option) =>
        option.Value.Length <= MaxValueLength && option.Value.All(static c => c is '\t' or (>= ' ' and <= '~'))
            ? option.Value
            : throw option.Error($"expected one line of at most {MaxValueLength} printable ASCII characters");
}
