using Docker.Swarmkit.V1;
using Skep.Specs.Flags;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Editing;

/// <summary>Parses and formats a whole <c>service create</c> or <c>service update</c> line, with the rules of Go's pflag.</summary>
internal static class ServiceCommandLine
{
    // These control how the command runs, and do not affect the spec.
    private static readonly Flag[] Ignored =
    [
        Flag.Switch("--detach", "").Alias("-d"), Flag.Switch("--quiet", "").Alias("-q"), Flag.Switch("--dry-run", ""),
        Flag.Text("--timeout", ""), Flag.Text("--format", ""), Flag.Text("--socket", "").Alias("-s"),
        Flag.Switch("--no-resolve", "").Alias("-n"),
    ];

    private static readonly Flag[] OnlyInSwarmctl = [F.EnvFile, F.WithRegistryAuth, F.RollbackNow];

    /// <summary>Adds the flags of a line to <paramref name="flags"/>.</summary>
    /// <param name="stored">The spec of the service to update; null for a new service.</param>
    public static void Parse(string line, ServiceSpec? stored, GivenFlags flags)
    {
        var rest = new Queue<string>(ShellWords.SplitCommandLine(line).SkipWhile(word => word == "sudo"));
        string[] command = Command(stored);
        Flag[] known = [.. stored is null ? F.ForCreate : F.ForUpdate, .. Ignored];
        var words = new List<string>();
        while (rest.TryDequeue(out string? word))
        {
            if (word is ['-', _, ..] and not "--")
            {
                ReadFlag(word, rest, known, flags);
                continue;
            }
            words.AddRange(word == "--" ? [] : [word]);

            // What follows the image is the task's command line, even if it starts with a dash.
            if (word == "--" || (stored is null && words.Count > command.Length))
            {
                words.AddRange(rest.Skip(word != "--" && rest.FirstOrDefault() == "--" ? 1 : 0));
                break;
            }
        }
        if (words is not ["swarmctl" or "docker", "service" or "svc", ..]
            || !words.Skip(2).Take(stored is null ? 1 : words.Count).SequenceEqual(command.Skip(2)))
        {
            throw new FlagException(null, $"expected a command line that starts with: {ShellWords.Join(command)}");
        }
        if (OnlyInSwarmctl.FirstOrDefault(flags.Has) is { } local)
        {
            throw new FlagException(local, $"{local.Name} is not available in the editor: remove it, or run the line with swarmctl");
        }
        SpecBuilder.AddPositional(flags, words[command.Length..]);
    }

    public static string Format(ServiceSpec? stored, IEnumerable<(Flag Flag, string Value)> flags) =>
        string.Join(" \\\n  ", flags.Select(f => Format(f.Flag, f.Value)).Prepend(ShellWords.Join(Command(stored))));

    private static string Format(Flag flag, string value) => flag.Kind == FlagKind.Switch && value == "true"
        ? flag.Name
        : $"{flag.Name}{(flag.Kind == FlagKind.Switch || value.StartsWith('-') ? '=' : ' ')}{ShellWords.Quote(value)}";

    private static string[] Command(ServiceSpec? stored) =>
        stored is null ? ["swarmctl", "service", "create"] : ["swarmctl", "service", "update", stored.Annotations?.Name ?? ""];

    // --name value, --name=value, -e value, -evalue, -e=value, and -te value for -t -e value.
    private static void ReadFlag(string word, Queue<string> rest, Flag[] known, GivenFlags flags)
    {
        for (int at = 1; at < word.Length;)
        {
            bool isLong = word[1] == '-';
            string name = isLong ? PairList.NameOf(word) : $"-{word[at]}";
            at = isLong ? name.Length : at + 1;
            Flag flag = known.FirstOrDefault(f => f.Name == name || f.OtherName == name)
                ?? throw new FlagException(null, $"unknown {(isLong ? "" : "shorthand ")}flag: {name}");
            bool isSwitch = flag.Kind == FlagKind.Switch;
            if (at < word.Length && (word[at] == '=' || !isSwitch))
            {
                flags.Add(flag.Name, word[(word[at] == '=' ? at + 1 : at)..]);
                return;
            }
            bool takesNext = !isSwitch || (at == word.Length && bool.TryParse(rest.FirstOrDefault(), out _));
            flags.Add(
                flag.Name,
                !takesNext ? "true" : rest.Count > 0 ? rest.Dequeue() : throw new FlagException(flag, $"flag needs an argument: {name}"));
        }
    }
}
