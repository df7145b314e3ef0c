using System.Text;

namespace Skep.Specs.Patterns;

/// <summary>Finds texts of which every match of a pattern contains one. Looking for those is much faster than matching. Pure.</summary>
internal static class RequiredTexts
{
    /// <summary>Empty if there are none. They have only ASCII characters, whose letter case is the same everywhere.</summary>
    public static string[] Of(PatternNode node) => node switch
    {
        Sequence sequence => CandidatesOf(sequence).Where(static texts => texts.Length > 0)
            .MaxBy(static texts => texts.Min(static text => text.Length)) ?? [],
        Alternation choice => Union([.. choice.Options.Select(Of)]),
        Repetition { Min: > 0 } repetition => Of(repetition.Item),
        _ => [],
    };

    private static string[] Union(List<string[]> options) =>
        options.Exists(static texts => texts.Length == 0) ? [] : [.. options.SelectMany(static texts => texts)];

    // Each run of literal characters, and what each other item requires.
    private static IEnumerable<string[]> CandidatesOf(Sequence sequence)
    {
        var run = new StringBuilder();
        foreach (PatternNode? item in sequence.Items.Append(null))
        {
            if (LiteralOf(item) is { } literal)
            {
                run.Append(literal);
                continue;
            }
            yield return run.Length > 0 ? [run.ToString()] : [];
            yield return item is null ? [] : Of(item);
            run.Clear();
        }
    }

    private static char? LiteralOf(PatternNode? item) => item switch
    {
        OneCharacter { Text: [not '.' and var plain] } when char.IsAscii(plain) => plain,
        OneCharacter { Text: ['\\', var escaped] } when char.IsAscii(escaped) && !char.IsAsciiLetterOrDigit(escaped) => escaped,
        _ => null,
    };
}
