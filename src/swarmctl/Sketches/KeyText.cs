using System.Text;

namespace Swarmctl.Sketches;

/// <summary>Keys and lines made safe for display: a log may contain control sequences for the terminal.</summary>
internal static class KeyText
{
    private const int MaxShown = 100;

    /// <summary>The text with its control characters escaped.</summary>
    public static string Printable(string text)
    {
        var plain = new StringBuilder(text.Length);
        foreach (char c in text)
        {
            plain.Append(char.IsControl(c) ? $"\\x{(int)c:x2}" : c);
        }
        return plain.ToString();
    }

    /// <summary>The beginning of a text, in quotes, for a message.</summary>
    public static string Shown(string text) => $"\"{Printable(text.Length > MaxShown ? text[..MaxShown] + "…" : text)}\"";

    /// <inheritdoc cref="Shown(string)"/>
    public static string Shown(ReadOnlySpan<byte> text) => Shown(Encoding.UTF8.GetString(text[..Math.Min(text.Length, 4 * MaxShown)]));
}
