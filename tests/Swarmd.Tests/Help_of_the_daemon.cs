using System.CommandLine;
using System.Text.RegularExpressions;
using Skep.CommandLine;
using Skep.Node;

namespace Swarmd.Tests;

public sealed partial class Help_of_the_daemon
{
    [Fact]
    public async Task Groups_the_flags() => Assert.Equal(
        "Node, Cluster, Network, Runtime, Console, Coordination (ZooKeeper), Streams (Kafka), Offers (Mesos), HTTP router, Metrics, "
        + "Logs of Tasks, Recovery, SwarmKit Compatibility, Global",
        string.Join(", ", Heading().Matches(await HelpAsync()).Select(static heading => heading.Groups[1].Value)));

    [Theory]
    [InlineData]
    [InlineData("install")]
    [InlineData("uninstall")]
    [InlineData("preflight")]
    [InlineData("dataplane")]
    public async Task Has_examples_that_parse(params string[] command)
    {
        string[] examples = [.. Example().Matches((await HelpAsync(command)).Split("Examples:")[1]).Select(static e => e.Groups[1].Value)];

        Assert.NotEmpty(examples);
        Assert.All(examples, static example => Assert.Empty(DaemonCommand.Make().Parse(example).Errors));
    }

    [Theory]
    [InlineData("--listen-debug")]
    [InlineData("--external-ca")]
    public async Task Hides_the_flags_that_it_rejects(string flag)
    {
        ParseResult parsed = DaemonCommand.Make().Parse([flag, "x"]);

        Assert.DoesNotContain(flag, await HelpAsync());
        Assert.Empty(parsed.Errors);
        Assert.StartsWith(
            $"{flag} is not supported: ", Assert.Throws<NodeStartException>(() => DaemonFlags.RejectUnsupported(parsed)).Message);
    }

    [Fact]
    public void Matches_the_reference()
    {
        string file = Path.Combine(Repository.Root, "docs/reference/swarmd.md");
        string generated = MarkdownReference.Of(
            DaemonCommand.Make(), "swarmd", "This page is generated. To update it, run `SKEP_UPDATE_GOLDEN=1 ./test Swarmd reference`.");
        if (Environment.GetEnvironmentVariable("SKEP_UPDATE_GOLDEN") == "1")
        {
            File.WriteAllText(file, generated);
        }

        Assert.Equal(generated, File.ReadAllText(file));
    }

    private static async Task<string> HelpAsync(params string[] command)
    {
        using var output = new StringWriter();
        Assert.Equal(0, await DaemonCommand.RunAsync([.. command, "--help"], output));
        return output.ToString();
    }

    [GeneratedRegex(@"^(\S.*) Flags:$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("^  (?:sudo )?swarmd (.*)$", RegexOptions.Multiline)]
    private static partial Regex Example();
}
