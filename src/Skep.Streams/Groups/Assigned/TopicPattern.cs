using System.Text.RegularExpressions;
using Skep.Specs.Patterns;

namespace Skep.Streams.Groups.Assigned;

/// <summary>The regular expression of a subscription. Clients write RE2, which matches in bounded time and memory, as this does.</summary>
internal static partial class TopicPattern
{
    public const int MaxLength = 4_096;

    /// <summary>Parsing takes stack for each nested group.</summary>
    public const int MaxGroups = 500;

    private const string IgnoreCase = "(?i)";

    /// <summary>An expression that matches whole names; null if the pattern is invalid. Its cache can grow to a few megabytes.</summary>
    public static LinePattern? Parse(string pattern)
    {
        if (pattern.Length > MaxLength || pattern.AsSpan().Count('(') > MaxGroups)
        {
            return null;
        }

        bool ignoresCase = pattern.StartsWith(IgnoreCase, StringComparison.Ordinal);
        string body = ignoresCase ? pattern[IgnoreCase.Length..] : pattern;
        string translated = Quoted().Replace(body, static quoted => Regex.Escape(quoted.Groups[1].Value))
            .Replace("(?P<", "(?<", StringComparison.Ordinal);
        try
        {
            // Alone first, so that a stray parenthesis cannot close the group around it.
            _ = new LinePattern(translated, ignoresCase);
            return new LinePattern($@"\A(?:{translated})\z", ignoresCase);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    // What Java's Pattern.quote writes.
    [GeneratedRegex(@"\\Q(.*?)(?:\\E|\z)")]
    private static partial Regex Quoted();
}
