using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

internal abstract record PatternNode;

/// <summary>Matches one character.</summary>
/// <param name="Text">A literal, an escape, a class or a dot, as it is written in the pattern.</param>
/// <param name="Options">Those that apply at its place, besides the options of the whole program.</param>
internal sealed record OneCharacter(string Text, RegexOptions Options) : PatternNode;

internal sealed record Anchor(AnchorKind Kind) : PatternNode;

internal sealed record Sequence(IReadOnlyList<PatternNode> Items) : PatternNode;

internal sealed record Alternation(IReadOnlyList<PatternNode> Options) : PatternNode;

/// <param name="Max">Null for no limit.</param>
internal sealed record Repetition(PatternNode Item, int Min, int? Max, bool IsLazy) : PatternNode;

/// <param name="Number">0 for the whole match. Groups with and without a name are numbered together, as in Go.</param>
/// <param name="Name">Empty for none.</param>
internal sealed record CaptureGroup(PatternNode Item, int Number, string Name) : PatternNode;

internal enum AnchorKind
{
    Start,
    End,
    WordBoundary,
    NoWordBoundary,
    LineStart,
    LineEnd,
}
