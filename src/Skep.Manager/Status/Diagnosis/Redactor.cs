using System.Text;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Diagnosis;

/// <summary>
/// Removes confidential values from the text of a bug report. Skep logs none itself, but it quotes the errors of engines and other
/// programs, which may. Pure, and thread-safe.
/// </summary>
internal sealed partial class Redactor
{
    /// <summary>Shorter values, such as <c>true</c> and <c>8080</c>, occur in any log.</summary>
    public const int MinChars = 6;

    private const string Mask = "[redacted]";

    // An error may quote one line of a value, or escape these characters. So the pieces between them count, too.
    private static readonly char[] Separators = ['\n', '\r', '\t', '\0', '"', '\'', '\\', '=', '&', '<', '>'];

    private readonly HashSet<string> _values = new(StringComparer.Ordinal);

    // For each beginning of a value, the lengths of the values that have it, the longest first.
    private readonly Dictionary<string, int[]> _lengths;

    private readonly HashSet<string> _taskIds;

    /// <param name="taskIds">The tasks whose values are among them.</param>
    public Redactor(IEnumerable<string> values, IEnumerable<string> taskIds)
    {
        _taskIds = [.. taskIds];
        _values.UnionWith(values.Distinct()
            .SelectMany(static value => value.Split(Separators, StringSplitOptions.TrimEntries).Concat(Spellings(value.Trim())))
            .Where(static value => value.Length >= MinChars));
        _lengths = _values.GroupBy(static value => value[..MinChars], static value => value.Length).ToDictionary(
            static lengths => lengths.Key, static lengths => lengths.Distinct().OrderDescending().ToArray(), StringComparer.Ordinal);
    }

    /// <summary>For the secrets, and the environment values, arguments, log options and registry logins of all tasks.</summary>
    public static Redactor Of(IStoreLists store)
    {
        IEnumerable<TaskSpec?> specs = store.List<Service>().SelectMany(static s => (TaskSpec?[])[s.Spec?.Task, s.PreviousSpec?.Task])
            .Concat(store.List<SwarmTask>().Select(static task => task.Spec));
        IEnumerable<string> secrets = store.List<Secret>().Select(static secret => secret.Spec?.Data.ToStringUtf8() ?? "");
        return new(specs.SelectMany(ValuesOf).Concat(secrets), store.List<SwarmTask>().Select(static task => task.Id));
    }

    public string Redact(string text)
    {
        // All matches are found in the original, because a replacement could hide the rest of one that overlaps it.
        bool[] isHidden = new bool[text.Length];
        foreach (ValueMatch match in Credentials().EnumerateMatches(text))
        {
            isHidden.AsSpan(match.Index, match.Length).Fill(true);
        }

        // The values of a task that was deleted are unknown, so its whole error goes.
        foreach (Match line in TaskError().Matches(text).Where(line => !_taskIds.Contains(line.Groups["id"].Value)))
        {
            isHidden.AsSpan(line.Groups["error"].Index, line.Groups["error"].Length).Fill(true);
        }
        var result = new StringBuilder(text.Length);
        for (int at = 0; at < text.Length; at++)
        {
            isHidden.AsSpan(at, LengthOfValue(text.AsSpan(at))).Fill(true);
            if (!isHidden[at])
            {
                result.Append(text[at]);
            }
            else if (at == 0 || !isHidden[at - 1])
            {
                result.Append(Mask);
            }
        }
        return result.ToString();
    }

    // A runtime quotes the value in its error, and the engine may quote that error.
    private static string[] Spellings(string value) => [value, Escape(value), Escape(Escape(value))];

    private static string Escape(string value) => value.Replace(@"\", @"\\", StringComparison.Ordinal)
        .Replace("\"", "\\\"", StringComparison.Ordinal).Replace("\n", @"\n", StringComparison.Ordinal)
        .Replace("\t", @"\t", StringComparison.Ordinal);

    private static IEnumerable<string> ValuesOf(TaskSpec? spec) => (spec?.Container, ProcessRuntime.Of(spec)) switch
    {
        ({ } c, _) =>
        [
            .. c.Env.Select(ValueOfVariable), .. c.Command, .. c.Args, .. spec!.LogDriver?.Options.Values ?? [],
            c.PullOptions?.RegistryAuth ?? "",
        ],
        (_, { } p) => [.. p.Env.Select(ValueOfVariable), .. p.Command, .. p.Args],
        _ => [],
    };

    private static string ValueOfVariable(string entry) => entry.Split('=', 2).ElementAtOrDefault(1) ?? "";

    [GeneratedRegex(
        """
        SWM(?:TKN|KEY)-1-\S+                                  # join tokens and unlock keys
        | \bskep_(?=[\w-]{0,64}?[A-Z0-9])[\w-]{32,}           # API tokens
        | -----BEGIN[A-Z ]{1,20}KEY-----[^-]*
        | (?<![A-Za-z0-9+/])[A-Za-z0-9+/]{43}=                # keys of WireGuard
        | (?<=://)[^\s/@]{1,512}(?=@)                         # the login in a URL
        | /(?<=https?://[^\s/]{1,800}/)[^\s"']+               # its path and query, which authorize a webhook
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Credentials();

    [GeneratedRegex(@"\b[Tt]ask (?<id>[a-z0-9]{25})\b[^:\n]{0,80}: (?<error>.+)")]
    private static partial Regex TaskError();

    // The length of the longest value that the text begins with; 0 for none.
    private int LengthOfValue(ReadOnlySpan<char> text)
    {
        if (text.Length < MinChars || !_lengths.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text[..MinChars], out int[]? lengths))
        {
            return 0;
        }
        foreach (int length in lengths)
        {
            if (length <= text.Length && _values.GetAlternateLookup<ReadOnlySpan<char>>().Contains(text[..length]))
            {
                return length;
            }
        }
        return 0;
    }
}
