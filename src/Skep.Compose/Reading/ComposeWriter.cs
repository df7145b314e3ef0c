using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Skep.Compose.Model;
using Skep.Compose.Syntax;

namespace Skep.Compose.Reading;

/// <summary>Writes a project as one compose file, with sorted keys and a final newline. Dollar signs in values are doubled.</summary>
public static partial class ComposeWriter
{
    private static readonly string[] TopLevelOrder = ["name", "services", "networks", "volumes", "secrets", "configs", "models"];

    public static string Json(ComposeProject project)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            WriteJson(json, project.Root, isRoot: true);
        }
        return Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length) + "\n";
    }

    public static string Yaml(ComposeProject project)
    {
        var yaml = new StringBuilder();
        WriteYaml(yaml, project.Root, 0, isOnNewLine: false, Literal);
        return yaml.ToString();
    }

    /// <summary>Writes a document whose variables have not been replaced, so its dollar signs stay as they are.</summary>
    internal static string Yaml(MapNode document)
    {
        var yaml = new StringBuilder();
        WriteYaml(yaml, document, 0, isOnNewLine: false, static scalar => scalar.Kind == ScalarKind.Null ? "null" : scalar.Text);
        return yaml.ToString();
    }

    private static void WriteJson(Utf8JsonWriter json, ComposeNode node, bool isRoot = false)
    {
        switch (node)
        {
            case MapNode map:
                json.WriteStartObject();
                foreach ((string key, ComposeNode value) in Sorted(map, isRoot))
                {
                    json.WritePropertyName(key);
                    WriteJson(json, value);
                }
                json.WriteEndObject();
                break;
            case ListNode list:
                json.WriteStartArray();
                foreach (ComposeNode item in list.Items)
                {
                    WriteJson(json, item);
                }
                json.WriteEndArray();
                break;
            case ScalarNode { Kind: ScalarKind.Text } text:
                json.WriteStringValue(Literal(text));
                break;
            case ScalarNode other:
                json.WriteRawValue(Literal(other));
                break;
        }
    }

    /// <param name="isOnNewLine">False if the first entry continues the current line, as it does after a list's dash.</param>
    private static void WriteYaml(StringBuilder yaml, ComposeNode node, int indent, bool isOnNewLine, Func<ScalarNode, string> textOf)
    {
        IEnumerable<(string Prefix, ComposeNode Value)> entries = node is MapNode map
            ? Sorted(map, indent == 0).Select(static entry => (Quoted(entry.Key) + ":", entry.Value))
            : node.Items().Select(static item => ("-", item));
        foreach ((string prefix, ComposeNode value) in entries)
        {
            yaml.Append(' ', isOnNewLine ? indent : 0).Append(prefix);
            isOnNewLine = true;
            string? inline = value switch
            {
                ScalarNode scalar => scalar.Kind == ScalarKind.Text ? Quoted(textOf(scalar)) : textOf(scalar),
                MapNode { Entries.Count: 0 } => "{}",
                ListNode { Items.Count: 0 } => "[]",
                _ => null,
            };
            if (inline is null)
            {
                WriteYaml(yaml.Append(node is MapNode ? '\n' : ' '), value, indent + 2, node is MapNode, textOf);
            }
            else
            {
                yaml.Append(' ').Append(inline).Append('\n');
            }
        }
    }

    private static IEnumerable<KeyValuePair<string, ComposeNode>> Sorted(MapNode map, bool isRoot) => map.Entries
        .OrderBy(entry => isRoot && Array.IndexOf(TopLevelOrder, entry.Key) is >= 0 and int index ? index : TopLevelOrder.Length)
        .ThenBy(static entry => entry.Key, StringComparer.Ordinal);

    private static string Literal(ScalarNode scalar) => scalar.Kind switch
    {
        ScalarKind.Null => "null",
        ScalarKind.Boolean => scalar.Text.ToLowerInvariant(),
        ScalarKind.Number => YamlScalars.ToNumber(scalar.Text) is { } number ? YamlScalars.Format(number) : scalar.Text,
        _ => scalar.Text.Replace("$", "$$", StringComparison.Ordinal),
    };

    private static string Quoted(string text) => Plain().IsMatch(text) ? text : "\"" + string.Concat(text.Select(static c => c switch
    {
        '"' or '\\' => $"\\{c}",
        '\n' => "\\n",
        _ => char.IsControl(c) || c is '\u2028' or '\u2029' or '\uFEFF' or >= '\uFFFE' ? $"\\u{(int)c:X4}" : c.ToString(),
    })) + "\"";

    // Text that no version of YAML takes for anything else.
    [GeneratedRegex(@"^(?!(?i:y|n|yes|no|on|off|true|false|null)\z)[A-Za-z_/][A-Za-z0-9_/.:=@+-]*(?<!:)\z")]
    private static partial Regex Plain();
}
