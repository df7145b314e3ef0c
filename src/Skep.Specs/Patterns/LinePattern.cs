using System.Buffers;
using System.Text.RegularExpressions;
using Skep.Api;

namespace Skep.Specs.Patterns;

/// <summary>A user's regular expression, which is matched against lines in bounded time and memory. Thread-safe.</summary>
public sealed class LinePattern
{
    private const string IgnoreCase = "(?i)";

    private readonly Lock _gate = new();
    private readonly SearchValues<string>? _required;
    private readonly LazyDfa _automaton;

    /// <exception cref="FormatException">The pattern is invalid.</exception>
    public LinePattern(string pattern, bool ignoresCase)
    {
        string shown = UserText.Quote(UserText.Short(pattern));
        string body = pattern.StartsWith(IgnoreCase, StringComparison.Ordinal) ? pattern[IgnoreCase.Length..] : pattern;
        ignoresCase |= body != pattern;
        RegexOptions options = RegexOptions.CultureInvariant | (ignoresCase ? RegexOptions.IgnoreCase : 0);
        try
        {
            PatternSyntax.Check(body, options);
            PatternNode parsed = PatternSyntax.Parse(body);
            _automaton = new(new(parsed, options));
            _required = RequiredTexts.Of(parsed) is [_, ..] texts
                ? SearchValues.Create(texts, ignoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal)
                : null;
        }
        catch (RegexParseException e)
        {
            throw new FormatException(
                $"invalid pattern {shown} at character {e.Offset}: expected a regular expression; put \\ before a literal ( [ + * or ?", e);
        }
        catch (NotSupportedException e)
        {
            throw new FormatException($"unsupported pattern {shown}: {e.Message}", e);
        }
    }

    /// <exception cref="RegexMatchTimeoutException">The pattern is too expensive.</exception>
    public bool IsMatch(ReadOnlySpan<char> line)
    {
        if (_required is not null && !line.ContainsAny(_required))
        {
            return false;
        }
        lock (_gate)
        {
            return _automaton.IsMatch(line);
        }
    }
}
