using System.Net;

namespace Skep.Specs.Notations;

/// <summary>Entries of <c>/etc/hosts</c>. Users write Docker's <c>name:address</c>; a spec stores <c>address name…</c>.</summary>
public static class HostSyntax
{
    /// <summary>Parses <c>name:address</c> into a line of the spec.</summary>
    public static string Parse(string text)
    {
        (string name, string? address) = Split(text);

        // .NET would accept a single number as an address.
        bool isAddress = address is not null && address.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(address, out _);
        return isAddress || address == "host-gateway"
            ? $"{address} {name}"
            : throw new NotationException(text, "expected name:address, such as db:10.0.0.5");
    }

    /// <summary>Splits <c>name[:address]</c> without validating the address.</summary>
    public static (string Name, string? Address) Split(string text)
    {
        string[] parts = text.Split([':', '='], 2, StringSplitOptions.TrimEntries);
        return (parts[0], parts.Length == 2 ? parts[1].Trim('[', ']') : null);
    }

    /// <summary>Formats a line of the spec as one <c>name:address</c> for each of its names.</summary>
    public static IEnumerable<string> Format(string line)
    {
        string[] words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return words.Skip(1).Select(name => $"{name}:{words[0]}");
    }
}
