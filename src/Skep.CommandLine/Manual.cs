using System.CommandLine;
using System.CommandLine.Help;
using System.Text;

namespace Skep.CommandLine;

/// <summary>The manual pages of a program, made from its commands: one for the program, and one for each group of commands.</summary>
/// <param name="Program">The program's name.</param>
/// <param name="Section">The manual's section: 1 for what users run, 8 for daemons.</param>
public sealed record Manual(string Program, int Section, string Version)
{
    /// <summary>The pages as man(7) reads them, by the names of their files.</summary>
    public IEnumerable<(string Name, string Text)> PagesOf(Command root)
    {
        yield return ($"{Program}.{Section}", MainPage(root));
        foreach (Command group in Visible(root).Where(HasPage))
        {
            yield return ($"{PageOf(group)}.{Section}", GroupPage(group));
        }
    }

    private static IEnumerable<Command> Visible(Command of) =>
        of.Subcommands.Where(static c => !c.Hidden).OrderBy(static c => c.Name, StringComparer.Ordinal);

    private static IEnumerable<Option> Flags(Command of) => of.Options.Where(static o => !o.Hidden && o is not HelpOption);

    private static bool HasPage(Command command) =>
        command.Subcommands.Count + command.Arguments.Count > 0 || Flags(command).Any();

    private string PageOf(Command group) => $"{Program}-{group.Name}";

    private string MainPage(Command root)
    {
        StringBuilder page = Begin(Program, root);
        AddUsage(page, root, Program);
        page.Append(".SH COMMANDS\n");
        foreach (Command command in Visible(root))
        {
            string words = Escape(command.Description ?? "");
            AddEntry(page, command.Name, "", HasPage(command) ? $"{words}: see \\fB{Escape(PageOf(command))}\\fP({Section})" : words);
        }
        page.Append(".SH FLAGS\n");
        AddFlags(page, root);
        return page.ToString();
    }

    private string GroupPage(Command group)
    {
        string path = $"{Program} {group.Name}";
        StringBuilder page = Begin(PageOf(group), group);
        AddUsage(page, group, path);
        if (Flags(group).Any())
        {
            page.Append(".SH FLAGS\n");
            AddFlags(page, group);
        }
        if (group.Subcommands.Count > 0)
        {
            page.Append(".SH COMMANDS\n");
            AddCommands(page, group, path);
        }
        return page.Append(
            $".SH SEE ALSO\n\\fB{Escape(Program)}\\fP({Section}), for the flags that all commands have\n").ToString();
    }

    private StringBuilder Begin(string name, Command command) => new StringBuilder()
        .Append($".TH {Escape(name.ToUpperInvariant())} {Section} \"\" \"Skep {Escape(Version)}\"\n")
        // Neither hyphens within names of commands and flags, nor wide gaps between words.
        .Append(".nh\n.ad l\n")
        .Append($".SH NAME\n{Escape(name)} \\- {Escape((command.Description ?? "").Split(". ", 2)[0])}\n")
        .Append(".SH SYNOPSIS\n");

    private static void AddUsage(StringBuilder page, Command command, string path)
    {
        if (command.Subcommands.Count == 0 || command.Action is not null)
        {
            page.Append($".B {Escape(Usage(command, path))}\n.br\n");
        }
        if (command.Subcommands.Count > 0)
        {
            page.Append($".B {Escape(path)} [command]\n");
        }
        if (command.Description?.Contains(". ", StringComparison.Ordinal) == true)
        {
            page.Append($".SH DESCRIPTION\n{Escape(command.Description)}\n");
        }
    }

    private static string Usage(Command command, string path) =>
        $"{path}{string.Concat(command.Arguments.Select(static a => $" <{a.HelpName ?? a.Name}>"))} [flags]";

    // Groups have groups in them, as `dataplane devices` is.
    private static void AddCommands(StringBuilder page, Command group, string path)
    {
        foreach (Command command in Visible(group))
        {
            string full = $"{path} {command.Name}";
            string others = command.Aliases.Count == 0 ? "" : $" (also {string.Join(", ", command.Aliases)})";
            page.Append($".SS {Escape(Usage(command, full))}\n{Escape((command.Description ?? "") + others)}\n");
            AddFlags(page, command);
            AddCommands(page, command, full);
        }
    }

    private static void AddFlags(StringBuilder page, Command command)
    {
        foreach (Option flag in Flags(command))
        {
            // An update applies no defaults: settings without a flag keep their values.
            string words = FlagText.Words(flag, namesDefault: command.Name != "update");
            string names = FlagText.Letter(flag) is { } letter ? $"{letter}, {flag.Name}" : flag.Name;
            AddEntry(page, names, flag.HelpName ?? "", Escape(words));
        }
    }

    private static void AddEntry(StringBuilder page, string name, string value, string escapedWords) =>
        page.Append($".TP\n\\fB{Escape(name)}\\fP{(value.Length > 0 ? $" \\fI{Escape(value)}\\fP" : "")}\n{escapedWords}\n");

    /// <summary>Text that man(7) shows unchanged: a line with a dot or quote first would be a request, a bare dash a hyphen.</summary>
    private static string Escape(string text)
    {
        string plain = text.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal)
            .Replace("\n", " ", StringComparison.Ordinal);
        return plain is ['.' or '\'', ..] ? "\\&" + plain : plain;
    }
}
