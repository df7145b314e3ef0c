using System.Text;
using Skep.Router.Requests;

namespace Skep.Router.Matching;

/// <summary>The ways in which web servers read a path that has encoded slashes, backslashes or parameters.</summary>
internal static class PathReadings
{
    // In the order in which servers take them. Each server takes some and skips others.
    private static readonly Func<string, string>[] StepsAfterDecoding =
    [
        static path => path.Contains("%25", StringComparison.Ordinal) ? RequestTarget.Decode(path.Replace("%25", "%")) : path,
        static path => path.Replace("%2F", "/"),
        static path => path.Replace('\\', '/'),
        WithoutParameters,
    ];

    /// <summary>Whether every server reads the path as it is written.</summary>
    public static bool IsPlain(string path) => !path.AsSpan().ContainsAny('%', '\\', ';') && !HasDotSegment(path);

    /// <summary>At most 32 readings, in the form of <see cref="RequestTarget.Decode"/> and with their dot segments.</summary>
    public static IEnumerable<string> Of(string path)
    {
        HashSet<string> readings = [RequestTarget.Decode(path), RequestTarget.Decode(WithoutParameters(path))];
        foreach (Func<string, string> step in StepsAfterDecoding)
        {
            readings.UnionWith([.. readings.Select(step)]);
        }
        return readings.Select(WithSingleSlashes);
    }

    public static bool HasDotSegment(string path) => path.Contains("/.", StringComparison.Ordinal)
        && (path.Contains("/../", StringComparison.Ordinal) || path.EndsWith("/..", StringComparison.Ordinal)
            || path.Contains("/./", StringComparison.Ordinal) || path.EndsWith("/.", StringComparison.Ordinal));

    // Servlet containers read /a;x=1/b as /a/b.
    private static string WithoutParameters(string path)
    {
        if (!path.Contains(';'))
        {
            return path;
        }
        var kept = new StringBuilder(path.Length);
        bool isParameter = false;
        foreach (char c in path)
        {
            isParameter = c == ';' || (isParameter && c != '/');
            if (!isParameter)
            {
                kept.Append(c);
            }
        }
        return kept.ToString();
    }

    private static string WithSingleSlashes(string path)
    {
        while (path.Contains("//", StringComparison.Ordinal))
        {
            path = path.Replace("//", "/");
        }
        return path;
    }
}
