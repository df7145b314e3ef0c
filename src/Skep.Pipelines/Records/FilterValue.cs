using System.Buffers.Text;
using System.Text;

namespace Skep.Pipelines.Records;

/// <summary>A value that a condition compares a field with.</summary>
internal sealed class FilterValue
{
    private readonly decimal? _exact;

    public FilterValue(string text, bool isQuoted)
    {
        (Text, Bytes, IsQuoted) = (text, Encoding.UTF8.GetBytes(text), isQuoted);
        (Number, _exact) = (NumberOf(Bytes), ExactOf(Bytes));
        IsNull = !isQuoted && text.Equals("null", StringComparison.OrdinalIgnoreCase);
        IsBoolean = !isQuoted && bool.TryParse(text, out _);
    }

    public string Text { get; }

    public byte[] Bytes { get; }

    public bool IsQuoted { get; }

    /// <summary>Its number; null if it is none.</summary>
    public double? Number { get; }

    /// <summary>Whether it is <c>null</c> without quotes.</summary>
    public bool IsNull { get; }

    /// <summary>Whether it is <c>true</c> or <c>false</c> without quotes, in any case.</summary>
    public bool IsBoolean { get; }

    public static double? NumberOf(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out double number, out int read) && read == text.Length && double.IsFinite(number) ? number : null;

    public bool IsEqualTo(ReadOnlySpan<byte> value) => value.SequenceEqual(Bytes)
        || (_exact is { } number && ExactOf(value) is { } other && number == other)
        || (IsBoolean && Ascii.EqualsIgnoreCase(value, Bytes) && (value.SequenceEqual("true"u8) || value.SequenceEqual("false"u8)));

    // Long numbers stay apart, and so do names such as 0e12 and 0e34.
    private static decimal? ExactOf(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out decimal number, out int read, 'F') && read == text.Length ? number : null;
}
