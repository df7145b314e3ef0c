using System.CommandLine;
using System.Text;

namespace Skep.CommandLine;

/// <summary>Renders a command tree as one Markdown page. Flags that many commands share are described only once.</summary>
public sealed class MarkdownReference
{
    // Fewer shared flags are repeated, which is easier to read than a link.
    private const int MinLinkedFlags = 3;

    private readonly StringBuilder _page = new();

    // The first command that has each flag, and each group of flags.
    private readonly Dictionary<(string Name, string? Description), string> _describedAt = [];

    private MarkdownReference()
    {
    }

    /// <param name="program">The name of the binary.</param>
    /// <param name="note">A paragraph below the title, such as how to regenerate the page.</param>
    public static string Of(Command root, string program, string note)
    {
        var reference = new MarkdownReference();
        StringBuilder page = reference._page.Append($"# {program}\n\n{Escape(root.Description ?? "")}\n\n{note}\n");
        reference.AddExamples(root);
        if (root.VisibleSubcommands().Any())
        {
            page.Append("\n| Command | Description |\n|---|---|\n");
            foreach (Command command in root.VisibleSubcommands())
            {
                page.Append(Row(Link(command.Name, $"{program} {command.Name}"), Escape(command.Summary())));
            }
        }
        reference.AddTable("Global flags", [.. root.GlobalFlags()], root);
        reference.AddFlags(root, program);
        reference.AddSubcommands(root, program, "##");
        return page.ToString();
    }

    private void AddSubcommands(Command parent, string parentPath, string heading)
    {
        foreach (Command command in parent.VisibleSubcommands())
        {
            string path = $"{parentPath} {command.Name}";
            string usage = command.Arguments.Count > 0 ? $"`{command.Usage(path)}`: " : "";
            _page.Append($"\n{heading} {path}\n{usage}{Escape(command.DescriptionWithAliases())}\n");
            AddExamples(command);
            AddFlags(command, path);
            AddSubcommands(command, path, "###");
        }
    }

    private void AddExamples(Command command)
    {
        if (CommandHelp.ExamplesOf(command) is [_, ..] examples)
        {
            _page.Append($"```sh\n{string.Join('\n', examples)}\n```\n");
        }
    }

    private void AddFlags(Command command, string path)
    {
        ILookup<string?, Option> shared = command.FlagGroups().SelectMany(static g => g)
            .ToLookup(o => _describedAt.GetValueOrDefault((o.Name, o.Description)));
        HashSet<Option> linked = [.. shared.Where(static g => g.Key is not null && g.Count() >= MinLinkedFlags).SelectMany(static g => g)];
        foreach (IGrouping<string, Option> group in command.FlagGroups())
        {
            // A whole group that was listed before needs only a link.
            (string, string) whole = (group.Key, string.Join('\n', group.Select(static o => o.Name + o.Description)));
            if (group.Count() >= MinLinkedFlags && !_describedAt.TryAdd(whole, path))
            {
                _page.Append($"\n{group.Key}: as for {Link(_describedAt[whole], _describedAt[whole])}\n");
                linked.ExceptWith(group);
                continue;
            }
            List<Option> flags = [.. group.Except(linked)];
            flags.ForEach(o => _describedAt.TryAdd((o.Name, o.Description), path));
            AddTable(group.Key, flags, command);
        }
        foreach (IGrouping<string?, Option> source in shared.Where(g => g.Any(linked.Contains)))
        {
            string names = string.Join(", ", source.Where(linked.Contains).Select(static o => $"`{o.Name}`"));
            _page.Append($"\nAs for {Link(source.Key!, source.Key!)}: {names}\n");
        }
    }

    private void AddTable(string title, List<Option> flags, Command command)
    {
        if (flags.Count > 0)
        {
            _page.Append($"\n| {title} | |\n|---|---|\n");
        }
        foreach (Option flag in flags)
        {
            string label = $"{(FlagText.Letter(flag) is { } letter ? letter + ", " : "")}{FlagText.Name(flag)}";
            _page.Append(Row($"`{label}`", Escape(FlagText.Description(flag, command))));
        }
    }

    private static string Row(params string[] cells) =>
        $"| {string.Join(" | ", cells.Select(static c => c.Replace("|", "\\|", StringComparison.Ordinal)))} |\n";

    private static string Link(string text, string path) => $"[`{text}`](#{path.Replace(' ', '-')})";

    // Code spans, which are the odd parts, need no escapes.
    private static string Escape(string text) => string.Join('`', text.Split('`').Select(static (part, i) => i % 2 == 1
        ? part
        : string.Concat(part.Select(static c => c is '<' or '*' or '[' or '\\' ? $"\\{c}" : $"{c}"))));
}
