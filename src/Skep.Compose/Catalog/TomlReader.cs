using System.Globalization;
using Skep.Compose.Model;
using Skep.Compose.Syntax;
using Tomlyn;
using Tomlyn.Parsing;

namespace Skep.Compose.Catalog;

/// <summary>Turns TOML into nodes. All scalars become text.</summary>
internal sealed class TomlReader(TomlParser parser, string file)
{
    private Location Here => new(file, parser.Current.Line);

    /// <exception cref="FatalException">The text is invalid.</exception>
    public static MapNode Read(string text, string file)
    {
        try
        {
            var parser = TomlParser.Create(text, new TomlSerializerOptions { MaxDepth = Budget.MaxDepth });
            var reader = new TomlReader(parser, file);
            while (reader.Next() != TomlParseEventKind.StartTable)
            {
            }
            return (MapNode)reader.Value(earlier: null);
        }
        catch (TomlException e)
        {
            throw new FatalException(new(file, 0), $"invalid TOML: {Nodes.Shorten(e.Message, 200)}");
        }
    }

    private TomlParseEventKind Next() =>
        parser.MoveNext() ? parser.Current.Kind : throw new FatalException(Here, "invalid TOML: it ends early");

    // A table or an array of tables can be continued further down. The reader owns their collections, and adds to them.
    private ComposeNode Value(ComposeNode? earlier) => parser.Current.Kind switch
    {
        TomlParseEventKind.StartTable => Table(earlier as MapNode ?? new(Here, new Dictionary<string, ComposeNode>())),
        TomlParseEventKind.StartArray => Array(earlier as ListNode ?? new(Here, new List<ComposeNode>())),
        TomlParseEventKind.String => new ScalarNode(Here, parser.GetString()),
        TomlParseEventKind.Integer => new ScalarNode(Here, parser.Current.GetInt64().ToString(CultureInfo.InvariantCulture)),
        TomlParseEventKind.Float => new ScalarNode(Here, parser.Current.GetDouble().ToString(CultureInfo.InvariantCulture)),
        TomlParseEventKind.Boolean => new ScalarNode(Here, parser.Current.GetBoolean() ? "true" : "false"),
        _ => throw new FatalException(Here, "expected text, a number, true or false"),
    };

    private MapNode Table(MapNode table)
    {
        var entries = (Dictionary<string, ComposeNode>)table.Entries;
        while (Next() != TomlParseEventKind.EndTable)
        {
            string key = parser.GetPropertyName();
            Next();
            entries[key] = Value(table[key]);
        }
        return table;
    }

    private ListNode Array(ListNode list)
    {
        var items = (List<ComposeNode>)list.Items;
        while (Next() != TomlParseEventKind.EndArray)
        {
            items.Add(Value(earlier: null));
        }
        return list;
    }
}
