using System.Text.RegularExpressions;
using Skep.Api;

namespace Skep.Specs.Patterns;

/// <summary>A user's regular expression, which is matched against lines in bounded time and memory. Thread-safe.</summary>
internal sealed partial class LinePattern
{
    private const string IgnoreCase = "(?i)";

    private readonly Lock _gate = new();
    private readonly Regex? _literals;
    private readonly LazyDfa? _automaton;

    /// <exception cref="FormatException">The pattern is invalid.</exception>
    public LinePattern(string pattern, bool ignoresCase)
    {
        string shown = UserText.Quote(UserText.Short(pattern));
        string body = pattern.StartsWith(IgnoreCase, StringComparison.Ordinal) ? pattern[IgnoreCase.Length..] : pattern;
        RegexOptions options = RegexOptions.CultureInvariant | (ignoresCase || body != pattern ? RegexOptions.IgnoreCase : 0);
        try
        {
            // For literals, .NET's automaton is no larger than the pattern, and its search is vectorized.
            if (OnlyLiterals().IsMatch(body))
            {
                _literals = new(body, options | RegexOptions.NonBacktracking);
                return;
            }
            _ = new Regex(body, options);
            _automaton = new(new(PatternSyntax.Parse(body), options));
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
        if (_literals is not null)
        {
            return _literals.IsMatch(line);
        }
        lock (_gate)
        {
            return _automaton!.IsMatch(line);
        }
    }

    // Texts that are separated by |.
    [GeneratedRegex(@"^(?:[^\\.*+?(){}\[\]^$]|\\[^\w<'])*\z")]
    private static partial Regex OnlyLiterals();
}
