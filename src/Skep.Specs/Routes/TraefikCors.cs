using static Skep.V1.HttpMiddleware.Types;

namespace Skep.Specs.Routes;

/// <summary>Translates the CORS options of Traefik's <c>headers</c> middleware.</summary>
internal static class TraefikCors
{
    public static readonly string[] Options =
    [
        "accesscontrolallowcredentials", "accesscontrolallowheaders", "accesscontrolallowmethods", "accesscontrolalloworiginlist",
        "accesscontrolalloworiginlistregex", "accesscontrolexposeheaders", "accesscontrolmaxage", "addvaryheader",
    ];

    /// <summary>Null if none is set.</summary>
    /// <exception cref="TraefikLabelException">One is invalid.</exception>
    public static Cors? Of(TraefikSection section, RoutePatterns patterns)
    {
        string[] List(string name) => section[$"headers.accesscontrol{name}"] is { } option && TraefikHeaders.ValueOf(option) != ""
            ? option.AsList()
            : [];

        string credentials = section.IsOn("headers.accesscontrolallowcredentials") ? "true" : "";
        uint? maxAge = section["headers.accesscontrolmaxage"]?.AsInteger(0, int.MaxValue);
        var cors = new Cors
        {
            Origins = { List("alloworiginlist") },
            OriginRegexes =
            {
                List("alloworiginlistregex")
                    .Select(pattern => patterns.Of(section["headers.accesscontrolalloworiginlistregex"]! with { Value = pattern })),
            },
            Preflight =
            {
                Header("Allow-Credentials", credentials), Header("Allow-Headers", List("allowheaders")),
                Header("Allow-Methods", List("allowmethods")), Header("Max-Age", $"{maxAge}"),
            },
            Response = { Header("Allow-Credentials", credentials), Header("Expose-Headers", List("exposeheaders")) },
            AddsVary = section.IsOn("headers.addvaryheader"),
        };
        return cors.CalculateSize() == 0 ? null : cors;
    }

    private static Header[] Header(string name, params string[] values) =>
        string.Join(',', values) is { Length: > 0 } value ? [new() { Name = $"Access-Control-{name}", Value = value }] : [];
}
