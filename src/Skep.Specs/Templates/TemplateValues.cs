using System.Globalization;

namespace Skep.Specs.Templates;

/// <summary>Treats the values of templates as Go does: strings, whole numbers, booleans, structs, and maps with string keys.</summary>
internal static class TemplateValues
{
    private const int MaxElements = 100_000;

    /// <summary>Formats a value like Go.</summary>
    public static string ToText(object value) => value switch
    {
        string text => text,
        bool truth => truth ? "true" : "false",
        long number => number.ToString(CultureInfo.InvariantCulture),
        TemplateStruct fields => $"{{{string.Join(' ', fields.Values.Select(ToText))}}}",
        IReadOnlyDictionary<string, object> map => $"map[{string.Join(' ', Sorted(map).Select(e => $"{e.Key}:{ToText(e.Value)}"))}]",
        _ => throw new TemplateException($"cannot print a {value.GetType().Name}"),
    };

    /// <summary>Whether a value counts as true: it is neither empty nor 0.</summary>
    public static bool IsTrue(object value) => value switch
    {
        string text => text.Length > 0,
        bool truth => truth,
        long number => number != 0,
        IReadOnlyDictionary<string, object> map => map.Count > 0,
        _ => true,
    };

    /// <summary>
    /// The elements that a <c>range</c> iterates over: the entries of a map, sorted by key, or the numbers below a given one.
    /// </summary>
    public static List<(object Key, object Value)> Elements(object value) => value switch
    {
        IReadOnlyDictionary<string, object> map => [.. Sorted(map).Select(static e => ((object)e.Key, e.Value))],
        long count when count <= MaxElements =>
            [.. Enumerable.Range(0, (int)Math.Max(0, count)).Select(static i => ((object)(long)i, (object)(long)i))],
        long count => throw new TemplateException($"range over {count}: the maximum is {MaxElements}"),
        _ => throw new TemplateException($"range can't iterate over {ToText(value)}"),
    };

    /// <summary>Compares two values of the same kind.</summary>
    /// <exception cref="TemplateException">The values have different kinds, or no order.</exception>
    public static int Compare(object a, object b) => (a, b) switch
    {
        (string x, string y) => string.CompareOrdinal(x, y),
        (long x, long y) => x.CompareTo(y),
        _ => throw Incompatible(a, b),
    };

    /// <summary>Whether two values of the same kind are equal.</summary>
    /// <exception cref="TemplateException">The values have different kinds, or are maps or structs.</exception>
    public static bool AreEqual(object a, object b) => a is bool x && b is bool y ? x == y : Compare(a, b) == 0;

    private static TemplateException Incompatible(object a, object b) =>
        new($"incompatible types for comparison: {ToText(a)} is {KindOf(a)}, {ToText(b)} is {KindOf(b)}");

    /// <summary>Go's name for the type of a value.</summary>
    public static string KindOf(object value) => value switch
    {
        string => "string",
        bool => "bool",
        long => "int",
        TemplateStruct => "struct",
        _ => "map",
    };

    private static IOrderedEnumerable<KeyValuePair<string, object>> Sorted(IReadOnlyDictionary<string, object> map) =>
        map.OrderBy(static e => e.Key, StringComparer.Ordinal);
}
