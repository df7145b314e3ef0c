using System.Globalization;
using Skep.Api;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Skep.Specs.Notations;

/// <summary>Parses numbers, booleans, durations and keywords. Each method throws <see cref="NotationException"/>.</summary>
public static class Scalars
{
    /// <summary>Parses a whole number that is not negative.</summary>
    public static ulong ParseCount(string text) =>
        ulong.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out ulong count)
            ? count
            : throw new NotationException(text, "expected a whole number that is not negative");

    /// <summary>Parses a whole number.</summary>
    public static long ParseInteger(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
            ? number
            : throw new NotationException(text, "expected a whole number");

    /// <summary>Parses a number from 0 to 1.</summary>
    public static float ParseRatio(string text) =>
        float.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out float ratio) && ratio <= 1
            ? ratio
            : throw new NotationException(text, "expected a number from 0 to 1, such as 0.25");

    /// <summary>Parses a boolean, as Go does.</summary>
    public static bool ParseBoolean(string text) => text.ToUpperInvariant() switch
    {
        "1" or "T" or "TRUE" => true,
        "0" or "F" or "FALSE" => false,
        _ => throw new NotationException(text, "expected true or false"),
    };

    /// <summary>Parses a duration, as Go does.</summary>
    public static Duration ParseDuration(string text) => GoDuration.TryParse(text, out Duration? value)
        ? value
        : throw new NotationException(text, "expected a duration such as 10s, 1m30s or 2h");

    /// <summary>Returns the choice that equals the text, ignoring case.</summary>
    public static string ParseChoice(string text, IReadOnlyList<string> choices) =>
        choices.FirstOrDefault(c => c.Equals(text, StringComparison.OrdinalIgnoreCase))
            ?? throw new NotationException(text, $"expected {string.Join(" or ", choices)}");

    /// <summary>Returns the full name of a Linux capability: <c>CAP_NET_ADMIN</c> for <c>net_admin</c>.</summary>
    public static string ParseCapability(string name)
    {
        string upper = name.Trim().ToUpperInvariant();
        return upper is "ALL" || upper.StartsWith("CAP_", StringComparison.Ordinal) ? upper : "CAP_" + upper;
    }

    /// <summary>Formats an enum value as a keyword, such as <c>stop-first</c>.</summary>
    public static string Keyword<T>(T value)
        where T : struct, Enum => WireNames.Of(value).ToLowerInvariant().Replace('_', '-');
}
