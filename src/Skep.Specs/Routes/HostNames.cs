using Skep.Specs.Notations;

namespace Skep.Specs.Routes;

/// <summary>The hosts of routes. All methods but <see cref="Normalize"/> take normalized names.</summary>
public static class HostNames
{
    private static readonly string[] PrivateDomains = [".localhost", ".internal", ".local", ".lan", ".test", ".home.arpa"];

    /// <summary>The host in lower-case ASCII, without a trailing dot; null if it is neither a DNS name nor <c>*.NAME</c>.</summary>
    public static string? Normalize(string text) => SiteSyntax.NormalizeHost(text);

    /// <summary>Whether the host stands for all names with one more label.</summary>
    public static bool IsWildcard(string host) => host.StartsWith("*.", StringComparison.Ordinal);

    /// <summary>Whether no public authority issues certificates for the host.</summary>
    public static bool IsPrivate(string host) => (host.Length > 0 && !host.Contains('.'))
        || Array.Exists(PrivateDomains, domain => host.EndsWith(domain, StringComparison.Ordinal));

    /// <summary>Whether the pattern is the host, or a wildcard that matches it.</summary>
    public static bool Covers(string pattern, string host) => pattern == host
        || (IsWildcard(pattern) && host.IndexOf('.') is > 0 and var dot && host.AsSpan(dot).SequenceEqual(pattern.AsSpan(1)));
}
