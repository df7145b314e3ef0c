using System.Text;

namespace Skep.Specs.Notations;

/// <summary>One line of comma-separated values, the form of SwarmKit's list flags: <c>a,"b,c"</c> holds two values.</summary>
public static class CsvLine
{
    /// <summary>Splits a line. An empty line has no values.</summary>
    public static List<string> Split(string line)
    {
        var values = new List<string>();
        var value = new StringBuilder();
        bool quoted = false;
        for (int i = 0; i < line.Length; i++)
        {
            char c = line[i];
            if (quoted && c == '"' && i + 1 < line.Length && line[i + 1] == '"')
            {
                value.Append('"');
                i++;
            }
            else if (c == '"' && (quoted || value.Length == 0))
            {
                quoted = !quoted;
            }
            else if (c == ',' && !quoted)
            {
                values.Add(value.ToString());
                value.Clear();
            }
            else
            {
                value.Append(c);
            }
        }
        if (quoted)
        {
            throw new NotationException(line, "a quote is not closed");
        }
        values.Add(value.ToString());
        return line.Length == 0 ? [] : values;
    }

    /// <summary>Joins values to a line that <see cref="Split"/> splits again.</summary>
    public static string Join(IEnumerable<string> values) => string.Join(',', values.Select(Quote));

    private static string Quote(string value) =>
        value is "" or ['"', ..] || value.Contains(',') ? $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : value;
}
