using System.Text;

namespace Skep.Specs.Templates;

/// <summary>The functions that every template has: Go's own, and SwarmKit's <c>join</c>.</summary>
internal static class TemplateFunctions
{
    public static readonly IReadOnlyList<string> Names =
    [
        "and",
        "or",
        "not",
        "eq",
        "ne",
        "lt",
        "le",
        "gt",
        "ge",
        "len",
        "index",
        "slice",
        "print",
        "printf",
        "println",
        "html",
        "urlquery",
        "join",
    ];

    /// <summary>
    /// Calls a function. The caller handles <c>and</c> and <c>or</c>, because these do not evaluate all of their arguments.
    /// </summary>
    /// <exception cref="TemplateException">The arguments are invalid.</exception>
    public static object Call(string name, IReadOnlyList<object> arguments)
    {
        int count = arguments.Count;
        return name switch
        {
            "not" when count == 1 => !TemplateValues.IsTrue(arguments[0]),
            "eq" when count >= 2 => arguments.Skip(1).Any(a => TemplateValues.AreEqual(arguments[0], a)),
            "ne" when count == 2 => !TemplateValues.AreEqual(arguments[0], arguments[1]),
            "lt" when count == 2 => TemplateValues.Compare(arguments[0], arguments[1]) < 0,
            "le" when count == 2 => TemplateValues.Compare(arguments[0], arguments[1]) <= 0,
            "gt" when count == 2 => TemplateValues.Compare(arguments[0], arguments[1]) > 0,
            "ge" when count == 2 => TemplateValues.Compare(arguments[0], arguments[1]) >= 0,
            "len" when count == 1 => Length(arguments[0]),
            "index" when count >= 1 => arguments.Skip(1).Aggregate(arguments[0], Index),
            "slice" when count is >= 1 and <= 3 => Slice(arguments),
            "print" => Print(arguments),
            "println" => string.Join(' ', arguments.Select(TemplateValues.ToText)) + "\n",
            "printf" when count >= 1 => TemplateFormat.Format(
                arguments[0] as string ?? throw new TemplateException("the first argument of printf must be a string"),
                [.. arguments.Skip(1)]),
            "html" => Html(Print(arguments)),
            "urlquery" => Uri.EscapeDataString(Print(arguments)).Replace("%20", "+", StringComparison.Ordinal),
            "join" when count >= 1 => string.Join(TemplateValues.ToText(arguments[0]), arguments.Skip(1).Select(TemplateValues.ToText)),
            _ => throw new TemplateException($"wrong number of arguments for {name}: {count}"),
        };
    }

    // Like fmt.Sprint: adds a space between two arguments if neither is a string.
    private static string Print(IReadOnlyList<object> arguments)
    {
        var text = new StringBuilder();
        for (int i = 0; i < arguments.Count; i++)
        {
            if (i > 0 && arguments[i] is not string && arguments[i - 1] is not string)
            {
                text.Append(' ');
            }
            text.Append(TemplateValues.ToText(arguments[i]));
        }
        return text.ToString();
    }

    private static string Html(string text) => new StringBuilder(text)
        .Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;").Replace("\"", "&#34;").Replace("'", "&#39;").ToString();

    private static object Length(object value) => value switch
    {
        string text => (long)Encoding.UTF8.GetByteCount(text),
        IReadOnlyDictionary<string, object> map => (long)map.Count,
        _ => throw new TemplateException("len needs a string or a map"),
    };

    // A missing key returns an empty string, as in Go.
    private static object Index(object value, object key) => (value, key) switch
    {
        (IReadOnlyDictionary<string, object> map, string name) => map.TryGetValue(name, out object? inside) ? inside : "",
        (string text, long at) => Encoding.UTF8.GetBytes(text) is var bytes && at >= 0 && at < bytes.Length
            ? (long)bytes[at]
            : throw new TemplateException($"index out of range: {at}"),
        _ => throw new TemplateException("index needs a map and a string, or a string and a number"),
    };

    private static string Slice(IReadOnlyList<object> arguments)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(arguments[0] as string ?? throw new TemplateException("slice needs a string"));
        long[] bounds = [.. arguments.Skip(1).Select(
            static a => a as long? ?? throw new TemplateException("slice needs whole numbers after the string"))];
        long from = bounds.Length > 0 ? bounds[0] : 0, to = bounds.Length > 1 ? bounds[1] : bytes.Length;
        return from >= 0 && from <= to && to <= bytes.Length
            ? Encoding.UTF8.GetString(bytes, (int)from, (int)(to - from))
            : throw new TemplateException($"slice from {from} to {to} is outside the string, which has {bytes.Length} bytes");
    }
}
