using System.CommandLine;
using Skep.Api;

namespace Swarmctl;

/// <summary>
/// Suggests the right command or flag for an unknown one: the counterpart of Docker's word, or one with a similar spelling.
/// </summary>
internal static class Suggestions
{
    // Docker's commands that have another name here, or another way to the same result.
    private static readonly Dictionary<string, string> DockerCommands = new()
    {
        ["swarmctl swarm init"] = "the first swarmd creates a cluster: swarmd -d STATE_DIRECTORY",
        ["swarmctl swarm join"] =
            "to join a machine to the cluster, run there: swarmd -d STATE_DIRECTORY --join-addr MANAGER:4242 --join-token TOKEN",
        ["swarmctl swarm join-token"] =
            "`swarmctl cluster inspect default` shows the join tokens, `swarmctl cluster update default --rotate-join-token "
            + "worker` generates a new one",
        ["swarmctl swarm leave"] = "stop swarmd on the machine, then run `swarmctl node remove NODE`",
        ["swarmctl swarm unlock"] = "did you mean `swarmctl cluster unlock`?",
        ["swarmctl swarm unlock-key"] = "did you mean `swarmctl cluster unlock-key default`?",
        ["swarmctl swarm update"] = "did you mean `swarmctl cluster update default`?",
        ["swarmctl swarm ca"] = "did you mean `swarmctl cluster rotate-ca`?",
        ["swarmctl swarm"] = "did you mean `swarmctl cluster`?",
        ["swarmctl info"] = "did you mean `swarmctl cluster status`?",
        ["swarmctl ps"] = "did you mean `swarmctl task ls`?",
        ["swarmctl ls"] = "did you mean `swarmctl service ls`?",
        ["swarmctl logs"] = "did you mean `swarmctl service logs`?",
        ["swarmctl run"] = "did you mean `swarmctl service create`?",
        ["swarmctl topic"] = "did you mean `swarmctl streams`?",
        ["swarmctl restart"] = "did you mean `swarmctl service restart`?",
        ["swarmctl container"] = "did you mean `swarmctl task`?",
    };

    private static readonly Dictionary<string, string> OtherWords = new()
    {
        ["list"] = "ls",
        ["delete"] = "remove",
        ["del"] = "remove",
        ["show"] = "inspect",
        ["describe"] = "inspect",
        ["get"] = "inspect",
        ["add"] = "create",
        ["new"] = "create",
        ["set"] = "update",
        ["edit"] = "update",
        ["tasks"] = "ps",
        ["explain"] = "why",
    };

    private static readonly Dictionary<string, string> DockerFlags = new()
    {
        ["-d"] = "--detach",
        ["-p"] = "--publish-add",
        ["--cert-expiry"] = "--certexpiry",
        ["--dispatcher-heartbeat"] = "--heartbeatperiod",
        ["--task-history-limit"] = "--taskhistory",
        ["--opt"] = "--opts",
    };

    /// <summary>The text to add to the error about an unknown command; empty if nothing is similar.</summary>
    /// <param name="path">The commands before the unknown one, such as <c>swarmctl service</c>.</param>
    /// <param name="group">The command whose subcommands were searched.</param>
    /// <param name="next">The argument after it, or null.</param>
    public static string ForCommand(string path, Command group, string word, string? next)
    {
        if (DockerCommands.GetValueOrDefault($"{path} {word} {next}") is { } both)
        {
            return "; " + both;
        }
        if (DockerCommands.GetValueOrDefault($"{path} {word}") is { } known)
        {
            return "; " + known;
        }
        string[] names = [.. group.Subcommands.Where(c => !c.Hidden).Select(c => c.Name)];
        string? meant = OtherWords.GetValueOrDefault(word) is { } other && names.Contains(other) ? other : Nearest(word, names);
        return meant is null ? "" : $"; did you mean \"{meant}\"?";
    }

    /// <summary>The text to add to the error about an unknown flag; empty if nothing is similar.</summary>
    public static string ForFlag(string name, IEnumerable<Option> known)
    {
        string[] names = [.. known.SelectMany(o => o.Aliases.Prepend(o.Name)).Where(n => n.StartsWith("--", StringComparison.Ordinal))];

        // A flag that sets a list in `create` has a counterpart with -add in `update`.
        string? meant = DockerFlags.GetValueOrDefault(name) is { } ours && names.Contains(ours) ? ours
            : names.Contains(name + "-add") ? name + "-add"
            : name.StartsWith("--", StringComparison.Ordinal) ? Nearest(name, names)
            : null;
        return meant is null ? "" : $"; did you mean {meant}?";
    }

    /// <summary>
    /// The name with the most similar spelling, with at most one wrong letter in three; null if there is none. Among equally similar
    /// names, one that starts with the word comes first.
    /// </summary>
    private static string? Nearest(string word, IEnumerable<string> names)
    {
        const int MaxLength = 64;
        int slips = Math.Max(1, (word.TrimStart('-').Length + 1) / 3);
        return word.Length > MaxLength ? null : names
            .Select(name => (Name: name, Distance: EditDistance.Of(word, name)))
            .Where(x => x.Distance <= slips)
            .OrderBy(x => x.Distance)
            .ThenByDescending(x => x.Name.StartsWith(word, StringComparison.Ordinal))
            .ThenBy(x => x.Name, StringComparer.Ordinal)
            .Select(x => x.Name).FirstOrDefault();
    }
}
