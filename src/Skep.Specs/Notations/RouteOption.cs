using Google.Protobuf.WellKnownTypes;
using Skep.Api;

namespace Skep.Specs.Notations;

/// <summary>A value for all routes of a service, or for those of one site, in the notation <c>[HOST[/PATH]=]VALUE</c>.</summary>
/// <param name="Site">Null for all routes.</param>
/// <param name="Value">The name of a middleware, or a duration.</param>
internal sealed record RouteOption(RouteEntry? Site, string Value)
{
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(1), MaxTimeout = TimeSpan.FromHours(24);

    /// <exception cref="NotationException">The text is invalid.</exception>
    public static RouteOption ParseMiddleware(string text)
    {
        RouteOption option = Parse(text.EndsWith("@file", StringComparison.Ordinal) ? text[..^"@file".Length] : text);
        return IsMiddlewareName(option.Value)
            ? option
            : throw new NotationException(
                UserText.Short(text), "expected [HOST[/PATH]=]NAME, with a name from swarmctl route middleware ls");
    }

    /// <exception cref="NotationException">The text is invalid.</exception>
    public static RouteOption ParseTimeout(string text)
    {
        RouteOption option = Parse(text);
        return GoDuration.TryParse(option.Value, out Duration? value) && value.ToTimeSpan() >= MinTimeout
            && value.ToTimeSpan() <= MaxTimeout
            ? option
            : throw new NotationException(UserText.Short(text), "expected [HOST[/PATH]=]DURATION, from 1s to 24h");
    }

    public static bool IsMiddlewareName(string name) =>
        name.Length is > 0 and <= 64 && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    /// <summary>Whether a route lies within the site.</summary>
    public bool AppliesTo(string host, string path) =>
        Site is null || (HasHost(host) && $"{path}/".StartsWith($"{Site.Path.TrimEnd('/')}/", StringComparison.Ordinal));

    /// <summary>Whether a route lies outside the site, but may match its requests.</summary>
    public bool LiesWithin(string host, string path) =>
        !AppliesTo(host, path) && HasHost(host) && Site!.Path.StartsWith(path, StringComparison.Ordinal);

    // A rule for a wildcard is repeated for the hosts below it that its service names.
    private bool HasHost(string host) => Site!.Host == host || (host.IndexOf('.') is > 0 and int dot && Site.Host == $"*{host[dot..]}");

    private static RouteOption Parse(string text) => text.LastIndexOf('=') is >= 0 and int equals
        ? new(RouteEntry.ParseSite(text[..equals]), text[(equals + 1)..].Trim())
        : new(null, text.Trim());
}
