using System.Globalization;
using System.Text.RegularExpressions;
using Skep.Compose.Model;
using Skep.Compose.Syntax;
using Skep.Specs.Stacks;

namespace Skep.Compose.Catalog;

/// <summary>Turns the variables, helpers and environment of a Dokploy template into inputs.</summary>
internal sealed partial class DokployInputs
{
    private const string DefaultPasswordLength = "16", DefaultHashLength = "8";

    private readonly Location _at;
    private readonly Dictionary<string, ComposeNode> _inputs = [];

    // From the names of the template's variables to those of their inputs.
    private readonly Dictionary<string, string> _names = [];
    private int _domains;

    public DokployInputs(MapNode template)
    {
        _at = template.At;
        var variables = template.Get("variables").Pairs().ToDictionary(static v => v.Key, static v => v.Value.Text() ?? "");
        Dictionary<string, string> environment = EnvironmentOf(template.Get("config").Get("env"));
        Environment = environment.Keys.ToDictionary(static name => name, NameFor);

        // Variables and the environment have separate names in a template, and one set of them here.
        foreach (string name in variables.Keys)
        {
            bool isTaken = Environment.ContainsValue(NameFor(name)) && environment.GetValueOrDefault(name) != $"${{{name}}}";
            _names[name] = isTaken ? $"{NameFor(name)}_value" : NameFor(name);
        }
        foreach ((string name, string text) in variables)
        {
            Declare(_names[name], text, ownName: name);
        }
        foreach ((string name, string text) in environment.Where(entry => !_inputs.ContainsKey(Environment[entry.Key])))
        {
            Declare(Environment[name], text, ownName: null);
        }
    }

    /// <summary>From the names in the template's environment to those of their inputs.</summary>
    public Dictionary<string, string> Environment { get; }

    /// <summary>The value of <c>x-skep.inputs</c>.</summary>
    public MapNode Declarations => new(_at, _inputs);

    /// <summary>A text of the template in the syntax of compose files. Each helper in it becomes an input.</summary>
    /// <param name="subject">The beginning of those inputs' names.</param>
    /// <param name="ownName">The variable that the text belongs to. That name means a helper.</param>
    /// <param name="isVariable">Whether the text ends up in the environment.</param>
    public string Convert(string text, string subject, string? ownName = null, bool isVariable = false) =>
        Expression().Replace(text, match =>
        {
            string inner = match.Groups[1].Value;
            if (inner != ownName && _names.TryGetValue(inner, out string? variable))
            {
                return $"${{{variable}}}";
            }
            if (Helper(inner) is not { } helper)
            {
                // Dokploy leaves it as it is. In the environment, Compose then replaces it.
                return isVariable && inner.Length > 0 ? match.Value : "$" + match.Value;
            }
            string name = Enumerable.Range(1, int.MaxValue).Select(n => $"{subject}_{n}").First(name => !_inputs.ContainsKey(name));
            _inputs[name] = helper;
            return $"${{{name}}}";
        });

    private static string NameFor(string name)
    {
        string plain = string.Concat(name.Select(static c => char.IsAsciiLetterOrDigit(c) ? c : '_'));
        return SecretValues.IsName(plain) && !plain.StartsWith("COMPOSE_", StringComparison.Ordinal) ? plain : $"_{plain}";
    }

    // A table, or a list of NAME=VALUE, comments and tables. Dokploy writes it to a .env file, so quotes are not a part of a value.
    private static Dictionary<string, string> EnvironmentOf(ComposeNode? env)
    {
        Dictionary<string, string> entries = [];
        foreach (ComposeNode? item in env.Items().Prepend(env))
        {
            foreach ((string name, ComposeNode value) in item.Pairs().Where(static pair => pair.Value is ScalarNode))
            {
                entries[name] = Unquoted(value.Text()!);
            }
            if (item.Text()?.Trim().Split('=', 2) is [[not '#', ..] key, var text])
            {
                entries[key.Trim()] = Unquoted(text.Trim());
            }
        }
        return entries;

        static string Unquoted(string text) => text is ['"', .., '"'] or ['\'', .., '\''] ? text[1..^1] : text;
    }

    private void Declare(string name, string text, string? ownName)
    {
        Match match = Expression().Match(text);
        string inner = match.Groups[1].Value;
        bool isOnlyHelper = match.Length == text.Length && (inner == ownName || !_names.ContainsKey(inner));
        _inputs[name] = (isOnlyHelper ? Helper(inner) : null)
            ?? Nodes.Map(_at, ("default", Convert(text, name, ownName, isVariable: true)));
    }

    private MapNode? Helper(string expression) => expression.Split(':', 2) switch
    {
        ["domain"] => Nodes.Map(
            _at, ("type", "host"), ("description", "A host name of the site"),
            ("default", $"${{COMPOSE_PROJECT_NAME}}{(++_domains > 1 ? $"-{_domains}" : "")}.localhost")),
        ["password", .. var length] => Generated("password", length.FirstOrDefault(DefaultPasswordLength)),
        ["hash", .. var length] => Generated("hex", length.FirstOrDefault(DefaultHashLength)),
        ["base64", .. var length] => Generated("base64", length.FirstOrDefault()),
        ["uuid" or "username"] => Generated(expression, length: null),
        ["jwt", var bytes] when ushort.TryParse(bytes, CultureInfo.InvariantCulture, out ushort count) => Generated("hex", $"{2 * count}"),
        ["jwt", ..] => Nodes.Map(_at, ("description", "A JSON Web Token, which Skep does not generate")),
        ["email"] => Nodes.Map(_at, ("description", "An email address"), ("default", "admin@example.com")),
        ["randomPort"] => Nodes.Map(_at, ("type", "number"), ("description", "A free port"), ("max", "65535")),
        ["timestamp" or "timestamps" or "timestampms", ..] => Nodes.Map(_at, ("type", "number"), ("description", "A Unix time")),
        _ => null,
    };

    private MapNode Generated(string kind, string? length) => Nodes.Map(_at, ("generate", kind), ("length", length));

    [GeneratedRegex(@"\$(?:\{([^${}]{1,200})\})?")]
    private static partial Regex Expression();
}
