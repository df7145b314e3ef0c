namespace Skep.Specs.Templates;

/// <summary>Parses a template into a tree. It refuses what Go's own parser refuses.</summary>
internal sealed class TemplateParser
{
    private const int MaxDepth = 64;
    private static readonly string[] Blocks = ["if", "with", "range"];
    private static readonly string[] Unsupported = ["define", "template", "block"];
    private readonly List<(bool IsAction, string Text)> _parts;
    private readonly HashSet<string> _functions;
    private readonly List<string> _variables = [""];
    private int _at;
    private int _depth;
    private int _ranges;

    private TemplateParser(string text, IEnumerable<string> ownFunctions)
    {
        _parts = TemplateParts.Split(text);
        _functions = [.. TemplateFunctions.Names, .. ownFunctions];
    }

    /// <summary>Parses a template.</summary>
    /// <param name="ownFunctions">The names of functions in addition to Go's own.</param>
    /// <exception cref="TemplateException">The template is invalid.</exception>
    public static IReadOnlyList<TemplateNode> Parse(string text, IEnumerable<string> ownFunctions)
    {
        var parser = new TemplateParser(text, ownFunctions);
        (List<TemplateNode> nodes, string? stray) = parser.List();
        return stray is null ? nodes : throw new TemplateException($"unexpected {{{{{stray}}}}}");
    }

    // Parses up to the end of the text, or up to the action that ends a block or its first part; that action is returned.
    private (List<TemplateNode> Nodes, string? EndedBy) List()
    {
        var nodes = new List<TemplateNode>();
        while (_at < _parts.Count)
        {
            (bool isAction, string text) = _parts[_at++];
            if (!isAction)
            {
                nodes.Add(new TextNode(text));
                continue;
            }
            string keyword = KeywordOf(text);
            if (keyword is "end" or "else")
            {
                return (nodes, text);
            }
            nodes.Add(Action(text, keyword));
        }
        return (nodes, null);
    }

    private TemplateNode Action(string text, string keyword)
    {
        if (Unsupported.Contains(keyword))
        {
            throw new TemplateException($"{{{{{keyword}}}}} is not supported here: write its content in its place");
        }
        if (keyword is "break" or "continue" && text == keyword)
        {
            return _ranges > 0 ? new JumpNode(keyword) : throw new TemplateException($"{{{{{keyword}}}}} outside {{{{range}}}}");
        }
        return Blocks.Contains(keyword) ? Block(keyword, text[keyword.Length..]) : new PipelineNode(Expression(text).Parse());
    }

    private BlockNode Block(string keyword, string expression)
    {
        if (++_depth > MaxDepth)
        {
            throw new TemplateException($"more than {MaxDepth} nested blocks");
        }
        int known = _variables.Count;
        Pipeline pipeline = Expression(expression, keyword == "range").Parse();
        _ranges += keyword == "range" ? 1 : 0;
        (List<TemplateNode> body, string? ended) = List();
        _ranges -= keyword == "range" ? 1 : 0;
        List<TemplateNode> otherwise = [];
        if (ended is not null && KeywordOf(ended) == "else")
        {
            string rest = ended["else".Length..].Trim();
            string next = KeywordOf(rest);
            if (rest.Length == 0)
            {
                (otherwise, ended) = List();
            }
            else if (next == keyword && next is "if" or "with")
            {
                // `else if` begins a block of its own, which ends together with this one.
                otherwise = [Block(next, rest[next.Length..])];
                ended = "end";
            }
            else
            {
                throw new TemplateException($"unexpected {{{{{ended}}}}}");
            }
        }
        _variables.RemoveRange(known, _variables.Count - known);
        _depth--;
        return ended switch
        {
            "end" => new(keyword, pipeline, body, otherwise),
            null => throw new TemplateException($"{{{{{keyword}}}}} without {{{{end}}}}"),
            _ => throw new TemplateException($"unexpected {{{{{ended}}}}}"),
        };
    }

    private TemplateExpression Expression(string text, bool isRange = false) => new(text.Trim(), _functions, _variables, isRange);

    private static string KeywordOf(string action)
    {
        int end = 0;
        while (end < action.Length && char.IsAsciiLetter(action[end]))
        {
            end++;
        }
        return end == action.Length || char.IsWhiteSpace(action[end]) || action[end] is '(' or '"' or '`' or '.' or '$'
            ? action[..end]
            : "";
    }
}
