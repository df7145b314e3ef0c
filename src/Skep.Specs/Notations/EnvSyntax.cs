namespace Skep.Specs.Notations;

/// <summary>Environment variables: <c>NAME=value</c>, or only a name. Values may be passwords, so errors never contain them.</summary>
public static class EnvSyntax
{
    /// <summary>Splits a comma-separated list of variables.</summary>
    public static IEnumerable<string> Split(string line) => WithoutValues(line, l => PairList.Split(l)).Select(v => v.TrimStart());

    /// <summary>Returns the names in a comma-separated list of variables.</summary>
    public static IEnumerable<string> SplitNames(string line) => WithoutValues(line, CsvLine.Split).Select(PairList.NameOf);

    /// <summary>Returns the variables in the content of an <c>--env-file</c>, skipping comments and empty lines.</summary>
    public static IEnumerable<string> SplitFile(string content) =>
        content.ReplaceLineEndings("\n").Split('\n').Select(l => l.TrimStart()).Where(l => l.Length > 0 && l[0] != '#');

    private static List<string> WithoutValues(string line, Func<string, List<string>> split)
    {
        try
        {
            return split(line);
        }
        catch (NotationException)
        {
            // Everything after the first name may be part of a value.
            string name = string.Concat(line.TrimStart('"', ' ').TakeWhile(c => char.IsAsciiLetterOrDigit(c) || c == '_'));
            throw new NotationException(
                line.Contains(name + "=", StringComparison.Ordinal) ? name + "=…" : "…",
                "expected NAME=value pairs separated by commas, with every quote closed; quote a value that contains commas:",
                "'\"NAME=a,b\"'");
        }
    }
}
