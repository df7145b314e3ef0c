using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

internal abstract record PatternNode;

/// <summary>Matches one character.</summary>
/// <param name="Text">A literal, an escape, a class or a dot, as it is written in the pattern.</param>
internal sealed record OneCharacter(string Text) : PatternNode;

internal sealed record Anchor(AnchorKind Kind) : PatternNode;

internal sealed record Sequence(IReadOnlyList<PatternNode> Items) : PatternNode;

internal sealed record Alternation(IReadOnlyList<PatternNode> Options) : PatternNode;

/// <param name="Max">Null for no limit.</param>
internal sealed record Repetition(PatternNode Item, int Min, int? Max) : PatternNode;

internal enum AnchorKind
{
    Start,
    End,
    WordBoundary,
    NoWordBoundary,
}

/// <summary>Parses the structure of a regular expression that .NET has accepted.</summary>
internal sealed partial class PatternSyntax
{
    private readonly Queue<Match> _tokens;

    private PatternSyntax(string pattern) => _tokens = new(Token().Matches(pattern));

    private string? Next => _tokens.TryPeek(out Match? token) ? token.Value : null;

    /// <exception cref="NotSupportedException">It has a construct that the message names.</exception>
    public static PatternNode Parse(string pattern) => new PatternSyntax(pattern).ReadAlternation();

    [GeneratedRegex(
        """
          (?<unsupported>\\[1-9kG<>'] | \{,[0-9]+\} | \[\^?(?:\\.|[^\]\\])*(?:\[:|-\[) | \(\?(?!:|<[A-Za-z_]).?)
        | (?<open>\((?:\?:|\?<\w+>)?)
        | (?<quantifier>[*+?] | \{(?<min>[0-9]+)(?<comma>,(?<max>[0-9]+)?)?\})\??
        | \\(?:[pP]\{[\w-]+\} | x[0-9A-Fa-f]{2} | u[0-9A-Fa-f]{4} | c. | 0[0-7]{0,2} | .)
        | \[\^?\]?(?:\\.|[^\]\\])*\]
        | .
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Token();

    private static Repetition Repeated(PatternNode item, Match quantifier)
    {
        int? NumberOf(string group) => quantifier.Groups[group] is { Success: true } digits
            ? int.Parse(digits.Value, CultureInfo.InvariantCulture)
            : null;

        // Whether it is lazy makes no difference to whether a line matches.
        return quantifier.Groups["quantifier"].Value switch
        {
            "*" => new(item, 0, null),
            "+" => new(item, 1, null),
            "?" => new(item, 0, 1),
            _ => new(item, NumberOf("min")!.Value, NumberOf(quantifier.Groups["comma"].Success ? "max" : "min")),
        };
    }

    private Alternation ReadAlternation()
    {
        List<PatternNode> options = [ReadSequence()];
        while (Next == "|")
        {
            _tokens.Dequeue();
            options.Add(ReadSequence());
        }
        return new(options);
    }

    private Sequence ReadSequence()
    {
        List<PatternNode> items = [];
        while (Next is not (null or "|" or ")"))
        {
            PatternNode item = ReadItem();
            bool isRepeated = Next is not null && _tokens.Peek().Groups["quantifier"].Success;
            items.Add(isRepeated ? Repeated(item, _tokens.Dequeue()) : item);
        }
        return new(items);
    }

    private PatternNode ReadItem()
    {
        Match token = _tokens.Dequeue();
        if (token.Groups["unsupported"].Success)
        {
            throw new NotSupportedException(
                $@"it has {token.Value}: expected no backreference, lookaround or inline option; write \b for \< and \>, {{0,N}} for "
                + @"{,N}, and \d for a nested class such as [[:digit:]]");
        }
        if (token.Groups["open"].Success)
        {
            Alternation group = ReadAlternation();
            _tokens.TryDequeue(out _);
            return group;
        }
        return token.Value switch
        {
            "^" or @"\A" => new Anchor(AnchorKind.Start),
            "$" or @"\z" or @"\Z" => new Anchor(AnchorKind.End),
            @"\b" => new Anchor(AnchorKind.WordBoundary),
            @"\B" => new Anchor(AnchorKind.NoWordBoundary),
            var text => new OneCharacter(text),
        };
    }
}
