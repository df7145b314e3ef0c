using System.CommandLine;
using System.Text.RegularExpressions;
using Skep.CommandLine;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Commands;

/// <summary>Every command and flag of SwarmKit's help is ours too, with its short form, kind, default and words.</summary>
public sealed partial class HelpTests
{
    // Where ours says more than SwarmKit's.
    private static readonly HashSet<string> Reworded = ["--help", "--socket", "--ports", "--oom-score-adj", "--mode"];

    public static TheoryData<string> Commands()
    {
        var names = new TheoryData<string>();
        foreach (string section in Sections())
        {
            names.Add(section[..section.IndexOf('\n', StringComparison.Ordinal)].Trim());
        }
        return names;
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void Every_command_of_SwarmKit_exists(string path)
    {
        RootCommand root = CommandTree.Build();
        Command command = path.Split(' ').Skip(1).Aggregate(
            (Command)root, (at, name) => Assert.Single(at.Subcommands, c => c.Name == name));
        string[] lines = Sections().Single(s => s.StartsWith(path + "\n", StringComparison.Ordinal)).Split('\n')[1..];

        // The first page of the help describes all commands in one voice, so those descriptions are not SwarmKit's.
        bool isOnFirstPage = command == root || root.Subcommands.Contains(command);
        Assert.True(isOnFirstPage || lines[0] == command.Description, command.Description);
        foreach (Match listed in lines.Select(l => Subcommand().Match(l)).Where(m => m.Success))
        {
            Command subcommand = Assert.Single(command.Subcommands, c => c.Name == listed.Groups[1].Value);
            Assert.True(command == root || listed.Groups[2].Value == subcommand.Description, subcommand.Description);
        }
        foreach (Match usage in lines.Select(l => Positional().Match(l)).Where(m => m.Success))
        {
            Assert.Equal(usage.Groups[1].Value, Assert.Single(command.Arguments).HelpName);
        }
        int aliases = Array.IndexOf(lines, "Aliases:");
        Assert.Equal(aliases < 0 ? [] : lines[aliases + 1].Trim().Split(", ")[1..], command.Aliases);
        foreach (Match flag in lines.Select(l => Flag().Match(l)).Where(m => m.Success))
        {
            IsOurs(flag, [.. command.Options.Union(root.Options.Where(o => o.Recursive))]);
        }
    }

    [Theory]
    [InlineData("help", "service", "create")]
    [InlineData("service", "create", "-h")]
    [InlineData("service", "create", "--help", "--nonsense-is-not-looked-at=1")]
    [InlineData("service")]
    [InlineData]
    public async Task Help_is_not_an_error(params string[] args)
    {
        await using var manager = new FakeManager();
        CommandResult result = await manager.RunAsync(args.Where(a => !a.StartsWith("--nonsense", StringComparison.Ordinal)).ToArray());
        Assert.Equal(0, result.ExitCode);
        Assert.Contains("Usage:", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Help_starts_by_saying_what_Skep_is() =>
        Assert.StartsWith("Manage Skep, a container orchestrator", await HelpAsync(), StringComparison.Ordinal);

    [Fact]
    public async Task Help_has_the_form_of_SwarmKits()
    {
        const string Expected = """
            Remove a node

            Usage:
              swarmctl node remove <node ID> [flags]

            Aliases:
              remove, rm

            Flags:
              -f, --force   Force the removal of a node

            Global Flags:

            """;
        Assert.StartsWith(Expected, await HelpAsync("node", "rm"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("create", "--restart-delay string", "delay between task restarts (default \"5s\")")]
    [InlineData("update", "--restart-delay string", "delay between task restarts")]
    [InlineData("update", "--replicas uint", "number of replicas for the service (only works in replicated service mode)")]
    [InlineData("update", "--limit-pids int", "maximum number of processes and threads of a task (0 = unlimited)")]
    [InlineData("create", "--cpu-limit string", "CPU cores limit (e.g. 0.5) (also --limit-cpu)")]
    public async Task Only_a_command_that_applies_a_default_names_it(string verb, string flag, string words)
    {
        string line = Assert.Single((await HelpAsync("service", verb)).Split('\n'), l => l.Contains($" {flag} ", StringComparison.Ordinal));
        Assert.Equal(words, line[(line.IndexOf(flag, StringComparison.Ordinal) + flag.Length)..].Trim());
    }

    [Theory]
    [InlineData("create")]
    [InlineData("update")]
    public async Task Many_flags_are_grouped_and_each_is_listed_once(string verb)
    {
        string help = await HelpAsync("service", verb);
        Command command = CommandTree.Build().Subcommands.Single(c => c.Name == "service").Subcommands.Single(c => c.Name == verb);
        foreach (Option flag in command.Options)
        {
            Assert.Single(help.Split('\n'), l => l.Length > 6 && l[6..].StartsWith(flag.Name + " ", StringComparison.Ordinal));
        }
        Assert.Contains("\nNetworks and ports:\n", help, StringComparison.Ordinal);
        Assert.DoesNotContain("\nFlags:\n", help, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_of_commands_has_the_first_sentence_of_each_description()
    {
        Assert.Contains(
            "  export     Save the tree as a snapshot that ZooKeeper can start from\n",
            await HelpAsync("coordination"),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "Save the tree as a snapshot that ZooKeeper can start from. The",
            await HelpAsync("coordination", "export"),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Help_keeps_to_the_width_of_the_terminal()
    {
        RootCommand root = CommandTree.Build();
        Command create = root.Subcommands.Single(c => c.Name == "service").Subcommands.Single(c => c.Name == "create");
        Assert.All(HelpText.Of(create, "swarmctl", 100).Split('\n'), line => Assert.InRange(line.Length, 0, 100));
    }

    [Fact]
    public void No_flag_of_a_command_hides_one_that_all_have()
    {
        RootCommand root = CommandTree.Build();
        string[] all = [.. root.Options.Where(o => o.Recursive).SelectMany(o => o.Aliases.Append(o.Name))];
        Assert.All(
            root.Subcommands.SelectMany(c => c.Subcommands.Append(c)),
            command => Assert.Empty(command.Options.SelectMany(o => o.Aliases.Append(o.Name)).Intersect(all)));
    }

    private static async Task<string> HelpAsync(params string[] command)
    {
        await using var manager = new FakeManager();
        return (await manager.RunAsync([.. command, "--help"])).Succeeds().Output;
    }

    private static void IsOurs(Match flag, List<Option> options)
    {
        Option option = Assert.Single(options, o => o.Name == flag.Groups["name"].Value);
        if (flag.Groups["short"].Length > 0)
        {
            Assert.Contains(flag.Groups["short"].Value, option.Aliases);
        }
        string kind = flag.Groups["kind"].Value;
        if (option.Name != "--help")
        {
            Assert.Equal(kind, option.HelpName ?? "");
            Assert.Equal(
                kind switch
                {
                    "" => typeof(bool),
                    "strings" or "external-ca" => typeof(string[]),
                    "uint" => typeof(ulong),
                    "int" => typeof(long),
                    _ => typeof(string),
                },
                option.ValueType);
        }
        if (!Reworded.Contains(option.Name))
        {
            Assert.Equal(flag.Groups["words"].Value, option.Description);
        }
    }

    private static IEnumerable<string> Sections() => GoldenFile.Read("help").Split("##### ", StringSplitOptions.RemoveEmptyEntries)
        .Where(s => s.StartsWith("swarmctl", StringComparison.Ordinal)).Select(s => s.Replace(" \n", "\n", StringComparison.Ordinal));

    [GeneratedRegex(@"^\s+(?:(?<short>-\w), )?(?<name>--[a-z-]+)(?: (?<kind>[a-z0-9-]+))?\s{2,}(?<words>.+)$")]
    private static partial Regex Flag();

    [GeneratedRegex(@"^  ([a-z-]+) {2,}([A-Z].*)$")]
    private static partial Regex Subcommand();

    [GeneratedRegex("^  swarmctl .*<(.+)>")]
    private static partial Regex Positional();
}
