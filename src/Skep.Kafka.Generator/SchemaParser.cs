using System;
using System.Collections.Generic;
using System.Globalization;

namespace Skep.Kafka.Generator;

/// <summary>
/// Reads the schema text. A line such as <c>18 ApiVersions 0-4 flexible 3</c> starts an API; the lines with <c>&gt;</c> and <c>&lt;</c>
/// after it hold the fields of request and response. README.md of Skep.Kafka describes the notation.
/// </summary>
internal sealed class SchemaParser
{
    private static readonly string[] s_emptyLine = ["\n\n"];

    private readonly string _text;
    private int _at;

    private SchemaParser(string text) => _text = text;

    /// <exception cref="FormatException">The text does not follow the notation; the message says where.</exception>
    public static List<Api> Parse(string text)
    {
        var apis = new List<Api>();
        foreach (string block in text.Replace("\r", "").Split(s_emptyLine, StringSplitOptions.RemoveEmptyEntries))
        {
            string trimmed = block.Trim();
            if (trimmed.Length > 0 && trimmed[0] != '#')
            {
                apis.Add(ParseApi(trimmed));
            }
        }

        return apis;
    }

    private static Api ParseApi(string block)
    {
        int request = block.IndexOf("\n>", StringComparison.Ordinal);
        int response = block.IndexOf("\n<", StringComparison.Ordinal);
        string[] head = block.Substring(0, Math.Max(request, 0)).Split(' ');
        if (request < 0 || response < request || head.Length is not (3 or 5))
        {
            throw new FormatException($"expected 'KEY Name FROM-TO [flexible N]', then > and < lines: {block}");
        }

        string[] versions = head[2].Split('-');
        var api = new Api
        {
            Key = int.Parse(head[0], CultureInfo.InvariantCulture),
            Name = head[1],
            From = int.Parse(versions[0], CultureInfo.InvariantCulture),
            To = int.Parse(versions[versions.Length - 1], CultureInfo.InvariantCulture),
            Flexible = head.Length == 5 ? int.Parse(head[4], CultureInfo.InvariantCulture) : VersionRange.Last,
        };
        api.Request = Structure(api.Name + "Request", block.Substring(request + 2, response - request - 2));
        api.Response = Structure(api.Name + "Response", block.Substring(response + 2));
        return api;
    }

    private static Structure Structure(string name, string fields)
    {
        var parser = new SchemaParser(fields);
        var structure = new Structure(name);
        parser.Fields(structure);
        parser.Skip();
        return parser._at == fields.Length ? structure : throw parser.Error("the end");
    }

    private void Fields(Structure into)
    {
        Skip();
        if (_at == _text.Length || Peek(']') || Peek('}'))
        {
            return;
        }

        do
        {
            into.Fields.Add(Field());
        }
        while (Take(','));
    }

    // Name:type or Name:Class[fields] or Name:Class{fields}, then ?, =default, versions and tag.
    private Field Field()
    {
        var field = new Field { Name = Word() };
        Expect(':');
        if (Take('['))
        {
            field.IsArray = true;
            field.Primitive = Word();
            Expect(']');
        }
        else
        {
            string type = Word();
            if (Peek('[') || Peek('{'))
            {
                field.IsArray = Take('[');
                if (!field.IsArray)
                {
                    Expect('{');
                }

                field.Structure = new Structure(type);
                Fields(field.Structure);
                Expect(field.IsArray ? ']' : '}');
            }
            else
            {
                field.Primitive = type;
            }
        }

        if (Take('?'))
        {
            field.Nullable = char.IsDigit(Here) ? Versions() : VersionRange.All;
        }

        if (Take('='))
        {
            field.Default = Word();
        }

        Skip();
        if (Take('t'))
        {
            field.Tag = Number();
            Expect('/');
        }

        if (char.IsDigit(Here) || Here == '-')
        {
            field.Versions = Versions();
        }

        return field;
    }

    private VersionRange Versions()
    {
        if (Take('-'))
        {
            return new VersionRange(0, Number());
        }

        int from = Number();
        return Take('+') ? new VersionRange(from, VersionRange.Last)
            : Take('-') ? new VersionRange(from, Number())
            : new VersionRange(from, from);
    }

    private char Here => _at < _text.Length ? _text[_at] : '\0';

    private void Skip()
    {
        while (char.IsWhiteSpace(Here))
        {
            _at++;
        }
    }

    private bool Peek(char c)
    {
        Skip();
        return Here == c;
    }

    private bool Take(char c)
    {
        if (Here != c && !(c is ',' or ']' or '}' && Peek(c)))
        {
            return false;
        }

        _at++;
        return true;
    }

    private void Expect(char c)
    {
        Skip();
        if (!Take(c))
        {
            throw Error($"'{c}'");
        }
    }

    private string Word()
    {
        Skip();
        int start = _at;
        while (char.IsLetterOrDigit(Here) || (Here == '-' && _at == start))
        {
            _at++;
        }

        return _at > start ? _text.Substring(start, _at - start) : throw Error("a name");
    }

    private int Number()
    {
        int start = _at;
        while (char.IsDigit(Here))
        {
            _at++;
        }

        return _at > start
            ? int.Parse(_text.Substring(start, _at - start), CultureInfo.InvariantCulture)
            : throw Error("a number");
    }

    private FormatException Error(string expected) =>
        new($"expected {expected} at '{_text.Substring(_at, Math.Min(40, _text.Length - _at))}'");
}
