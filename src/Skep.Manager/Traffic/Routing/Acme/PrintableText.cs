using System.Globalization;

namespace Skep.Manager.Routing.Acme;

/// <summary>Makes text from an authority or a certificate safe for logs, terminals and the store.</summary>
internal static class PrintableText
{
    public const int MaxLength = 400;

    public static string Of(string text) =>
        string.Concat(text.Take(MaxLength).Select(static c => IsPrintable(c) ? c : ' ')).Trim() + (text.Length > MaxLength ? "…" : "");

    private static bool IsPrintable(char c) => char.GetUnicodeCategory(c) is not (UnicodeCategory.Control or UnicodeCategory.Format
        or UnicodeCategory.Surrogate or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}
