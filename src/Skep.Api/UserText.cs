namespace Skep.Api;

/// <summary>Formats user input and numbers for single-line messages.</summary>
public static class UserText
{
    private const int Longest = 80;
    private const int MaxListed = 5;

    /// <summary>The beginning of a text, with a question mark for each control character.</summary>
    public static string Short(string text) =>
        string.Concat(text.EnumerateRunes().Take(Longest).Select(static r => System.Text.Rune.IsControl(r) ? "?" : r.ToString()))
        + (text.EnumerateRunes().Skip(Longest).Any() ? "…" : "");

    /// <summary>A text in double quotes, with Go's escapes.</summary>
    public static string Quote(string text) => '"' + string.Concat(text.Select(static c => c switch
    {
        '"' or '\\' => $"\\{c}",
        '\n' => "\\n",
        '\r' => "\\r",
        '\t' => "\\t",
        _ => char.IsControl(c) ? $"\\x{(int)c:x2}" : c.ToString(),
    })) + '"';

    /// <summary>The first few names, with an ellipsis for the rest.</summary>
    public static string List(IEnumerable<string> names) =>
        string.Join(", ", names.Take(MaxListed)) + (names.Skip(MaxListed).Any() ? ", …" : "");

    /// <summary>"1 node", "2 nodes".</summary>
    public static string Count(double count, string noun) => FormattableString.Invariant($"{count:0.###} {noun}{(count == 1 ? "" : "s")}");
}
