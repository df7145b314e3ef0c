using System.CommandLine;
using System.Text.RegularExpressions;
using Skep.CommandLine;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Commands;

public sealed partial class Documentation_of_commands
{
    [Fact]
    public async Task The_reference_matches_the_command_tree()
    {
        await using var manager = new FakeManager();
        Assert.True(
            (await manager.RunAsync("reference")).Succeeds().Output
                == await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "swarmctl.md")),
            "the reference is out of date; run: dotnet run --project src/swarmctl -- reference > docs/reference/swarmctl.md");
    }

    [Fact]
    public void Every_group_and_top_level_command_has_examples() => Assert.Empty(
        Tree(CommandTree.Build())
            .Where(static c => c.Subcommands.Count > 0 || c.Parents.First() is RootCommand)
            .Where(static c => !c.Hidden && c.Name is not ("help" or "version") && CommandHelp.ExamplesOf(c).Count == 0)
            .Select(static c => c.Name));

    [Fact]
    public void Every_example_parses_and_invokes_its_command()
    {
        RootCommand root = CommandTree.Build();
        Assert.All(
            Tree(root).SelectMany(static c => Invocations(c).Select(line => (Command: c, Line: line))),
            example =>
            {
                ParseResult parsed = Parse(root, example.Line);
                Assert.Empty(parsed.Errors);
                Assert.Contains(parsed.CommandResult.Command, Tree(example.Command));
                Assert.IsNotType<System.CommandLine.Help.HelpAction>(parsed.Action);
            });
    }

    [Theory]
    [InlineData("role set a --keep-cpu 1 --keep-memory 1g", "share set a --guarantee-cpu 1 --guarantee-memory 1g")]
    [InlineData("streams rights", "streams acls")]
    [InlineData("streams move orders --cancel", "streams reassign orders --cancel")]
    [InlineData("streams create orders --replicas 3", "streams create orders --replication-factor 3")]
    public void Released_names_mean_the_same_as_those_in_help(string released, string current)
    {
        RootCommand root = CommandTree.Build();
        (ParseResult old, ParseResult now) = (Parse(root, released), Parse(root, current));

        Assert.Empty(old.Errors);
        Assert.Same(now.CommandResult.Command, old.CommandResult.Command);
        Assert.Equal(current.Split(' ').Take(2), HelpText.PathOf(old.CommandResult.Command, "swarmctl").Split(' ').Skip(1));
        Assert.Equal(now.Tokens.Skip(2).Select(static t => t.Value), old.Tokens.Skip(2).Select(static t => t.Value));
    }

    private static IEnumerable<Command> Tree(Command command) => command.Subcommands.SelectMany(Tree).Prepend(command);

    // The arguments of swarmctl in each example, without the pipes and redirections around them.
    private static IEnumerable<string> Invocations(Command command) => string.Join('\n', CommandHelp.ExamplesOf(command))
        .Replace("\\\n", "", StringComparison.Ordinal).Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Where(static line => line[0] != '#').Select(static line => Arguments().Match(line).Groups[1].Value);

    private static ParseResult Parse(Command root, string line) => root.Parse(
        ArgumentNormalizer.Normalize(root, [.. Word().Matches(line).Select(static m => m.Value.Trim('\''))]),
        new ParserConfiguration { EnablePosixBundling = false });

    [GeneratedRegex("swarmctl ((?:'[^']*'|[^'|<>)])*)")]
    private static partial Regex Arguments();

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex Word();
}
