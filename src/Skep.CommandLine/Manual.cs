using System.CommandLine;
using System.Text;

namespace Skep.CommandLine;

/// <summary>Renders a command tree as man pages: one for the binary, and one for each of its top-level commands.</summary>
/// <param name="Program">The name of the binary.</param>
/// <param name="Section">The man section: 1 for user commands, 8 for daemons.</param>
public sealed record Manual(string Program, int Section, string Version)
{
    /// <summary>The pages in man(7) format, with their file names.</summary>
    public IEnumerable<(string Name, string Text)> PagesOf(Command root)
    {
        yield return ($"{Program}.{Section}", MainPage(root));
        foreach (Command group in root.VisibleSubcommands().Where(HasPage))
        {
            yield return ($"{PageOf(group)}.{Section}", GroupPage(group));
        }
    }

    private static bool HasPage(Command command) => command.Subcommands.Count + command.Arguments.Count > 0 || command.FlagGroups().Any();

    private string PageOf(Command group) => $"{Program}-{group.Name}";

    private string MainPage(Command root)
    {
        StringBuilder page = Start(Program, root, Program).Append(".SH COMMANDS\n");
        foreach (Command command in root.VisibleSubcommands())
        {
            string words = Escape(command.Description ?? "");
            AddEntry(page, command.Name, "", HasPage(command) ? $"{words}: see \\fB{Escape(PageOf(command))}\\fP({Section})" : words);
        }
        AddFlags(page.Append(".SH FLAGS\n"), root);
        AddExamples(page, root, ".SH EXAMPLES");
        return page.ToString();
    }

    private string GroupPage(Command group)
    {
        string path = $"{Program} {group.Name}";
        StringBuilder page = Start(PageOf(group), group, path);
        if (group.FlagGroups().Any())
        {
            AddFlags(page.Append(".SH FLAGS\n"), group);
        }
        AddExamples(page, group, ".SH EXAMPLES");
        if (group.Subcommands.Count > 0)
        {
            AddCommands(page.Append(".SH COMMANDS\n"), group, path);
        }
        return page.Append($".SH SEE ALSO\n\\fB{Escape(Program)}\\fP({Section}), for the global flags\n").ToString();
    }

    private StringBuilder Start(string name, Command command, string path) => new StringBuilder()
        .Append($".TH {Escape(name.ToUpperInvariant())} {Section} \"\" \"Skep {Escape(Version)}\"\n")
        // No hyphenation, which would split command and flag names, and no justification.
        .Append(".nh\n.ad l\n")
        .Append($".SH NAME\n{Escape(name)} \\- {Escape(command.Summary())}\n.SH SYNOPSIS\n")
        .Append(command.IsRunnable() ? $".B {Escape(command.Usage(path))}\n.br\n" : "")
        .Append(command.Subcommands.Count > 0 ? $".B {Escape(path)} [command]\n" : "")
        .Append(command.Description is { } all && all != command.Summary() ? $".SH DESCRIPTION\n{Escape(all)}\n" : "");

    // Groups can be nested, as in `dataplane devices`.
    private static void AddCommands(StringBuilder page, Command group, string path)
    {
        foreach (Command command in group.VisibleSubcommands())
        {
            string full = $"{path} {command.Name}";
            page.Append($".SS {Escape(command.Usage(full))}\n{Escape(command.DescriptionWithAliases())}\n");
            AddFlags(page, command);
            AddExamples(page, command, ".PP\nExamples:");
            AddCommands(page, command, full);
        }
    }

    private static void AddFlags(StringBuilder page, Command command)
    {
        List<IGrouping<string, Option>> groups = [.. command.FlagGroups(), .. command.GlobalFlags().GroupBy(static _ => "Global flags")];
        foreach (IGrouping<string, Option> group in groups)
        {
            page.Append(groups.Count > 1 ? $".PP\n{Escape(group.Key)}:\n" : "");
            foreach (Option flag in group)
            {
                string names = FlagText.Letter(flag) is { } letter ? $"{letter}, {flag.Name}" : flag.Name;
                AddEntry(page, names, flag.HelpName ?? "", Escape(FlagText.Description(flag, command)));
            }
        }
    }

    private static void AddExamples(StringBuilder page, Command command, string heading)
    {
        if (CommandHelp.ExamplesOf(command) is [_, ..] examples)
        {
            // groff would turn an apostrophe into a typographic one, which shells do not accept.
            string lines = string.Join('\n', examples.Select(Escape)).Replace("'", "\\(aq", StringComparison.Ordinal);
            page.Append($"{heading}\n.nf\n{lines}\n.fi\n");
        }
    }

    private static void AddEntry(StringBuilder page, string name, string value, string escapedWords) =>
        page.Append($".TP\n\\fB{Escape(name)}\\fP{(value.Length > 0 ? $" \\fI{Escape(value)}\\fP" : "")}\n{escapedWords}\n");

    /// <summary>Escapes text for man(7), where a leading dot or quote starts a request and a bare dash is a hyphen.</summary>
    private static string Escape(string text)
    {
        string plain = text.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal)
            .Replace("\n", " ", StringComparison.Ordinal);
        return plain is ['.' or '\'', ..] ? "\\&" + plain : plain;
    }
}
