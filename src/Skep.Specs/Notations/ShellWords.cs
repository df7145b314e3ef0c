using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Skep.Specs.Notations;

/// <summary>Splits text into words and quotes words, as a POSIX shell does. Nothing is expanded.</summary>
public static partial class ShellWords
{
    /// <summary>Splits the value of <c>--entrypoint</c>, as Docker does: only spaces, quotes and backslashes are special.</summary>
    /// <exception cref="NotationException">A quote is not closed.</exception>
    public static List<string> Split(string text)
    {
        var words = new List<string>();
        StringBuilder? word = null;
        char quote = '\0';
        for (int i = 0; i < text.Length; i++)
        {
            char c = text[i];
            if (c == quote)
            {
                quote = '\0';
            }
            else if (c == '\\' && quote != '\'' && i + 1 < text.Length)
            {
                (word ??= new()).Append(text[++i]);
            }
            else if (quote == '\0' && c is ('\'' or '"'))
            {
                quote = c;
                word ??= new();
            }
            else if (quote == '\0' && char.IsWhiteSpace(c))
            {
                if (word is not null)
                {
                    words.Add(word.ToString());
                    word = null;
                }
            }
            else
            {
                (word ??= new()).Append(c);
            }
        }
        if (quote != '\0')
        {
            throw new NotationException(text, "a quote is not closed");
        }
        if (word is not null)
        {
            words.Add(word.ToString());
        }
        return words;
    }

    /// <summary>
    /// Splits a command line as bash does, including line continuations and <c>$'…'</c>. Variables, pipes and other syntax that needs a
    /// shell are rejected. The line may contain passwords, so the error shows only the offending character.
    /// </summary>
    public static List<string> SplitCommandLine(string text)
    {
        string line = text.Replace("\r\n", "\n", StringComparison.Ordinal);
        var words = new List<StringBuilder>();
        bool isInWord = false;
        for (int at = 0; at < line.Length;)
        {
            Match piece = Piece().Match(line, at);
            if (!piece.Success)
            {
                throw new NotationException(line[at].ToString(), line[at] switch
                {
                    '\'' => "a single quote is not closed",
                    '"' => "a double quote is not closed, or contains $ or `, which only a shell expands; use single quotes",
                    _ => $"only a shell can interpret {line[at]} here; put it in single quotes",
                });
            }
            at += piece.Length;
            if (piece.Groups["space"].Success)
            {
                isInWord = false;
            }
            else if (piece.Value != "\\\n")
            {
                words.AddRange(isInWord ? [] : [new StringBuilder()]);
                words[^1].Append(Unquote(piece.Value));
                isInWord = true;
            }
        }
        return [.. words.Select(w => w.ToString())];
    }

    /// <summary>Joins words to a command line that bash and <see cref="SplitCommandLine"/> split into the same words.</summary>
    public static string Join(IEnumerable<string> words) => string.Join(' ', words.Select(Quote));

    /// <summary>Quotes a word if necessary. Control characters are escaped, because a terminal interprets them even in quotes.</summary>
    public static string Quote(string word) =>
        Plain().IsMatch(word) ? word
        : !word.Any(IsInvisible) ? $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'"
        : $"$'{string.Concat(word.Select(Escape))}'";

    private static bool IsInvisible(char c) => char.GetUnicodeCategory(c) is UnicodeCategory.Control or UnicodeCategory.Format;

    private static string Escape(char c) =>
        c is '\'' or '\\' ? $"\\{c}" : !IsInvisible(c) ? c.ToString() : c < 0x80 ? $"\\x{(int)c:x2}" : $"\\u{(int)c:x4}";

    private static string Unquote(string piece) => piece[0] switch
    {
        '\'' => piece[1..^1],
        '"' => EscapeInDoubleQuotes().Replace(piece[1..^1], "$1"),
        '\\' => piece[1..],
        '$' => EscapeInDollarQuotes().Replace(piece[2..^1], escape => escape.Value[1..] switch
        {
            { Length: > 1 } code => ((char)Convert.ToInt32(code[1..], 16)).ToString(),
            "n" => "\n",
            "r" => "\r",
            "t" => "\t",
            "e" => "\e",
            string other => other,
        }),
        _ => piece,
    };

    // Spaces, or a piece of a word: in single quotes, in $'…', in double quotes, after a backslash, or plain.
    [GeneratedRegex(
        """\G(?:(?<space>\s+)|'[^']*'|\$'(?>[^'\\]+|\\.)*'|"(?>[^"\\$`]+|\\.)*"|\\.|[^\s'"\\$`;&|<>()]+)""",
        RegexOptions.Singleline)]
    private static partial Regex Piece();

    [GeneratedRegex(@"\A[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*\z")]
    private static partial Regex Plain();

    [GeneratedRegex("""\\(?:(["\\$`])|\n)""")]
    private static partial Regex EscapeInDoubleQuotes();

    [GeneratedRegex(@"\\(?:x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|.)", RegexOptions.Singleline)]
    private static partial Regex EscapeInDollarQuotes();
}
