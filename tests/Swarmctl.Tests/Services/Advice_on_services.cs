using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Specs.Validation;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

/// <summary>Services that a manager accepts and that cannot work, or not as their users think.</summary>
public sealed class Advice_on_services
{
    private const string HostPort =
        "\"endpoint\": { \"ports\": [ { \"target_port\": 80, \"published_port\": 80, \"publish_mode\": \"HOST\" } ] }";
    private const string StartFirst = "\"update\": { \"order\": \"START_FIRST\" }";

    [Theory]
    [InlineData("", 1, "")]
    [InlineData(HostPort + ", \"replicated\": { \"replicas\": 1 }, " + StartFirst, 1, "every update will stall")]
    [InlineData(HostPort + ", \"replicated\": { \"replicas\": 1 }, " + StartFirst, 2, "")]
    [InlineData(HostPort + ", \"replicated\": { \"replicas\": 1 }, " + StartFirst, 0, "")]
    [InlineData(HostPort + ", \"global\": { }, " + StartFirst, 3, "every update will stall")]
    [InlineData(HostPort + ", \"replicated\": { \"replicas\": 1 }", 1, "")]
    [InlineData(HostPort + ", \"replicated\": { \"replicas\": 5 }", 3, "")]
    [InlineData("\"task\": { \"restart\": { \"delay\": \"10s\", \"window\": \"5s\" } }", 1, "--restart-max-attempts is never reached")]
    [InlineData("\"task\": { \"restart\": { \"window\": \"4s\" } }", 1, "--restart-max-attempts is never reached")]
    [InlineData("\"task\": { \"restart\": { \"delay\": \"10s\", \"window\": \"60s\" } }", 1, "")]
    [InlineData("\"task\": { \"restart\": { \"delay\": \"10s\" } }", 1, "")]
    [InlineData(
        "\"task\": { \"container\": { \"hostname\": \"0123456789012345678901234567890123456789012345678901234567890123\" } }", 1, "")]
    [InlineData(
        "\"task\": { \"container\": { \"hostname\": \"01234567890123456789012345678901234567890123456789012345678901234\" } }",
        1,
        "the hostname has 65 characters")]
    [InlineData(
        "\"task\": { \"container\": { \"hostname\": "
        + "\"{{.Service.Name}}-{{.Task.Slot}}-and-much-more-that-is-no-part-of-the-name-itself\" } }",
        1,
        "")]
    [InlineData("\"task\": { \"container\": { \"command\": [ \"sleep 100\" ] } }", 1, "write --command sleep,100")]
    public void Is_given_where_it_is_needed(string spec, int nodes, string advice)
    {
        string[] given = [.. ServiceWarnings
            .Of(null, JsonParser.Default.Parse<ServiceSpec>($"{{ {spec} }}"), Enumerable.Repeat(new Node(), nodes)).Select(w => w.Message)];
        Assert.Equal(advice.Length == 0 ? 0 : 1, given.Length);
        Assert.All(given, g => Assert.Contains(advice, g, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Advice_is_printed_in_addition_to_the_normal_output()
    {
        await using FakeManager manager = await new FakeManager().StartAsync();
        CommandResult result = await manager.RunAsync(
            "service", "create", "--name", "web", "--runtime", "process", "--command", "x", "--publish", "8080:8080");
        Assert.Equal((0, RedisCluster.ServiceId + "\n"), (result.ExitCode, result.Output));
        Assert.StartsWith(
            "Warning: the process listens on port 8080 of its node, and the node's load balancer listens there, too",
            result.Errors,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_update_gives_advice_only_for_the_settings_that_it_changes()
    {
        await using FakeManager manager = await new FakeManager().StartAsync();
        manager.Control.AddService(1, "3.0.5", "").Spec.Task.Restart = new() { Window = RedisCluster.Seconds(1) };
        (await manager.RunAsync("service", "update", "redis", "--replicas", "2")).Succeeds();
        CommandResult result = await manager.RunAsync("service", "update", "redis", "--hostname", new string('a', 65));
        Assert.Equal((0, 1), (result.ExitCode, result.Errors.Split("Warning").Length - 1));
    }
}
