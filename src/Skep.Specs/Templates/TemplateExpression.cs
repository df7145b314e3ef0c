using System.Globalization;
using System.Text;

namespace Skep.Specs.Templates;

/// <summary>Parses the text between the braces: a pipeline, whose value may be assigned to variables.</summary>
/// <param name="source">The text between the braces.</param>
/// <param name="functions">The names of all functions.</param>
/// <param name="variables">The visible variables; the expression adds those that it declares.</param>
/// <param name="isRange">Whether it follows <c>range</c>, which can assign two variables.</param>
internal sealed class TemplateExpression(string source, IReadOnlySet<string> functions, List<string> variables, bool isRange)
{
    private const int MaxDepth = 32;
    private int _at;
    private int _depth;

    /// <summary>Parses the whole expression.</summary>
    /// <exception cref="TemplateException">The text is not a valid pipeline.</exception>
    public Pipeline Parse()
    {
        (List<string> names, bool isDeclaration) = Assignment();
        IReadOnlyList<Command> commands = Commands();
        if (Peek() is not null)
        {
            throw Unexpected();
        }
        if (isDeclaration)
        {
            // Added last: an expression cannot use a variable that it declares.
            variables.AddRange(names);
        }
        return new(names, isDeclaration, commands);
    }

    // `$x := `, `$x = `, or `$i, $x := ` for a range.
    private (List<string> Names, bool IsDeclaration) Assignment()
    {
        int start = _at;
        var names = new List<string>();
        while (Peek() == '$')
        {
            _at++;
            names.Add(Word());
            if (Peek() != ',')
            {
                break;
            }
            _at++;
        }
        bool isDeclaration = Peek() == ':' && _at + 1 < source.Length && source[_at + 1] == '=';
        if (names.Count == 0 || (!isDeclaration && Peek() != '='))
        {
            _at = start;
            return ([], false);
        }
        if (names.Count > (isRange ? 2 : 1) || names.Contains(""))
        {
            throw new TemplateException($"too many variables or one without a name in {{{{{source}}}}}");
        }
        _at += isDeclaration ? 2 : 1;
        if (!isDeclaration && names.Find(n => !variables.Contains(n)) is { } unknown)
        {
            throw new TemplateException($"undefined variable \"${unknown}\"");
        }
        return (names, isDeclaration);
    }

    private List<Command> Commands()
    {
        if (++_depth > MaxDepth)
        {
            throw new TemplateException($"more than {MaxDepth} parentheses");
        }
        List<Command> commands = [OneCommand()];
        while (Peek() == '|')
        {
            _at++;
            commands.Add(OneCommand());
            if (commands[^1].First is not Function)
            {
                throw new TemplateException($"only a function can follow | in {{{{{source}}}}}");
            }
        }
        _depth--;
        return commands;
    }

    private Command OneCommand()
    {
        Operand first = Operand();
        var arguments = new List<Operand>();
        while (Peek() is not (null or '|' or ')'))
        {
            arguments.Add(first is Function ? Operand() : throw Unexpected());
        }
        return new(first, arguments);
    }

    private Operand Operand()
    {
        switch (Peek())
        {
            case '.':
                return new Dot(Fields());
            case '$':
                _at++;
                string name = Word();
                return variables.Contains(name)
                    ? new Variable(name, Fields())
                    : throw new TemplateException($"undefined variable \"${name}\"");
            case '"' or '`':
                return new Literal(Text());
            case '\'':
                return new Literal(Character());
            case '(':
                _at++;
                var inner = new Pipeline([], false, Commands());
                if (Peek() != ')')
                {
                    throw Unexpected();
                }
                _at++;
                return new Parentheses(inner, Fields());
            case { } c when char.IsAsciiDigit(c) || c is '-' or '+':
                return new Literal(Number());
            case { } c when char.IsAsciiLetter(c) || c == '_':
                return Word() switch
                {
                    "true" => new Literal(true),
                    "false" => new Literal(false),
                    "nil" => throw new TemplateException("nil is not a command"),
                    var function => functions.Contains(function)
                        ? new Function(function)
                        : throw new TemplateException($"function \"{function}\" not defined"),
                };
            default:
                throw Unexpected();
        }
    }

    // A single dot has no fields.
    private List<string> Fields()
    {
        var fields = new List<string>();
        while (_at < source.Length && source[_at] == '.')
        {
            _at++;
            string name = Word();
            if (name.Length > 0)
            {
                fields.Add(name);
            }
            else if (fields.Count > 0 || (_at < source.Length && source[_at] == '.'))
            {
                throw Unexpected();
            }
        }
        return fields;
    }

    private string Word()
    {
        int start = _at;
        while (_at < source.Length && (char.IsLetterOrDigit(source[_at]) || source[_at] == '_'))
        {
            _at++;
        }
        return source[start.._at];
    }

    // Templates have no values with fractions, and in Go 010 means 8.
    private long Number()
    {
        int start = _at++;
        while (_at < source.Length && (char.IsAsciiLetterOrDigit(source[_at]) || source[_at] is '.' or '_'))
        {
            _at++;
        }
        string text = source[start.._at];
        return text.TrimStart('+', '-') is "0" or [not '0', ..]
            && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
            ? number
            : throw new TemplateException($"number {text}: expected a whole number without leading zeros");
    }

    private long Character()
    {
        int start = ++_at;
        Rune.DecodeFromUtf16(source.AsSpan(start), out Rune rune, out int length);
        _at += length + 1;
        return _at <= source.Length && source[_at - 1] == '\'' && rune.Value != '\\'
            ? rune.Value
            : throw new TemplateException($"bad character constant in {{{{{source}}}}}");
    }

    private string Text()
    {
        char quote = source[_at++];
        var text = new StringBuilder();
        while (_at < source.Length && source[_at] != quote)
        {
            if (source[_at] == '\\' && quote == '"' && ++_at < source.Length)
            {
                text.Append(source[_at] switch
                {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    '"' => '"',
                    '\\' => '\\',
                    char c => throw new TemplateException($"unknown escape \\{c}"),
                });
            }
            else
            {
                text.Append(source[_at]);
            }
            _at++;
        }
        if (_at >= source.Length)
        {
            throw new TemplateException("text without closing quote");
        }
        _at++;
        return text.ToString();
    }

    private char? Peek()
    {
        while (_at < source.Length && char.IsWhiteSpace(source[_at]))
        {
            _at++;
        }
        return _at < source.Length ? source[_at] : null;
    }

    private TemplateException Unexpected() => new(
        _at < source.Length ? $"unexpected \"{source[_at..]}\" in {{{{{source}}}}}" : $"{{{{{source}}}}} ends too early");
}
