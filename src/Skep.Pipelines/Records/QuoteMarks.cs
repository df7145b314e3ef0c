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
}
