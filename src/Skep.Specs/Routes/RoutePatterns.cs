using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Skep.Specs.Patterns;

namespace Skep.Specs.Routes;

/// <summary>Checks the regular expressions of one service. Routers match them with <see cref="RoutePattern"/>.</summary>
internal sealed partial class RoutePatterns
{
    public const int MaxLength = 512;

    // Compiling a pattern takes milliseconds.
    public const int MaxPatterns = 32;

    // Of all patterns together. It bounds the memory that one service takes in a router.
    private const int MaxSize = 2 * PatternProgram.MaxSize;

    private const int MaxRemembered = 4096;

    private static readonly ConcurrentDictionary<string, int?> Sizes = new(StringComparer.Ordinal);

    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private int _size;

    /// <summary>Whether a text has Traefik 2's <c>{NAME}</c> or <c>{NAME:PATTERN}</c>.</summary>
    public static bool IsTemplate(string text) => Variable().IsMatch(text);

    /// <summary>The regular expression for a template, without anchors.</summary>
    /// <param name="segment">What a variable without a pattern matches.</param>
    public static string OfTemplate(string template, string segment)
    {
        string pattern = "";
        int end = 0;
        foreach (Match variable in Variable().Matches(template))
        {
            string inner = variable.Groups[1].Success ? variable.Groups[1].Value : segment;
            pattern += $"{Regex.Escape(template[end..variable.Index])}(?:{inner})";
            end = variable.Index + variable.Length;
        }
        return pattern + Regex.Escape(template[end..]);
    }

    /// <summary>What was expected of a pattern; null if routers can use it.</summary>
    public string? FaultOf(string pattern)
    {
        if (pattern.Length > MaxLength)
        {
            return $"expected at most {MaxLength} characters";
        }
        bool isNew = _seen.Add(pattern);
        if (_seen.Count > MaxPatterns)
        {
            return $"expected at most {MaxPatterns} regular expressions in one service";
        }
        if (Sizes.Count > MaxRemembered)
        {
            Sizes.Clear();
        }
        if (Sizes.GetOrAdd(pattern, SizeOf) is not { } size)
        {
            return "expected a regular expression without POSIX classes, backreferences or lookarounds, and of at most "
                + $"{PatternProgram.MaxSize} elements once its repetitions are written out";
        }
        _size += isNew ? size : 0;
        return _size > MaxSize
            ? $"expected at most {MaxSize} elements in the regular expressions of one service, once their repetitions are written out"
            : null;
    }

    /// <summary>The value of a label that is one pattern.</summary>
    /// <param name="isReplaced">Whether its groups are used. Routers of 0.3.0 number named groups differently.</param>
    /// <exception cref="TraefikLabelException">Routers cannot use it.</exception>
    public string Of(TraefikOption option, bool isReplaced = false)
    {
        if (isReplaced && NamedGroup().IsMatch(option.Value))
        {
            throw option.Invalid("expected a regular expression without named groups");
        }
        return FaultOf(option.Value) is { } fault ? throw option.Invalid(fault) : option.Value;
    }

    // Null if it is invalid. Routers would read [[:alpha:]] as a set of characters.
    private static int? SizeOf(string pattern)
    {
        try
        {
            return pattern.Contains("[:", StringComparison.Ordinal) ? null : new RoutePattern(pattern).Size;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"(?<!\\[pP])\{[A-Za-z_][\w-]*(?::((?:[^{}]|\{[^{}]*\})*))?\}")]
    private static partial Regex Variable();

    [GeneratedRegex(@"\(\?(P?<|')[A-Za-z_]")]
    private static partial Regex NamedGroup();
}
