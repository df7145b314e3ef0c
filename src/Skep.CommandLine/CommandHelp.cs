using System.CommandLine;
using System.CommandLine.Help;
using System.Runtime.CompilerServices;

namespace Skep.CommandLine;

/// <summary>Adds examples and groups to commands. Help, man pages and the Markdown reference all read them from here.</summary>
public static class CommandHelp
{
    private const string Ungrouped = "Flags";

    // System.CommandLine has no place for a program's own data on a command.
    private static readonly ConditionalWeakTable<Command, string[]> ExampleLines = [];
    private static readonly ConditionalWeakTable<Command, Dictionary<Option, string>> GroupTitles = [];
    private static readonly ConditionalWeakTable<Command, List<(string Title, string Name)>> CommandTitles = [];

    /// <summary>Sets the examples: shell command lines, and comments that start with <c>#</c>.</summary>
    public static T Examples<T>(this T command, params string[] lines)
        where T : Command
    {
        ExampleLines.AddOrUpdate(command, lines);
        return command;
    }

    /// <summary>Lists flags under a heading, and adds those that the command does not have yet.</summary>
    public static T FlagGroup<T>(this T command, string title, params IEnumerable<Option> flags)
        where T : Command
    {
        foreach (Option flag in flags)
        {
            GroupTitles.GetOrCreateValue(command)[flag] = title;
            if (!command.Options.Contains(flag))
            {
                command.Options.Add(flag);
            }
        }
        return command;
    }

    /// <summary>Lists subcommands under a heading in the help, in the order of these calls.</summary>
    public static T CommandGroup<T>(this T command, string title, params string[] names)
        where T : Command
    {
        CommandTitles.GetOrCreateValue(command).AddRange(names.Select(name => (title, name)));
        return command;
    }

    public static IReadOnlyList<string> ExamplesOf(Command command) => ExampleLines.TryGetValue(command, out string[]? lines) ? lines : [];

    /// <summary>The command's own visible flags by heading, in the order in which they were added.</summary>
    internal static IEnumerable<IGrouping<string, Option>> FlagGroups(this Command command) => command.Options
        .Where(static o => !o.Hidden && !o.Recursive)
        .GroupBy(o => GroupTitles.TryGetValue(command, out Dictionary<Option, string>? titles)
            ? titles.GetValueOrDefault(o, Ungrouped)
            : Ungrouped);

    /// <summary>The flags that the command passes on to all its subcommands, except <c>--help</c>.</summary>
    internal static IEnumerable<Option> GlobalFlags(this Command command) =>
        command.Options.Where(static o => o.Recursive && !o.Hidden && o is not HelpOption);

    internal static IEnumerable<Command> VisibleSubcommands(this Command command) =>
        command.Subcommands.Where(static c => !c.Hidden).OrderBy(static c => c.Name, StringComparer.Ordinal);

    /// <summary>The visible subcommands by heading. Those without one come last.</summary>
    internal static IEnumerable<IGrouping<string, Command>> CommandGroups(this Command command)
    {
        List<(string Title, string Name)> titled = CommandTitles.GetOrCreateValue(command);
        List<Command> visible = [.. command.VisibleSubcommands()];
        string rest = titled.Count == 0 ? "Available Commands" : "Other Commands";
        return titled.Select(entry => (entry.Title, Command: visible.Single(c => c.Name == entry.Name)))
            .Concat(visible.Where(c => !titled.Exists(entry => entry.Name == c.Name)).Select(c => (Title: rest, Command: c)))
            .GroupBy(static entry => entry.Title, static entry => entry.Command);
    }

    /// <summary>Whether the command does something besides grouping subcommands.</summary>
    internal static bool IsRunnable(this Command command) => command.Subcommands.Count == 0 || command.Action is not null;

    /// <summary>The first sentence of the description.</summary>
    internal static string Summary(this Command command) => (command.Description ?? "").Split(". ", 2)[0];

    internal static string Usage(this Command command, string path) =>
        $"{path}{string.Concat(command.Arguments.Select(static a => $" <{a.HelpName ?? a.Name}>"))} [flags]";

    internal static string DescriptionWithAliases(this Command command) =>
        command.Description + (command.Aliases.Count == 0 ? "" : $" (also {string.Join(", ", command.Aliases)})");
}
