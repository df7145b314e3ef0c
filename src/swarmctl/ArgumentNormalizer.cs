using System.CommandLine;

namespace Swarmctl;

/// <summary>
/// Reads flags the way SwarmKit's command line does (Go's pflag): a value may begin with a dash (<c>--args -c</c>); if a flag that is not a
/// list is given twice, the last value counts; an unknown flag is an error, never an argument.
/// </summary>
internal static class ArgumentNormalizer
{
    /// <summary>The name of the first command, or null if there is none.</summary>
    public static string? FirstCommand(string[] args)
    {
        for (int i = 0; i < args.Length; i++)
        {
            if (args[i] is "-s" or "--socket" or "--context" or "--format")
            {
                i++;
            }
            else if (!args[i].StartsWith('-'))
            {
                return args[i] switch { "svc" => "service", "role" => "share", var name => name };
            }
        }
        return null;
    }

    /// <summary>The arguments with every flag written as <c>--name=value</c>, the only form that the parser cannot misread.</summary>
    /// <exception cref="UserException">A command or flag is unknown, or a flag lacks its value.</exception>
    public static string[] Normalize(Command root, string[] args)
    {
        // Shell completion passes a directive such as [suggest] and the whole command line as one argument.
        if (args is [['[', ..], ..])
        {
            return args;
        }
        var words = new NormalizedArguments();
        Command command = root;
        int arguments = 0;
        List<Option> known = [.. root.Options];
        var rest = new Queue<string>(args);
        while (rest.TryDequeue(out string? word))
        {
            if (word == "--")
            {
                words.Add(word);
                while (rest.TryDequeue(out word))
                {
                    words.Add(word);
                }
            }
            else if (word.StartsWith("--", StringComparison.Ordinal))
            {
                string[] parts = word.Split('=', 2);
                words.Add(Find(known, parts[0]), parts.Length == 2 ? parts[1] : null, rest);
            }
            else if (word.Length > 1 && word[0] == '-')
            {
                AddShort(words, known, word, rest);
            }
            else
            {
                // The parser reads "--tty false" as one flag.
                bool isValue = words.EndsWithSwitch && bool.TryParse(word, out _);
                words.Add(word);
                arguments += command.Subcommands.Count == 0 && !isValue ? 1 : 0;
                if (!isValue && arguments == ArgumentsBeforeCommandLine(command))
                {
                    // What follows the task or image is another program's command line, whatever it begins with.
                    words.Add("--");
                    List<string> line = [.. rest];
                    line.Skip(line is ["--", ..] ? 1 : 0).ToList().ForEach(words.Add);
                    rest.Clear();
                }
                if (command.Subcommands.Count > 0)
                {
                    string path = command == root ? "swarmctl" : "swarmctl " + command.Name;
                    command = command.Subcommands.FirstOrDefault(c => c.Name == word || c.Aliases.Contains(word))
                        ?? throw new UserException(
                            $"unknown command \"{word}\" for "
                            + $"\"{path}\"{Suggestions.ForCommand(path, command, word, rest.FirstOrDefault())}");
                    known = [.. command.Options, .. known.Where(o => o.Recursive)];
                }
            }
        }
        if (command.Subcommands.Count > 0 && command.Action is null)
        {
            words.Add("--help");
        }
        return words.ToArray();
    }

    // Null for a command that takes no other program's command line.
    private static int? ArgumentsBeforeCommandLine(Command command) => (command.Parents.FirstOrDefault()?.Name, command.Name) switch
    {
        (_, Tasks.ExecCommand.Name) or ("service", "create") or (Gui.GuiCommands.Name, Gui.RunCommand.Name) => 1,
        ("stack", Stacks.RunInStackCommand.Name) => 2,
        _ => null,
    };

    // -aq is -a -q, and -s/run/x is -s /run/x.
    private static void AddShort(NormalizedArguments words, List<Option> known, string word, Queue<string> rest)
    {
        for (string letters = word[1..]; letters.Length > 0;)
        {
            Option option = Find(known, "-" + letters[0]);
            letters = letters[1..];
            if (NormalizedArguments.TakesValue(option) || letters.StartsWith('='))
            {
                words.Add(option, letters.Length > 0 ? letters[(letters[0] == '=' ? 1 : 0)..] : null, rest);
                return;
            }
            words.Add(option, null, rest);
        }
    }

    private static Option Find(List<Option> known, string name) =>
        known.Find(o => o.Name == name || o.Aliases.Contains(name))
        ?? throw new UserException(
            $"{(name.StartsWith("--", StringComparison.Ordinal) ? "unknown flag" : "unknown shorthand flag")}: "
            + $"{name}{Suggestions.ForFlag(name, known)}");
}
