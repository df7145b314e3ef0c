using System.Globalization;
using Skep.Pipelines.Passing;

namespace Skep.Pipelines.Definition;

/// <summary>Reads the values of <c>unique error</c> and <c>unique keys</c>.</summary>
internal static class PassingKeys
{
    private const long MaxKeys = 1_000_000_000;

    private static readonly Dictionary<string, long> Multiples =
        new() { [""] = 1, ["k"] = 1_000, ["m"] = 1_000_000, ["million"] = 1_000_000, ["billion"] = 1_000_000_000 };

    /// <summary>A percentage needs its sign, because 0.1 could mean either.</summary>
    /// <exception cref="FormatException">It is invalid.</exception>
    public static double ErrorRate(string text)
    {
        bool isPercentage = decimal.TryParse(
            text.TrimEnd('%').Trim().Replace(',', '.'), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal percent);
        return isPercentage && text.EndsWith('%') && (double)(percent / 100) is >= Uniqueness.MinErrorRate and <= Uniqueness.MaxErrorRate
            ? (double)(percent / 100)
            : throw new FormatException("expected a percentage from 0.001% to 10%, such as 0.1%");
    }

    /// <exception cref="FormatException">It is invalid.</exception>
    public static long Count(string text)
    {
        string digits = string.Concat(text.TakeWhile(static c => char.IsAsciiDigit(c) || c is '_' or ' '));
        bool isNumber = long.TryParse(digits.Where(char.IsAsciiDigit).ToArray(), CultureInfo.InvariantCulture, out long count);
        return isNumber && Multiples.TryGetValue(text[digits.Length..].ToLowerInvariant(), out long multiple)
            && count > 0 && count <= MaxKeys / multiple
            ? count * multiple
            : throw new FormatException("expected a whole number up to 1 billion, such as 50000 or 10 million");
    }
}
