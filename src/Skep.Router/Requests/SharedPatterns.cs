using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Skep.Specs.Patterns;

namespace Skep.Router.Requests;

/// <summary>Compiles each regular expression once, because many routes have the same middleware.</summary>
internal static class SharedPatterns
{
    private const int MaxShared = 1024;

    // The references are weak, so that the patterns of removed routes take no memory.
    private static readonly ConcurrentDictionary<(string Pattern, RegexOptions Options), WeakReference<RoutePattern>> Shared = [];

    /// <exception cref="FormatException">The pattern is invalid, or not supported.</exception>
    public static RoutePattern Compile(string pattern, RegexOptions options = RegexOptions.None)
    {
        if (Shared.GetValueOrDefault((pattern, options)) is { } known && known.TryGetTarget(out RoutePattern? inUse))
        {
            return inUse;
        }
        if (Shared.Count > MaxShared)
        {
            Shared.Clear();
        }
        try
        {
            var compiled = new RoutePattern(pattern, options);
            Shared[(pattern, options)] = new(compiled);
            return compiled;
        }
        catch (FormatException e)
        {
            throw new FormatException($"one of its regular expressions is invalid: {e.Message}", e);
        }
    }
}
