using System.CommandLine;
using System.Text;
using Skep.CommandLine;
using Swarmctl.Services;

namespace Swarmctl;

/// <summary>The help of a command, in the form of SwarmKit's. If a command has many flags, they are grouped by subject.</summary>
internal static class HelpText
{
    // If there is less room, a description would become a column of single words.
    private const int MinFreeSpace = 30;

    /// <param name="path">What the user types to run it, such as <c>swarmctl service ls</c>.</param>
    /// <param name="root">The root command, whose flags all other commands have, too.</param>
    /// <param name="width">How many characters fit on a line.</param>
    public static string Of(Command command, string path, Command root, int width)
    {
        bool isGroup = command.Subcommands.Count > 0;
        var text = new StringBuilder($"{command.Description}\n\nUsage:\n");
        if (!isGroup || command.Action is not null)
        {
            text.Append($"  {path}{string.Concat(command.Arguments.Select(a => $" <{a.HelpName}>"))} [flags]\n");
        }
        if (isGroup)
        {
            text.Append($"  {path} [command]\n");
        }
        if (command.Aliases.Count > 0)
        {
            text.Append($"\nAliases:\n  {string.Join(", ", command.Aliases.Prepend(command.Name))}\n");
        }
        AddRows(
            text,
            "Available Commands",
            command.Subcommands.Where(c => !c.Hidden).OrderBy(c => c.Name, StringComparer.Ordinal)
                .Select(c => (c.Name, FirstSentence(c.Description ?? ""))),
            width);

        List<IGrouping<string, Option>> groups = [.. command.Options.Where(o => !o.Recursive && !o.Hidden).GroupBy(ServiceFlags.TitleOf)];
        foreach (IGrouping<string, Option> group in groups)
        {
            // An update applies no defaults: settings without a flag keep their values.
            AddRows(
                text,
                groups.Count == 1 ? "Flags" : group.Key,
                group.Select(o => (Label(o), FlagText.Words(o, namesDefault: command.Name != "update"))),
                width);
        }
        AddRows(
            text,
            "Global Flags",
            root.Options.Where(o => o.Recursive).Select(o => (Label(o), FlagText.Words(o, namesDefault: true))),
            width);
        return text.Append(isGroup ? $"\nUse \"{path} [command] --help\" for more information about a command.\n" : "").ToString();
    }

    private static string FirstSentence(string text) => text.Split(". ", 2)[0];

    private static string Label(Option flag) => $"{(FlagText.Letter(flag) is { } letter ? letter + ", " : "    ")}{FlagText.Name(flag)}";

    private static void AddRows(StringBuilder text, string title, IEnumerable<(string Label, string Words)> rows, int width)
    {
        List<(string Label, string Words)> all = [.. rows];
        if (all.Count == 0)
        {
            return;
        }
        text.Append($"\n{title}:\n");
        int column = all.Max(r => r.Label.Length) + 5;
        bool wraps = width - column >= MinFreeSpace;
        foreach ((string label, string words) in all)
        {
            text.Append("  ").Append(label.PadRight(column - 2));
            int at = column;
            foreach (string word in words.Split(' '))
            {
                if (at > column && wraps && at + 1 + word.Length > width)
                {
                    text.Append('\n').Append(' ', column);
                    at = column;
                }
                text.Append(at > column ? " " : "").Append(word);
                at += word.Length + (at > column ? 1 : 0);
            }
            text.Append('\n');
        }
    }
}
