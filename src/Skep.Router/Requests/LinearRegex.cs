using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace Skep.Router.Requests;

/// <summary>Regular expressions from labels. They match in linear time, because clients choose their input.</summary>
internal static partial class LinearRegex
{
    private const int MaxReplacements = 16, MaxShared = 1024;

    // Many routes have the same middleware, and compiling takes milliseconds and much memory.
    private static readonly ConcurrentDictionary<(string Pattern, RegexOptions Options), Regex> Shared = [];

    /// <exception cref="FormatException">The pattern is invalid, or needs backtracking.</exception>
    public static Regex Compile(string pattern, RegexOptions options = RegexOptions.None)
    {
        if (Shared.Count > MaxShared)
        {
            Shared.Clear();
        }
        try
        {
            return Shared.GetOrAdd(
                (FromGo(pattern), options | RegexOptions.NonBacktracking | RegexOptions.CultureInvariant),
                static key => new Regex(key.Pattern, key.Options));
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new FormatException($"one of its regular expressions is invalid: {e.Message}", e);
        }
    }

    /// <summary>Replaces as Go does: a group that does not exist is empty, and $$ is a dollar sign.</summary>
    public static string Replace(Regex regex, string text, string replacement) => regex.Replace(
        text,
        match => Reference().Replace(
            replacement, reference => reference.Value == "$$" ? "$" : match.Groups[reference.Groups["name"].Value].Value),
        MaxReplacements);

    // Unlike Go's, .NET's $ also matches before a final newline, which a client can add.
    private static string FromGo(string pattern) =>
        EndOrEscape().Replace(pattern.Replace("(?P<", "(?<"), static match => match.Value == "$" ? @"\z" : match.Value);

    [GeneratedRegex(@"\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|\$")]
    private static partial Regex EndOrEscape();

    [GeneratedRegex(@"\$(?:\$|\{(?<name>[A-Za-z0-9_]+)\}|(?<name>[A-Za-z0-9_]+))")]
    private static partial Regex Reference();
}
