using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

/// <summary>
/// A regular expression of a route, which is matched in bounded time and memory: a team chooses the pattern, and any client the text.
/// Thread-safe.
/// </summary>
public sealed partial class RoutePattern
{
    private const int MaxReplacements = 16;

    // Each group can be as long as the text, and a replacement can name it many times.
    private const int MaxResultLength = 128 * 1024;

    private readonly PatternProgram _program;

    /// <exception cref="FormatException">The pattern is invalid, needs backreferences or lookarounds, or is too large.</exception>
    public RoutePattern(string pattern, RegexOptions options = RegexOptions.None)
    {
        string body = pattern.Replace("(?P<", "(?<");
        try
        {
            PatternSyntax.Check(body, options);
            _program = new(PatternSyntax.ParseWithGroups(body, options), RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    /// <summary>The number of its elements, once its repetitions are written out. Its memory grows with that.</summary>
    public int Size => _program.Size;

    /// <exception cref="RegexMatchTimeoutException">The text is too long for the pattern.</exception>
    public bool IsMatch(ReadOnlySpan<char> text)
    {
        int steps = 0;
        return IsMatch(text, ref steps);
    }

    /// <param name="steps">Counts the steps of all matches that share the limit, such as those of one request.</param>
    /// <exception cref="RegexMatchTimeoutException">They take too many steps together.</exception>
    public bool IsMatch(ReadOnlySpan<char> text, ref int steps) => Backtracker.Search(_program, text, start: 0, slots: [], ref steps);

    /// <summary>Replaces the first matches as Go does: a group that does not exist is empty, and $$ is a dollar sign.</summary>
    /// <exception cref="RegexMatchTimeoutException">The text is too long for the pattern, or for the replacement.</exception>
    public string Replace(string text, string replacement)
    {
        var result = new StringBuilder();
        int[] slots = new int[_program.SlotCount];
        (int start, int previousEnd, int steps) = (0, -1, 0);
        for (int count = 0; count < MaxReplacements && Backtracker.Search(_program, text, start, slots, ref steps); count++)
        {
            (int from, int to) = (slots[0], slots[1]);

            // An empty match right after another one does not count.
            if (to != previousEnd)
            {
                result.Append(text.AsSpan(Math.Max(previousEnd, 0)..from));
                AppendReplacement(result, replacement, text, slots);
            }
            (start, previousEnd) = (Math.Max(to, from + 1), to);
        }
        return result.Append(text.AsSpan(Math.Max(previousEnd, 0))).ToString();
    }

    [GeneratedRegex(@"\$(?:\$|\{(?<name>[A-Za-z0-9_]+)\}|(?<name>[A-Za-z0-9_]+))")]
    private static partial Regex Reference();

    private void AppendReplacement(StringBuilder result, string replacement, string text, int[] slots)
    {
        int end = 0;
        foreach (Match reference in Reference().Matches(replacement))
        {
            result.Append(replacement.AsSpan(end..reference.Index));
            result.Append(reference.Value == "$$" ? "$" : GroupOf(reference.Groups["name"].Value, text, slots));
            end = reference.Index + reference.Length;
            if (result.Length > MaxResultLength)
            {
                throw new RegexMatchTimeoutException("the replacement is too long");
            }
        }
        result.Append(replacement.AsSpan(end));
    }

    private ReadOnlySpan<char> GroupOf(string name, string text, int[] slots)
    {
        int? number = int.TryParse(name, CultureInfo.InvariantCulture, out int given) ? given : _program.NumberOf(name);
        return number is { } group && group < slots.Length / 2 && slots[2 * group] >= 0
            ? text.AsSpan(slots[2 * group]..slots[(2 * group) + 1])
            : [];
    }
}
