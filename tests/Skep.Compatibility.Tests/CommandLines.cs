using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Skep.Compatibility.Tests;

/// <summary>Lists commands and flags as lines: <c>swarmctl service rm</c>, <c>swarmd install -d</c>.</summary>
internal static partial class CommandLines
{
    private static readonly string[] DirectoriesWithFlags =
        ["src/swarmctl", "src/swarmd", "src/Skep.CommandLine", "src/Skep.Specs/Flags", "src/Skep.Node/Services"];

    /// <summary>What today's programs accept, under every alias.</summary>
    public static IEnumerable<string> ReadPrograms() =>
        [.. Walk("swarmctl", SwarmctlRoot(null), []), .. Walk("swarmd", SwarmdRoot(null), [])];

    /// <summary>What a generated reference page describes. It omits hidden commands and flags.</summary>
    public static IEnumerable<string> ReadReference(string page)
    {
        var lines = new List<string>();
        var groups = new Dictionary<(string Command, string Title), List<string>>();
        List<string> group = [];
        string command = "";
        string previous = "";
        foreach (string line in page.Split('\n'))
        {
            if (Heading().Match(line) is { Success: true } heading)
            {
                command = heading.Groups[1].Value;
                lines.Add(command);
            }
            else if (Heading().IsMatch(previous))
            {
                string parent = command[..(command.LastIndexOf(' ') + 1)];
                lines.AddRange(Aliases(line).Select(alias => parent + alias));
            }
            else if (TableTitle().Match(line) is { Success: true } table)
            {
                group = [];
                groups[(command, table.Groups[1].Value)] = group;
            }
            else if (FlagRow().Match(line) is { Success: true } row)
            {
                string[] flags = [.. Captured(row, "flag"), .. Aliases(line)];
                group.AddRange(flags);
                lines.AddRange(flags.Select(flag => $"{command} {flag}"));
            }
            else if (LinkToGroup().Match(line) is { Success: true } link)
            {
                (string, string) target = (link.Groups["command"].Value, link.Groups["title"].Value);
                lines.AddRange(groups.GetValueOrDefault(target, []).Select(flag => $"{command} {flag}"));
            }
            else if (LinkToFlags().Match(line) is { Success: true } shared)
            {
                string[] flags = [.. Captured(shared, "flag")];
                lines.AddRange(flags.Select(flag => $"{command} {flag}"));
            }
            previous = line;
        }
        return lines;
    }

    /// <summary>The flags, aliases and hidden commands in the sources, without the commands that have them.</summary>
    public static IEnumerable<string> ReadDeclaredNames(SourceTree tree) =>
        from directory in DirectoriesWithFlags
        from path in tree.Paths(directory, ".cs")
        from arguments in tree.Parse(path).DescendantNodes().OfType<ArgumentListSyntax>()
        from name in DeclaredNames(arguments, tree)
        select name;

    private static IEnumerable<string> DeclaredNames(ArgumentListSyntax list, SourceTree tree)
    {
        string[] literals =
        [
            .. list.Arguments.Select(static argument => argument.Expression).OfType<LiteralExpressionSyntax>()
                .Select(static literal => literal.Token.ValueText),
        ];
        return list.Parent switch
        {
            InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax { Name.Identifier.Text: "Alias" } } =>
                literals,
            ObjectCreationExpressionSyntax { Type: IdentifierNameSyntax { Identifier.Text: "Command" } } creation
                when $"{creation.Initializer}".Contains("Hidden", StringComparison.Ordinal) =>
                StringValues.Evaluate(list.Arguments[0].Expression, tree),
            _ when list.Arguments.FirstOrDefault()?.GetFirstToken().Value is string and ['-', '-', ..] =>
                literals.Where(static literal => FlagName().IsMatch(literal)),
            _ => [],
        };
    }

    private static IEnumerable<string> Walk(string path, Command command, Option[] inherited)
    {
        Option[] flags = [.. command.Options, .. inherited];
        IEnumerable<string> below =
            from subcommand in command.Subcommands
            from name in subcommand.Aliases.Prepend(subcommand.Name)
            from line in Walk($"{path} {name}", subcommand, [.. flags.Where(static flag => flag.Recursive)])
            select line;
        IEnumerable<string> names = flags.SelectMany(static flag => flag.Aliases.Prepend(flag.Name));
        return [path, .. names.Select(name => $"{path} {name}"), .. below];
    }

    private static IEnumerable<string> Aliases(string description) => Captured(AliasList().Match(description), "alias");

    private static IEnumerable<string> Captured(Match match, string group) =>
        match.Groups[group].Captures.Select(static capture => capture.Value);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod, Name = "Build")]
    private static extern RootCommand SwarmctlRoot([UnsafeAccessorType("Swarmctl.CommandTree, swarmctl")] object? type);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod, Name = "Make")]
    private static extern RootCommand SwarmdRoot([UnsafeAccessorType("Swarmd.DaemonCommand, swarmd")] object? type);

    [GeneratedRegex("^#+ (swarm(?:ctl|d)(?: [a-z0-9-]+)*)$")]
    private static partial Regex Heading();

    [GeneratedRegex(@"^\| ([^|]+) \| \|$")]
    private static partial Regex TableTitle();

    [GeneratedRegex(@"^\| `((?<flag>-\w), )?(?<flag>--[\w-]+)")]
    private static partial Regex FlagRow();

    [GeneratedRegex(@"\(also ((?<alias>[\w-]+)(, )?)+\)( \|)?$")]
    private static partial Regex AliasList();

    [GeneratedRegex(@"^(?<title>[^|]+): as for \[`(?<command>[^`]+)`\]")]
    private static partial Regex LinkToGroup();

    [GeneratedRegex(@"^As for \[.*\): (`(?<flag>[\w-]+)`(, )?)+$")]
    private static partial Regex LinkToFlags();

    [GeneratedRegex(@"^(-\w|--\w[\w-]*)$")]
    private static partial Regex FlagName();
}
