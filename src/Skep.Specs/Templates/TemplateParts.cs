namespace Skep.Specs.Templates;

/// <summary>Splits a template into text and actions, without comments and trimmed spaces.</summary>
internal static class TemplateParts
{
    // Go's definition of spaces.
    private static readonly char[] Spaces = [' ', '\t', '\r', '\n'];

    public static List<(bool IsAction, string Text)> Split(string text)
    {
        var parts = new List<(bool, string)>();
        int at = 0;
        bool trimNext = false;
        while (true)
        {
            int open = text.IndexOf("{{", at, StringComparison.Ordinal);
            string plain = open < 0 ? text[at..] : text[at..open];
            if (trimNext)
            {
                plain = plain.TrimStart(Spaces);
            }

            if (open < 0)
            {
                Add(parts, false, plain);
                return parts;
            }

            (int start, int end, int close) = Action(text, open);
            if (start - open == 4)
            {
                plain = plain.TrimEnd(Spaces);
            }

            Add(parts, false, plain);
            trimNext = close - end > 2;
            string action = text[start..end].Trim();
            if (!(action.StartsWith("/*", StringComparison.Ordinal) && action.EndsWith("*/", StringComparison.Ordinal)))
            {
                parts.Add((true, action.Length > 0 ? action : throw new TemplateException("missing value for command in {{}}")));
            }

            at = close;
        }
    }

    /// <summary>Finds the beginning and end of the action's content, and the position after the action.</summary>
    private static (int Start, int End, int Close) Action(string text, int open)
    {
        // "{{- " and " -}}" trim spaces; "{{-3" begins with a number.
        int start = open + 2 < text.Length - 1 && text[open + 2] == '-' && Spaces.Contains(text[open + 3]) ? open + 4 : open + 2;
        char? quote = null;
        for (int i = AfterComment(text, start); i < text.Length; i++)
        {
            char c = text[i];
            if (quote is { } q)
            {
                if (c == '\\' && q != '`')
                {
                    i++;
                }
                else if (c == q)
                {
                    quote = null;
                }
            }
            else if (c is '"' or '`' or '\'')
            {
                quote = c;
            }
            else if (c == '}' && i + 1 < text.Length && text[i + 1] == '}')
            {
                bool trims = i - 2 >= start && text[i - 1] == '-' && Spaces.Contains(text[i - 2]);
                return (start, trims ? i - 2 : i, i + 2);
            }
        }

        throw new TemplateException("{{ without }}");
    }

    // Quotes and braces have no meaning in a comment.
    private static int AfterComment(string text, int start)
    {
        while (start < text.Length && Spaces.Contains(text[start]))
        {
            start++;
        }

        if (string.CompareOrdinal(text, start, "/*", 0, 2) != 0)
        {
            return start;
        }

        int end = text.IndexOf("*/", start + 2, StringComparison.Ordinal);
        return end >= 0 ? end + 2 : throw new TemplateException("{{/* without */}}");
    }

    private static void Add(List<(bool, string)> parts, bool isAction, string text)
    {
        if (text.Length > 0)
        {
            parts.Add((isAction, text));
        }
    }
}
