using System.Text;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using static Skep.V1.HttpMiddleware.Types;

namespace Skep.Specs.Routes;

/// <summary>Translates the middlewares that refuse requests. Each method throws <see cref="TraefikLabelException"/>.</summary>
internal static class TraefikGuards
{
    private const int MaxAddressLength = 2048;
    private const uint MaxDepth = 32, MaxRate = 1_000_000_000;

    private static readonly TimeSpan MaxPeriod = TimeSpan.FromDays(1);

    public static BasicAuth BasicAuthOf(TraefikSection section)
    {
        if (section["basicauth.usersfile"] is { } file)
        {
            throw file.Unsupported("list the users in the label basicauth.users");
        }
        section.AllowOnly("basicauth", "users", "realm", "removeheader", "headerfield");
        return new BasicAuth
        {
            Users = { BasicAuthUsers.Of(section.Required("basicauth.users")) },
            Realm = section["basicauth.realm"] is { } realm ? TraefikHeaders.ValueOf(realm) : "",
            RemovesHeader = section.IsOn("basicauth.removeheader"),
            UserHeader = section["basicauth.headerfield"] is { Value: not "" } field ? TraefikHeaders.NameOf(field, field.Value) : "",
        };
    }

    // trustForwardHeader makes no difference, because a router passes on only what a trusted proxy has sent.
    public static ForwardAuth ForwardAuthOf(TraefikSection section, RoutePatterns patterns)
    {
        section.AllowOnly(
            "forwardauth", "address", "authrequestheaders", "authresponseheaders", "authresponseheadersregex", "addauthcookiestoresponse",
            "preservelocationheader", "tls.insecureskipverify", "trustforwardheader", "headerfield", "maxresponsebodysize", "maxbodysize");
        TraefikOption address = section.Required("forwardauth.address");
        if (address.Value.Length > MaxAddressLength || !Uri.TryCreate(address.Value, UriKind.Absolute, out Uri? url)
            || url is not { Scheme: "http" or "https", UserInfo: "", Host: not "", Port: > 0 } || !Ascii.IsValid(url.Host))
        {
            throw address.Error(
                "expected an http or https URL without a user name, with its host in ASCII, such as http://auth:9091/verify");
        }
        IEnumerable<string> Names(string path) =>
            section[path] is { } list ? list.AsList().Select(n => TraefikHeaders.NameOf(list, n)) : [];
        return new ForwardAuth
        {
            Address = url.AbsoluteUri,
            RequestHeaders = { Names("forwardauth.authrequestheaders") },
            ResponseHeaders = { Names("forwardauth.authresponseheaders") },
            ResponseHeadersRegex = section["forwardauth.authresponseheadersregex"] is { Value: not "" } regex ? patterns.Of(regex) : "",
            Cookies = { section["forwardauth.addauthcookiestoresponse"]?.AsList() ?? [] },
            KeepsLocation = section.IsOn("forwardauth.preservelocationheader"),
            SkipsVerification = section.IsOn("forwardauth.tls.insecureskipverify"),
        };
    }

    /// <param name="type">Its name in Traefik 2 or 3.</param>
    public static AllowList AllowListOf(TraefikSection section, string type)
    {
        section.AllowOnly(type, "sourcerange", "rejectstatuscode", "ipstrategy.depth", "ipstrategy.excludedips");
        return new AllowList
        {
            Networks = { section.Required($"{type}.sourcerange").AsNetworks() },
            Address = AddressOf(section, $"{type}.ipstrategy"),
            Status = section[$"{type}.rejectstatuscode"]?.AsInteger(400, 599) ?? 0,
        };
    }

    /// <summary>Null if the average is 0, which means no limit.</summary>
    public static RateLimit? RateLimitOf(TraefikSection section)
    {
        const string Source = "ratelimit.sourcecriterion";
        section.AllowOnly(
            "ratelimit", "average", "period", "burst", "sourcecriterion.ipstrategy.depth", "sourcecriterion.ipstrategy.excludedips",
            "sourcecriterion.requestheadername", "sourcecriterion.requesthost");
        uint average = section["ratelimit.average"]?.AsInteger(0, MaxRate) ?? 0;
        if (average == 0)
        {
            return null;
        }
        TimeSpan period = section["ratelimit.period"] is { } given ? PeriodOf(given) : TimeSpan.FromSeconds(1);
        return new RateLimit
        {
            Interval = (period / average).ToDuration(),
            Burst = section["ratelimit.burst"]?.AsInteger(0, 1_000_000) ?? 1,
            Address = AddressOf(section, $"{Source}.ipstrategy"),
            Header = section[$"{Source}.requestheadername"] is { Value: not "" } name ? TraefikHeaders.NameOf(name, name.Value) : "",
            ByHost = section.IsOn($"{Source}.requesthost"),
        };
    }

    // A number without a unit is seconds.
    private static TimeSpan PeriodOf(TraefikOption option)
    {
        string text = option.Value.All(char.IsAsciiDigit) ? $"{option.Value}s" : option.Value;
        return GoDuration.TryParse(text, out Duration? period) && period.ToTimeSpan() is { Ticks: > 0 } span && span <= MaxPeriod
            ? span
            : throw option.Invalid("expected a duration of at most 24h, such as 1m");
    }

    private static ClientAddress AddressOf(TraefikSection section, string strategy) => new()
    {
        Depth = section[$"{strategy}.depth"]?.AsInteger(0, MaxDepth) ?? 0,
        Excluded = { section[$"{strategy}.excludedips"]?.AsNetworks() ?? [] },
    };
}
