using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Skep.Pipelines.Records;

/// <summary>Reads the time in a record's field. Ambiguous forms, such as 01/02/2026 or 20260102, are not times.</summary>
public static class EventTime
{
    private const int MaxLength = 64, FractionAt = 19, FractionDigits = 7;

    // From 1980 to 2286. Within this range, the size of a Unix time tells its unit, and 202601311200 is none.
    private const decimal MinSeconds = 315_532_800, MaxSeconds = 10_000_000_000;

    private static readonly string[] Formats =
    [
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss.FFFFFFF zzz",
        "yyyy-MM-dd HH:mm:ss.FFFFFFFzz", "yyyy-MM-dd HH:mm:ss.FFFFFFF 'UTC'", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd HH:mmK", "yyyy-MM-dd",
        "dd/MMM/yyyy:HH:mm:ss zzz", "r",
    ];

    /// <returns>Milliseconds since 1970; null if the value is not a time since then.</returns>
    public static long? Parse(ReadOnlySpan<byte> value) =>
        value.Length > MaxLength ? null
        : Utf8Parser.TryParse(value, out decimal number, out int read) && read == value.Length ? OfUnixTime(number)
        : OfText(value);

    // In seconds, milliseconds, microseconds or nanoseconds.
    private static long? OfUnixTime(decimal number)
    {
        for (int unit = 0; unit < 3 && number >= MaxSeconds; unit++)
        {
            number /= 1000;
        }

        return number is >= MinSeconds and < MaxSeconds ? (long)(number * 1000) : null;
    }

    private static long? OfText(ReadOnlySpan<byte> value)
    {
        Span<char> text = stackalloc char[value.Length];
        Encoding.Latin1.GetChars(value, text);
        if (text.Length > FractionAt && text[FractionAt] is '.' or ',')
        {
            // Python and Log4j write a comma. Go writes nine digits, which is more than .NET parses.
            text[FractionAt] = '.';
            Span<char> fraction = text[(FractionAt + 1)..];
            int digits = fraction.IndexOfAnyExceptInRange('0', '9') is >= 0 and int end ? end : fraction.Length;
            if (digits > FractionDigits)
            {
                fraction[digits..].CopyTo(fraction[FractionDigits..]);
                text = text[..^(digits - FractionDigits)];
            }
        }

        return DateTimeOffset.TryParseExact(
            text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            && time >= DateTimeOffset.UnixEpoch ? time.ToUnixTimeMilliseconds() : null;
    }
}
