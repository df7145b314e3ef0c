using System.Text;
using Skep.Compose.Model;

namespace Skep.Compose.Syntax;

/// <summary>Replaces <c>$NAME</c>, <c>${NAME}</c> and the forms with <c>-</c>, <c>+</c> and <c>?</c> in one pass.</summary>
/// <param name="lookup">Returns a variable's value, or null if it is not set.</param>
internal sealed class Interpolation(Func<string, string?> lookup, Budget budget, Problems problems)
{
    private string _text = "";
    private int _position;
    private Location _at;
    private string _key = "";

    /// <summary>Is told of each variable that is replaced, and of the nearest key above it.</summary>
    public Action<string, string>? OnUse { get; init; }

    /// <summary>Replaces the variables in all values. Keys stay as they are.</summary>
    public ComposeNode Apply(ComposeNode node) => node switch
    {
        ScalarNode { Kind: ScalarKind.Text } scalar when scalar.Text.Contains('$') => scalar with { Text = Apply(scalar.Text, scalar.At) },
        ListNode list => new ListNode(list.At, [.. list.Items.Select(Apply)]),
        MapNode map => map.Select(ApplyBelow),
        TaggedNode { Value: { } value } => new TaggedNode(node.At, Apply(value)),
        _ => node,
    };

    public string Apply(string text, Location at)
    {
        (_text, _position, _at) = (text, 0, at);
        var result = new StringBuilder();
        if (!Copy(result, depth: 0))
        {
            // The text may be a password, so it is not shown.
            Error("invalid variable: expected ${NAME}, or a form such as ${NAME:-default} or ${NAME:?message}; write $$ for a dollar sign");
        }
        return result.ToString();
    }

    private ComposeNode ApplyBelow(string key, ComposeNode value)
    {
        (string outer, _key) = (_key, key);
        ComposeNode replaced = Apply(value);
        _key = outer;
        return replaced;
    }

    private char Current => _position < _text.Length ? _text[_position] : '\0';

    /// <summary>Copies up to the end or, inside a variable, to its closing brace. Without an output it only skips.</summary>
    /// <returns>Whether the syntax is valid.</returns>
    private bool Copy(StringBuilder? output, int depth)
    {
        int braces = 0;
        while (_position < _text.Length)
        {
            char c = _text[_position++];
            if (c == '$' && (Current == '{' || IsNameStart(Current)))
            {
                if (!Variable(output, depth))
                {
                    return false;
                }
                continue;
            }
            _position += c == '$' && Current == '$' ? 1 : 0;
            braces += c == '{' ? 1 : c == '}' ? -1 : 0;
            if (depth > 0 && braces < 0)
            {
                return true;
            }
            output?.Append(c);
        }
        return depth == 0;
    }

    private bool Variable(StringBuilder? output, int depth)
    {
        bool isBraced = Take('{');
        int start = _position;
        if (!IsNameStart(Current))
        {
            return false;
        }
        while (IsNameStart(Current) || char.IsAsciiDigit(Current))
        {
            _position++;
        }
        string name = _text[start.._position];
        string? value = output is null ? null : lookup(name);
        if (value is not null)
        {
            OnUse?.Invoke(name, _key);
        }
        if (!isBraced || Take('}'))
        {
            if (output is not null && value is null)
            {
                problems.Warning(_at, $"the variable {Nodes.Shorten(name)} is not set; an empty string is used");
            }
            Append(output, value);
            return true;
        }
        if (depth == Budget.MaxDepth)
        {
            throw new FatalException(_at, $"variables are nested more than {Budget.MaxDepth} levels deep");
        }
        bool isSet = Take(':') ? !string.IsNullOrEmpty(value) : value is not null;
        if (Take('+'))
        {
            return Copy(isSet ? output : null, depth + 1);
        }
        Append(output, value);
        if (Take('-'))
        {
            return Copy(isSet ? null : output, depth + 1);
        }
        StringBuilder? message = isSet || output is null ? null : new();
        if (!Take('?') || !Copy(message, depth + 1))
        {
            return false;
        }
        if (message is not null)
        {
            string advice = message.Length > 0 ? $": {Nodes.Shorten(message.ToString(), 300)}" : "; set it in the environment or in .env";
            Error($"the required variable {Nodes.Shorten(name)} is {(value is null ? "not set" : "empty")}{advice}");
        }
        return true;
    }

    private void Append(StringBuilder? output, string? value)
    {
        budget.Spend(_at, 1, value?.Length ?? 0);
        output?.Append(value);
    }

    private void Error(string message)
    {
        problems.Error(_at, message);
        budget.SpendError(_at);
    }

    private bool Take(char expected)
    {
        bool isNext = Current == expected;
        _position += isNext ? 1 : 0;
        return isNext;
    }

    private static bool IsNameStart(char c) => char.IsAsciiLetter(c) || c == '_';
}
