namespace Skep.Pipelines.Records;

/// <summary>
/// Which records are counted: conditions on fields of JSON objects, such as
/// <c>(status &gt;= 500 or ms &gt; 1000) and method in (GET, HEAD)</c>.
/// </summary>
public sealed class RecordFilter
{
    private readonly FilterExpression _expression;

    private RecordFilter(string text, bool hasBrackets, string? problem)
    {
        var parser = new FilterParser(text, hasBrackets);
        _expression = parser.Parse();
        (Text, Problem, IsNewSyntax) = (text, problem ?? _expression.Problem, parser.IsNewSyntax);
    }

    /// <summary>The filter as it was written.</summary>
    public string Text { get; }

    /// <summary>Why the filter is probably a mistake that matches no record; null if it is none.</summary>
    public string? Problem { get; }

    /// <summary>Whether Skep 0.2.0 refuses it, or selects other records with it.</summary>
    internal bool IsNewSyntax { get; }

    /// <summary>Reads a filter.</summary>
    /// <exception cref="FormatException">It is invalid; the message says what was expected.</exception>
    public static RecordFilter Parse(string text)
    {
        try
        {
            return new RecordFilter(text, hasBrackets: true, problem: null);
        }
        catch (FormatException e) when (IsValidWithoutBrackets(text))
        {
            // Skep 0.2.0 read a bracket as part of a field's name, and its stored filters must still open.
            return new RecordFilter(text, hasBrackets: false, e.Message);
        }
    }

    /// <summary>Whether a record is to be counted.</summary>
    /// <param name="isTaken">Whether the filter matches.</param>
    /// <returns>Whether the record has the fields that decide.</returns>
    public JsonSearch Check(ReadOnlySpan<byte> record, out bool isTaken) => _expression.Check(record, out isTaken);

    private static bool IsValidWithoutBrackets(string text)
    {
        try
        {
            _ = new FilterParser(text, hasBrackets: false).Parse();
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
