using System.CommandLine;
using System.Text;

namespace Skep.CommandLine;

/// <summary>Renders <c>--help</c> in the layout of SwarmKit and Docker.</summary>
public static class HelpText
{
    // Below this width, a wrapped description would become a column of single words.
    private const int MinWrapWidth = 30;

    /// <param name="program">The name of the binary.</param>
    /// <param name="width">The width of the terminal, or <see cref="int.MaxValue"/> for no wrapping.</param>
    public static string Of(Command command, string program, int width)
    {
        string path = PathOf(command, program);
        bool isGroup = command.Subcommands.Count > 0;
        var text = new StringBuilder();
        AddWrapped(text, command.Description ?? "", 0, width);
        text.Append("\nUsage:\n");
        if (command.IsRunnable())
        {
            text.Append($"  {command.Usage(path)}\n");
        }
        if (isGroup)
        {
            text.Append($"  {path} [command]\n");
        }
        if (command.Aliases.Count > 0)
        {
            text.Append($"\nAliases:\n  {string.Join(", ", command.Aliases.Prepend(command.Name))}\n");
        }
        if (CommandHelp.ExamplesOf(command) is [_, ..] examples)
        {
            text.Append($"\nExamples:\n  {string.Join("\n  ", examples)}\n");
        }
        foreach (IGrouping<string, Command> group in command.CommandGroups())
        {
            AddRows(text, group.Key, [.. group.Select(static c => (c.Name, c.Summary()))], width);
        }
        foreach (IGrouping<string, Option> group in command.FlagGroups())
        {
            AddRows(text, group.Key, [.. group.Select(o => Row(o, command))], width);
        }
        Command root = Ancestry(command).First();
        AddRows(text, "Global Flags", [.. root.Options.Where(static o => o.Recursive).Select(o => Row(o, root))], width);
        return text.Append(isGroup ? $"\nUse \"{path} [command] --help\" for more information about a command.\n" : "").ToString();
    }

    /// <summary>The words that invoke a command, such as <c>swarmctl service ls</c>.</summary>
    public static string PathOf(Command command, string program) =>
        string.Join(' ', Ancestry(command).Skip(1).Select(static c => c.Name).Prepend(program));

    private static IEnumerable<Command> Ancestry(Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? Ancestry(parent).Append(command) : [command];

    private static (string Label, string Description) Row(Option flag, Command command) =>
        ($"{(FlagText.Letter(flag) is { } letter ? letter + ", " : "    ")}{FlagText.Name(flag)}", FlagText.Description(flag, command));

    private static void AddRows(StringBuilder text, string title, List<(string Label, string Description)> rows, int width)
    {
        if (rows.Count == 0)
        {
            return;
        }
        text.Append($"\n{title}:\n");
        int column = rows.Max(static r => r.Label.Length) + 5;
        foreach ((string label, string description) in rows)
        {
            AddWrapped(text.Append("  ").Append(label.PadRight(column - 2)), description, column, width);
        }
    }

    private static void AddWrapped(StringBuilder text, string paragraph, int column, int width)
    {
        int at = column;
        foreach (string word in paragraph.Split(' '))
        {
            if (at > column && width - column >= MinWrapWidth && at + 1 + word.Length > width)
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
