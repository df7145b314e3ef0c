using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using System.Text;
using Skep.Api;
using Skep.Node;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace Swarmd;

/// <summary>Reads flags from a TOML file. The keys are flag names without the leading dashes; a repeatable flag takes a list.</summary>
internal static class ConfigFile
{
    /// <summary>The largest file that is read.</summary>
    public const int MaxSizeBytes = 1024 * 1024;

    private const string Example = "expected flag = value, with strings in quotes, for example hostname = \"node-1\"";

    /// <summary>Adds the flags from the <c>--config</c> file to the arguments. Command-line flags take precedence.</summary>
    /// <exception cref="NodeStartException">The file cannot be read, or is invalid.</exception>
    public static ParseResult Parse(RootCommand root, string[] args)
    {
        var settings = new ParserConfiguration { ResponseFileTokenReplacer = null };
        ParseResult given = root.Parse(args, settings);
        if (given.Errors.Count > 0 || given.Action is HelpAction || given.GetResult(DaemonFlags.Config) is null)
        {
            return given;
        }
        string path = given.GetValue(DaemonFlags.Config)!;
        ParseResult all = root.Parse([.. args, .. Flags(path, Read(path), given)], settings);
        return all.Errors.Count == 0 ? all : throw new NodeStartException($"{path}: {all.Errors[0].Message}");
    }

    private static string Read(string path)
    {
        if (Directory.Exists(path))
        {
            throw new NodeStartException($"--config {path}: is a directory; specify a file");
        }
        try
        {
            // Do not query the length: a pipe has none.
            using FileStream file = File.OpenRead(path);
            byte[] content = new byte[MaxSizeBytes + 1];
            int size = file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
            if (size > MaxSizeBytes)
            {
                throw new NodeStartException($"--config {path}: the file is larger than {MaxSizeBytes} bytes; is it the right one?");
            }
            ReadOnlySpan<byte> text = content.AsSpan(0, size);
            text = text.StartsWith(Encoding.UTF8.Preamble) ? text[Encoding.UTF8.Preamble.Length..] : text;
            return new UTF8Encoding(false, throwOnInvalidBytes: true).GetString(text);
        }
        catch (DecoderFallbackException)
        {
            throw new NodeStartException($"--config {path}: the file is not valid UTF-8; save it with that encoding");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or ArgumentException)
        {
            throw new NodeStartException($"--config {path}: no such file");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException($"--config {path}: the file cannot be read: {e.Message}");
        }
    }

    // Messages repeat no values, since a token or key may be among them.
    private static List<string> Flags(string path, string text, ParseResult given)
    {
        DocumentSyntax file = SyntaxParser.Parse(text, path, validate: false);
        if (file.HasErrors)
        {
            throw new NodeStartException($"{path}:{file.Diagnostics[0].Span.Start.Line + 1}: invalid TOML; {Example}");
        }
        if (file.Tables.FirstOrDefault() is { } section)
        {
            throw new NodeStartException($"{path}:{LineOf(section)}: sections are not supported; {Example}");
        }
        Dictionary<string, Option> options = OptionsOf(given);
        var seen = new Dictionary<Option, int>();
        var flags = new List<string>();
        foreach (KeyValueSyntax pair in file.KeyValues)
        {
            int line = LineOf(pair);
            string key = KeyOf(pair.Key!);
            if (!options.TryGetValue(key, out Option? option))
            {
                string nearest = options.Keys.MinBy(known => EditDistance.Of(key, known))!;
                throw new NodeStartException($"{path}:{line}: unknown flag \"{key}\"; did you mean \"{nearest}\"?");
            }
            if (!seen.TryAdd(option, line))
            {
                throw new NodeStartException($"{path}:{line}: \"{key}\" is already set in line {seen[option]}; remove one of them");
            }
            List<string> values = ValuesOf(pair.Value!, option)
                ?? throw new NodeStartException($"{path}:{line}: \"{key}\" expects {Expected(option)}");
            if (given.GetResult(option) is null or { Implicit: true })
            {
                // With "=", a value that starts with a dash is not parsed as a flag. An empty value only works without it.
                flags.AddRange(values.SelectMany(value => value.Length > 0 ? [$"{option.Name}={value}"] : new[] { option.Name, "" }));
            }
        }
        return flags;
    }

    /// <summary>The flags that the command takes, by name without dashes.</summary>
    private static Dictionary<string, Option> OptionsOf(ParseResult given)
    {
        Command command = given.CommandResult.Command;
        return command.Options.Concat(given.RootCommandResult.Command.Options.Where(static o => o.Recursive))
            .Distinct()
            .Where(static o => o is not HelpOption && o != DaemonFlags.Config && o != DaemonFlags.ShowVersion)
            .SelectMany(KeysOf, static (option, key) => (key, option))
            .ToDictionary();
    }

    /// <summary>The keys that set a flag: its name and its long aliases.</summary>
    public static IEnumerable<string> KeysOf(Option flag) =>
        flag.Aliases.Prepend(flag.Name).Where(static name => name is ['-', '-', ..]).Select(static name => name[2..]);

    /// <summary>The key of a line.</summary>
    public static string KeyOf(KeyValueSyntax pair) => KeyOf(pair.Key!);

    private static string KeyOf(KeySyntax key) => string.Join('.', key.DotKeys.Select(static dotted => dotted.Key).Prepend(key.Key).Select(
        static part => part is StringValueSyntax quoted ? quoted.Value : part!.ToString().Trim()));

    /// <summary>The flag's values as strings, one per occurrence; null if the value has the wrong type.</summary>
    public static List<string>? ValuesOf(ValueSyntax value, Option option)
    {
        if (value is ArraySyntax list)
        {
            var values = list.Items.Select(item => ValueOf(item.Value!, option)).OfType<string>().ToList();
            return TakesSeveral(option) && values.Count == list.Items.ChildrenCount ? values : null;
        }
        return ValueOf(value, option) is { } one ? [one] : null;
    }

    private static string? ValueOf(ValueSyntax value, Option option) => (value, option.ValueType == typeof(bool)) switch
    {
        (BooleanValueSyntax flag, true) => flag.Value ? "true" : "false",
        (StringValueSyntax text, false) => text.Value,
        // Some address flags accept a port alone.
        (IntegerValueSyntax number, false) => number.Value.ToString(CultureInfo.InvariantCulture),
        _ => null,
    };

    private static string Expected(Option option) =>
        option.ValueType == typeof(bool) ? "true or false, without quotes"
        : TakesSeveral(option) ? "a quoted string or a list of them: [\"…\", \"…\"]"
        : option.HelpName == "uint" ? "one whole number"
        : "one quoted string";

    private static bool TakesSeveral(Option option) => option.Arity.MaximumNumberOfValues > 1;

    private static int LineOf(SyntaxNode node) => node.Span.Start.Line + 1;
}
