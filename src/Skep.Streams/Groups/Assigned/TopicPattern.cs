using System.Text.RegularExpressions;

namespace Skep.Streams.Groups.Assigned;

/// <summary>The regular expression of a subscription. Clients write RE2, which matches in linear time, as this does.</summary>
internal static partial class TopicPattern
{
    public const int MaxLength = 4_096;

    private const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;

    /// <summary>An expression that matches whole names; null if the pattern is invalid.</summary>
    public static Regex? Parse(string pattern)
    {
        // .NET would read a POSIX class such as [[:alpha:]] as a set of letters and colons, and [a-z-[w]] as a subtraction.
        if (pattern.Length > MaxLength || pattern.Contains("[:", StringComparison.Ordinal) || Subtraction().IsMatch(pattern))
        {
            return null;
        }

        string translated = Quoted().Replace(pattern, static quoted => Regex.Escape(quoted.Groups[1].Value))
            .Replace("(?P<", "(?<", StringComparison.Ordinal);
        try
        {
            // Alone first, so that a stray parenthesis cannot close the group around it.
            _ = new Regex(translated, RegexOptions.CultureInvariant);
            return new Regex($@"\A(?:{translated})\z", Options);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\[[^\]]*-\[")]
    private static partial Regex Subtraction();

    // What Java's Pattern.quote writes.
    [GeneratedRegex(@"\\Q(.*?)(?:\\E|\z)")]
    private static partial Regex Quoted();
}
