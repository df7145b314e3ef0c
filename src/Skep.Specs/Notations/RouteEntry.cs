using System.Globalization;
using Skep.Api;

namespace Skep.Specs.Notations;

/// <summary>An HTTP route in the notation <c>HOST[/PATH]:PORT</c>.</summary>
/// <param name="Host">In lower-case ASCII.</param>
/// <param name="Path">A slash, or a path without a trailing slash.</param>
/// <param name="Port">The task's port.</param>
public sealed record RouteEntry(string Host, string Path, uint Port)
{
    /// <summary>The host and path, which identify the route in its service.</summary>
    public string Site => Path == "/" ? Host : Host + Path;

    /// <summary>Parses one route.</summary>
    /// <exception cref="NotationException">The text is invalid.</exception>
    public static RouteEntry Parse(string text) => Parse(text, needsPort: true);

    /// <summary>Parses a route whose port may be missing, and is 0 then.</summary>
    /// <exception cref="NotationException">The text is invalid.</exception>
    public static RouteEntry ParseSite(string text) => Parse(text, needsPort: false);

    /// <summary>The notation.</summary>
    public override string ToString() => $"{Site}:{Port}";

    /// <summary>A port from 1 to 65535; null for any other text.</summary>
    internal static uint? PortOf(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0 ? port : null;

    private static RouteEntry Parse(string text, bool needsPort)
    {
        NotationException Invalid(string reason) => new(UserText.Short(text), reason);

        string site = text.Trim();
        if (site.Contains("://", StringComparison.Ordinal))
        {
            throw Invalid("expected HOST[/PATH]:PORT without a scheme, such as shop.example.com:8080; a route serves HTTP and HTTPS");
        }
        uint port = 0;
        if (site.LastIndexOf(':') is >= 0 and var colon && !site.EndsWith(']'))
        {
            port = PortOf(site[(colon + 1)..]) ?? throw Invalid(site.IndexOf('/', colon) >= 0
                ? "expected the port after the path, such as shop.example.com/api:8080"
                : "expected a port from 1 to 65535 after the last colon");
            site = site[..colon];
        }
        (string name, string path) = site.IndexOf('/') is >= 0 and var slash ? (site[..slash], site[slash..]) : (site, "/");
        string host = SiteSyntax.NormalizeHost(name) ?? throw Invalid(SiteSyntax.HostFault(name));
        return SiteSyntax.PathFault(path) is { } fault ? throw Invalid(fault)
            : needsPort && port == 0 ? throw Invalid($"expected the port on which the tasks listen, such as {UserText.Short(site)}:8080")
            : new RouteEntry(host, path == "/" ? path : path.TrimEnd('/'), port);
    }
}
