using System.Text;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Definition;

/// <summary>A setting of a definition: <c>key = value</c>.</summary>
internal readonly record struct DefinitionLine(int Number, string Key, string Value);

/// <summary>Parses the lines of a definition, tolerating common encodings and typing styles.</summary>
internal static class DefinitionLines
{
    private const int MaxBytes = 64 * 1024;
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="DefinitionException">A line is not a setting.</exception>
    public static IEnumerable<DefinitionLine> Read(ReadOnlyMemory<byte> file)
    {
        if (file.Length > MaxBytes)
        {
            throw new DefinitionException($"the file has {file.Length} bytes; a pipeline's definition has at most {MaxBytes}");
        }

        string[] lines = Text(file.Span).ReplaceLineEndings("\n").Split('\n');
        for (int i = 0; i < lines.Length; i++)
        {
            string line = WithoutComment(lines[i]).Trim();
            if (line.Length == 0)
            {
                continue;
            }

            int separator = line.AsSpan().IndexOfAny('=', ':');
            yield return separator > 0
                ? new DefinitionLine(i + 1, KeyOf(line[..separator]), QuoteMarks.Strip(line[(separator + 1)..].Trim()))
                : throw new DefinitionException(
                    $"line {i + 1}: \"{line}\" is not a setting: expected key = value, for instance source = requests");
        }
    }

    private static string Text(ReadOnlySpan<byte> file)
    {
        try
        {
            return Decode(file);
        }
        catch (DecoderFallbackException e)
        {
            throw new DefinitionException($"the file is not valid UTF-8 at byte {e.Index + 1}; save it as UTF-8");
        }
    }

    // Windows editors save UTF-16, with or without a byte order mark.
    private static string Decode(ReadOnlySpan<byte> file) => file switch
    {
        [0xff, 0xfe, ..] => Encoding.Unicode.GetString(file[2..]),
        [0xfe, 0xff, ..] => Encoding.BigEndianUnicode.GetString(file[2..]),
        [0xef, 0xbb, 0xbf, ..] => Strict.GetString(file[3..]),
        [not 0, 0, ..] => Encoding.Unicode.GetString(file),
        [0, not 0, ..] => Encoding.BigEndianUnicode.GetString(file),
        _ => Strict.GetString(file),
    };

    // A comment begins with # at the line's start or after a space, outside quotes.
    private static string WithoutComment(string line)
    {
        char open = '\0';
        for (int i = 0; i < line.Length; i++)
        {
            if (open != '\0')
            {
                open = line[i] == open ? '\0' : open;
            }
            else if (line[i] is '"' or '\'')
            {
                // An apostrophe within a word quotes nothing.
                open = line.IndexOf(line[i], i + 1) > 0 ? line[i] : '\0';
            }
            else if (line[i] == '#' && (i == 0 || char.IsWhiteSpace(line[i - 1])))
            {
                return line[..i];
            }
        }

        return line;
    }

    // Users also write group_by, group-by and groupBy.
    private static string KeyOf(string text) =>
        string.Concat(text.Where(char.IsLetterOrDigit)).Equals("groupby", StringComparison.OrdinalIgnoreCase)
            ? "group by"
            : string.Join(' ', text.ToLowerInvariant().Split([' ', '\t', '\u00a0', '_', '-'], StringSplitOptions.RemoveEmptyEntries));
}
