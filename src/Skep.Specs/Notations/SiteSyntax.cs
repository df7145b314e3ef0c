using System.Globalization;
using System.Net;

namespace Skep.Specs.Notations;

/// <summary>The hosts and paths of HTTP routes.</summary>
internal static class SiteSyntax
{
    public const int MaxPathLength = 1024;

    private const int MaxHostLength = 253;
    private const int MaxLabelLength = 63;

    /// <summary>The host in lower-case ASCII, without a trailing dot; null if it is neither a DNS name nor <c>*.NAME</c>.</summary>
    public static string? NormalizeHost(string text)
    {
        string host = text.EndsWith('.') ? text[..^1] : text;
        string wildcard = host.StartsWith("*.", StringComparison.Ordinal) ? "*." : "";
        if (host.Length > MaxHostLength || ToAscii(host[wildcard.Length..].ToLowerInvariant()) is not { } name)
        {
            return null;
        }
        string[] labels = name.Split('.');

        // Clients read a name that ends in a number as an IPv4 address.
        return wildcard.Length + name.Length <= MaxHostLength && labels.All(IsLabel) && !labels[^1].All(char.IsAsciiDigit)
            ? wildcard + name
            : null;
    }

    /// <summary>Why <see cref="NormalizeHost"/> rejects a text.</summary>
    public static string HostFault(string text) => text.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(text, out _)
        ? "expected a host name, not an IP address"
        : "expected a host name such as shop.example.com or *.example.com";

    /// <summary>Why no request can have this path; null if it is valid.</summary>
    public static string? PathFault(string path) =>
        !path.StartsWith('/') ? "expected a path that starts with a slash"
        : path.Length > MaxPathLength ? $"expected a path of at most {MaxPathLength} characters"
        : path.Any(static c => char.IsControl(c) || char.IsWhiteSpace(c) || "?#%\\{}*".Contains(c))
            ? "expected a plain path such as /api, without a query, a pattern, spaces or escapes"
        : path.Contains("//", StringComparison.Ordinal) || path.Split('/').Any(static segment => segment is "." or "..")
            ? "expected a path without empty segments, . or .."
        : null;

    private static bool IsLabel(string label) => label.Length is > 0 and <= MaxLabelLength && label[0] != '-' && label[^1] != '-'
        && label.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    // With invariant globalization, IdnMapping encodes but does not normalize. Combining marks and the compatibility forms from U+F900
    // would give another name than browsers request, so such names must be written as xn--.
    private static string? ToAscii(string name)
    {
        if (name.All(char.IsAscii))
        {
            return name;
        }
        try
        {
            return name.All(static c => char.IsAscii(c) || (char.IsLetter(c) && c < '\uF900')) ? new IdnMapping().GetAscii(name) : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
