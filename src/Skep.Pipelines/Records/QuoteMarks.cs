namespace Skep.Pipelines.Records;

/// <summary>The quotes that users type, and the typographic ones that editors and websites substitute.</summary>
internal static class QuoteMarks
{
    /// <summary>What ends a text that begins with a character; empty if that is no quote.</summary>
    public static string ClosersOf(char open) => open switch
    {
        '"' => "\"",
        '\'' => "'",
        '“' or '”' => "”",
        '„' => "“”",
        '‘' or '’' => "’",
        '«' => "»",
        _ => "",
    };

    /// <summary>Removes quotes only if they are around the whole value: those within a filter belong to it.</summary>
    public static string Strip(string value) =>
        value.Length > 1 && value.AsSpan(1).IndexOfAny(ClosersOf(value[0])) == value.Length - 2 ? value[1..^1].Trim() : value;
}
