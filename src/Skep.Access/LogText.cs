namespace Skep.Access;

/// <summary>Makes text from users safe for logs and errors.</summary>
public static class LogText
{
    private const int MaxLength = 256;

    /// <summary>Truncates a text, and replaces control characters.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Take(MaxLength).Select(static c => char.IsControl(c) ? ' ' : c)) + (text.Length > MaxLength ? "…" : "");
}
