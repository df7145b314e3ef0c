using System.CommandLine;
using Swarmctl.Connection;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Connection;

/// <summary>Only the addresses are looked at: nothing here connects to them.</summary>
public sealed class Servers_that_nobody_names
{
    private const string Default = "default:1";

    [Fact]
    public async Task Are_the_living_brokers_first_and_of_those_the_managers_own()
    {
        await using FakeManager manager = await new FakeManager().StartAsync(tls: true);
        manager.Streams.Rows =
        [
            new() { NodeId = "dead", Address = "dead:1" },
            new() { NodeId = "other", Address = "other:1", Alive = true },
            new() { NodeId = RedisCluster.NodeIds["node-1"], Address = "127.0.0.1:1", Alive = true },
        ];

        Assert.Equal(["127.0.0.1:1", "other:1", "dead:1"], (await FindAsync(manager.Socket, ServerDiscovery.FindBrokersAsync)).Addresses);

        manager.Streams.Rows[2].Address = "advertised:1";
        Assert.Equal(
            ["advertised:1", "other:1", "dead:1", Default], (await FindAsync(manager.Socket, ServerDiscovery.FindBrokersAsync)).Addresses);
    }

    [Fact]
    public async Task Are_at_the_default_port_without_a_control_socket_without_brokers_and_with_a_manager_that_cannot_tell()
    {
        await using var manager = new FakeManager();
        FoundServers noSocket = await FindAsync(manager.Socket, ServerDiscovery.FindBrokersAsync);
        await manager.StartAsync();
        FoundServers noBrokers = await FindAsync(manager.Socket, ServerDiscovery.FindBrokersAsync);
        FoundServers noCall = await FindAsync(manager.Socket, ServerDiscovery.FindCoordinationAsync);

        Assert.All([noSocket, noBrokers, noCall], static found => Assert.Equal([Default], found.Addresses));
        Assert.EndsWith("cannot be reached: no such file)", noSocket.Origin, StringComparison.Ordinal);
        Assert.EndsWith("lists no server)", noBrokers.Origin, StringComparison.Ordinal);
        Assert.EndsWith("does not support discovery)", noCall.Origin, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Come_with_a_warning_if_the_socket_that_the_user_named_is_missing()
    {
        await using var manager = new FakeManager();
        using var errors = new StringWriter();

        await FindAsync(manager.Socket, ServerDiscovery.FindBrokersAsync, errors);

        Assert.Equal($"Warning: trying {Default}, since {manager.Socket} cannot be reached: no such file\n", errors.ToString());
    }

    private static async Task<FoundServers> FindAsync(
        string socket, Func<ParseResult, string, CancellationToken, Task<FoundServers>> find, TextWriter? errors = null)
    {
        FoundServers? found = null;
        var command = new Command("test") { GlobalFlags.Socket };
        command.SetAction(async (flags, ct) => found = await find(flags, Default, ct));
        var environment = new CommandEnvironment { Error = errors ?? TextWriter.Null };
        await command.Parse(["--socket", socket]).InvokeAsync(environment, TestContext.Current.CancellationToken);
        return found!;
    }
}
