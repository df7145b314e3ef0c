using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

/// <summary>Parses the structure of a regular expression that <see cref="Check"/> has accepted.</summary>
internal sealed partial class PatternSyntax
{
    private readonly string _pattern;
    private readonly bool _hasGroups;
    private RegexOptions _options;
    private int _position;
    private int _groups;

    private PatternSyntax(string pattern, RegexOptions options, bool hasGroups) =>
        (_pattern, _options, _hasGroups) = (pattern, options, hasGroups);

    /// <summary>Lets .NET check the syntax.</summary>
    /// <exception cref="RegexParseException">The pattern is invalid.</exception>
    public static void Check(string pattern, RegexOptions options)
    {
        // A Regex writes out the text with which its matches begin, which for nested repetitions can be gigabytes.
        _ = new Regex(DigitOfCount().Replace(pattern, "0"), options);
    }

    /// <summary>Parses a pattern of which it matters only whether it matches. It has no inline options.</summary>
    /// <exception cref="NotSupportedException">It has a construct that the message names.</exception>
    public static PatternNode Parse(string pattern) => new PatternSyntax(pattern, RegexOptions.None, hasGroups: false).ReadAlternation();

    /// <summary>Parses a pattern with its groups and inline options.</summary>
    /// <exception cref="NotSupportedException">It has a backreference, a lookaround or an atomic group.</exception>
    public static PatternNode ParseWithGroups(string pattern, RegexOptions options) =>
        new CaptureGroup(new PatternSyntax(pattern, options, hasGroups: true).ReadAlternation(), Number: 0, Name: "");

    [GeneratedRegex(
        """
        \G(?:
          (?<inline>\(\?(?<on>[A-Za-z+]*)(?:-(?<off>[A-Za-z]*))?\))
        | (?<open>\(\?(?<on>[A-Za-z+]*)(?:-(?<off>[A-Za-z]*))?: | \(\?[<'](?<name>\w+)[>'] | (?<plain>\((?!\?)))
        | (?<quantifier>[*+?] | \{(?<min>[0-9]+)(?<comma>,(?<max>[0-9]+)?)?\})(?<lazy>\?)?
        | \\(?:[pP]\{[\w-]+\} | x[0-9A-Fa-f]{2} | u[0-9A-Fa-f]{4} | c. | 0[0-7]{0,2} | [1-3][0-7]{2})
        | (?<unsupported>\\[1-9kG] | \\[<']\w+[>'] | \(\?.?)
        | \[\^?(?:\\c?. | .)(?:(?<nested>-\[\^?\]?) | \\c?. | [^\]\\])*\](?<-nested>\])*
        | \\?.)
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Token();

    // What LazyDfa lacks, and what grep would read differently.
    [GeneratedRegex(@"\G(?:\\[1-9kG<>']|\{,[0-9]+\}|\[\^?(?:\\.|[^\]\\])*(?:\[:|-\[)|\(\?(?!:|<[A-Za-z_]).?)", RegexOptions.Singleline)]
    private static partial Regex UnsupportedWithoutGroups();

    [GeneratedRegex(@"\G(?:\(\?#[^)]*\))*")]
    private static partial Regex Comments();

    [GeneratedRegex(@"\G(?:\(\?#[^)]*\)|[ \t\n\f\r]|#.*)*")]
    private static partial Regex CommentsAndSpaces();

    [GeneratedRegex(@"(?<=\{[0-9,]*)[0-9](?=[0-9,]*\})")]
    private static partial Regex DigitOfCount();

    private static Repetition Repeated(PatternNode item, Match quantifier)
    {
        (int min, int? max) = quantifier.Groups["quantifier"].Value switch
        {
            "*" => (0, null),
            "+" => (1, null),
            "?" => (0, 1),
            _ => (CountOf("min")!.Value, CountOf(quantifier.Groups["comma"].Success ? "max" : "min")),
        };
        return min > max
            ? throw new NotSupportedException($"it has {quantifier.Value}: expected the smaller number first")
            : new(item, min, max, IsLazy: quantifier.Groups["lazy"].Success);

        int? CountOf(string group)
        {
            if (quantifier.Groups[group] is not { Success: true } digits)
            {
                return null;
            }
            return int.TryParse(digits.Value, CultureInfo.InvariantCulture, out int count) ? count : int.MaxValue;
        }
    }

    private static RegexOptions OptionsOf(Group letters) => letters.Value.Aggregate(RegexOptions.None, static (options, letter) =>
        options | char.ToLowerInvariant(letter) switch
        {
            'i' => RegexOptions.IgnoreCase,
            'm' => RegexOptions.Multiline,
            'n' => RegexOptions.ExplicitCapture,
            's' => RegexOptions.Singleline,
            'x' => RegexOptions.IgnorePatternWhitespace,
            _ => RegexOptions.None,
        });

    // Without success at the end of the pattern.
    private Match Peek()
    {
        if (!_hasGroups && UnsupportedWithoutGroups().Match(_pattern, _position) is { Success: true } unsupported)
        {
            throw new NotSupportedException(
                $@"it has {unsupported.Value}: expected no backreference, lookaround or inline option; write \b for \< and \>, {{0,N}} for "
                + @"{,N}, and \d for a nested class such as [[:digit:]]");
        }
        Regex ignored = _options.HasFlag(RegexOptions.IgnorePatternWhitespace) ? CommentsAndSpaces() : Comments();
        return Token().Match(_pattern, _position + ignored.Match(_pattern, _position).Length);
    }

    private Match Take()
    {
        Match token = Peek();
        _position = token.Success ? token.Index + token.Length : _pattern.Length;
        return token;
    }

    private Alternation ReadAlternation()
    {
        List<PatternNode> options = [ReadSequence()];
        while (Peek().Value == "|")
        {
            Take();
            options.Add(ReadSequence());
        }
        return new(options);
    }

    private Sequence ReadSequence()
    {
        List<PatternNode> items = [];
        while (Peek() is { Success: true, Value: not ("|" or ")") } next)
        {
            if (next.Groups["inline"].Success)
            {
                SetOptions(Take());
                continue;
            }
            PatternNode item = ReadItem();
            items.Add(Peek().Groups["quantifier"].Success ? Repeated(item, Take()) : item);
        }
        return new(items);
    }

    private PatternNode ReadItem()
    {
        Match token = Take();
        if (token.Groups["unsupported"].Success)
        {
            throw new NotSupportedException($"it has {token.Value}: expected no backreference, lookaround or atomic group");
        }
        if (token.Groups["open"].Success)
        {
            return ReadGroup(token);
        }

        // As in Go, and unlike in .NET, $ does not match before a final newline, which a client can add.
        bool isMultiline = _options.HasFlag(RegexOptions.Multiline);
        return token.Value switch
        {
            "^" when isMultiline => new Anchor(AnchorKind.LineStart),
            "$" when isMultiline => new Anchor(AnchorKind.LineEnd),
            "^" or @"\A" => new Anchor(AnchorKind.Start),
            "$" or @"\z" or @"\Z" => new Anchor(AnchorKind.End),
            @"\b" => new Anchor(AnchorKind.WordBoundary),
            @"\B" => new Anchor(AnchorKind.NoWordBoundary),
            var text => new OneCharacter(text, _options & (RegexOptions.IgnoreCase | RegexOptions.Singleline)),
        };
    }

    private PatternNode ReadGroup(Match open)
    {
        bool captures = open.Groups["name"].Success || (open.Groups["plain"].Success && !_options.HasFlag(RegexOptions.ExplicitCapture));
        _groups += captures ? 1 : 0;
        (int number, RegexOptions outer) = (_groups, _options);
        SetOptions(open);
        Alternation content = ReadAlternation();
        Take();
        _options = outer;
        return _hasGroups && captures ? new CaptureGroup(content, number, open.Groups["name"].Value) : content;
    }

    private void SetOptions(Match token) => _options = (_options | OptionsOf(token.Groups["on"])) & ~OptionsOf(token.Groups["off"]);
}
