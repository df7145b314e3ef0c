using System.CommandLine;
using System.Text;
using Skep.Api;
using Skep.Linux;
using Skep.Node;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace Swarmd.Install;

/// <summary>The flags of the installed daemon, in <c>/etc/skep/swarmd.toml</c>. Users may also edit the file.</summary>
internal static class SettingsFile
{
    /// <summary>The file's path, which the systemd unit also uses.</summary>
    public const string FilePath = "/etc/skep/swarmd.toml";

    private const string Head =
        """
        # swarmd's configuration on this machine. Each key is a flag's name without the leading dashes.
        # `swarmd --help` describes the flags. To apply a change: sudo systemctl restart swarmd

        """;

    /// <summary>The flag of <c>install</c> that removes others from the file.</summary>
    public static Option<string[]> Unset { get; } = new("--unset")
    {
        Description = "Remove a flag from the settings so that its default applies, as in --unset coordination (repeatable)",
        HelpName = "flag",
    };

    /// <summary>The file's content; null if it does not exist.</summary>
    public static string? Read() => File.Exists(FilePath) ? File.ReadAllText(FilePath) : null;

    /// <summary>Writes the file with access for root only, because it may contain a join token.</summary>
    public static void Write(string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(FilePath)!);
        WholeFile.Write(FilePath, Encoding.UTF8.GetBytes(text));
    }

    /// <summary>
    /// Adds flags to the text of a file. Those that it has with other values are replaced, and those that <see cref="Unset"/> names are
    /// removed; everything else stays as it is.
    /// </summary>
    /// <param name="text">The file; null if there is none.</param>
    /// <exception cref="NodeStartException">The file is invalid, or a flag cannot be unset.</exception>
    public static string Merge(string? text, ParseResult given)
    {
        DocumentSyntax file = SyntaxParser.Parse(text ?? "", FilePath, validate: false);
        if (file.HasErrors)
        {
            throw new NodeStartException(
                $"{FilePath}:{file.Diagnostics[0].Span.Start.Line + 1}: invalid TOML; fix the line, as in "
                + "hostname = \"node-1\", or delete it");
        }
        List<string> lines = [.. (text ?? Head).TrimEnd('\n').Split('\n')];
        var known = file.KeyValues
            .GroupBy(KeyOf).ToDictionary(static pairs => pairs.Key, static pairs => pairs.First());
        foreach (string key in (given.GetValue(Unset) ?? []).Select(static name => Canonical(name.TrimStart('-'))))
        {
            CheckUnset(key, known.ContainsKey(key), given);
            foreach (KeyValueSyntax pair in file.KeyValues.Where(pair => KeyOf(pair) == key))
            {
                Strike(pair, lines);
            }
        }
        var added = new List<string>();
        foreach (Option flag in DaemonFlags.All.Where(f => given.GetResult(f) is { Implicit: false }))
        {
            string key = flag.Name.TrimStart('-');
            string line = $"{key} = {Value(flag, given)}";
            if (known.TryGetValue(key, out KeyValueSyntax? pair))
            {
                if (ConfigFile.ValuesOf(pair.Value!, flag) is { } had && had.SequenceEqual(ValuesOf(flag, given)))
                {
                    continue;
                }
                Strike(pair, lines);
            }
            added.Add(line);
        }
        return string.Join('\n', lines.Where(static l => l != "\0").Concat(added)) + "\n";
    }

    /// <summary>The first flag that applies to a single start, and so must not be saved; null if there is none.</summary>
    public static Option? OfOneStart(ParseResult given) =>
        ((Option[])[DaemonFlags.Restore, DaemonFlags.RestoreAsNew, DaemonFlags.RestorePassphraseFile, DaemonFlags.ForceNewCluster,
            DaemonFlags.UnlockKey]).FirstOrDefault(f => given.GetResult(f) is { Implicit: false });

    // An unknown key can also be removed, because it keeps the daemon from starting.
    private static void CheckUnset(string key, bool isInFile, ParseResult given)
    {
        Option? flag = DaemonFlags.All.FirstOrDefault(f => f.Name == "--" + key);
        if (flag is null && !isInFile)
        {
            string nearest = DaemonFlags.All.Select(static f => f.Name.TrimStart('-')).MinBy(name => EditDistance.Of(key, name))!;
            throw new NodeStartException($"--unset {key}: unknown flag; did you mean {nearest}?");
        }
        if (flag is not null && given.GetResult(flag) is { Implicit: false })
        {
            throw new NodeStartException($"{flag.Name} is both set and unset: omit one of the two");
        }
    }

    // The lines stay until the end, so that the numbers of the others remain valid.
    private static void Strike(KeyValueSyntax pair, List<string> lines)
    {
        for (int i = pair.Span.Start.Line; i <= pair.Value!.Span.End.Line; i++)
        {
            lines[i] = "\0";
        }
    }

    private static string KeyOf(KeyValueSyntax pair) => Canonical(ConfigFile.KeyOf(pair));

    // Aliases are saved under the flag's main name, which earlier releases can read after a rollback.
    private static string Canonical(string key) =>
        DaemonFlags.All.FirstOrDefault(f => ConfigFile.KeysOf(f).Contains(key))?.Name[2..] ?? key;

    private static string Value(Option flag, ParseResult given)
    {
        if (flag.ValueType == typeof(bool))
        {
            return ValuesOf(flag, given)[0];
        }
        string[] values = [.. ValuesOf(flag, given).Select(Quoted)];
        return flag.Arity.MaximumNumberOfValues > 1 ? $"[{string.Join(", ", values)}]" : values[^1];
    }

    // The daemon runs in a different working directory than the installer.
    private static List<string> ValuesOf(Option flag, ParseResult given) =>
        flag.ValueType == typeof(bool) ? [given.GetValue((Option<bool>)flag) ? "true" : "false"]
        : [.. given.GetResult(flag)!.Tokens.Select(t => Flag.IsFilePath(flag) ? Path.GetFullPath(t.Value) : t.Value)];

    private static string Quoted(string value)
    {
        var text = new StringBuilder("\"");
        foreach (char c in value)
        {
            _ = c is '"' or '\\' ? text.Append('\\').Append(c)
                : char.IsControl(c) ? text.Append(System.Globalization.CultureInfo.InvariantCulture, $"\\u{(int)c:x4}")
                : text.Append(c);
        }
        return text.Append('"').ToString();
    }
}
