using Skep.Coordination.Client;
using Skep.TestEngine;

namespace Swarmctl.Tests.Coordination;

/// <summary>Servers given with a chroot: <c>host:port/app</c>.</summary>
[Needs("zookeeper", "default-jre-headless")]
public sealed class Roots_of_a_client
{
    [Fact]
    public async Task A_missing_chroot_is_named_by_every_command_and_made_with_the_parents()
    {
        using var server = RealZooKeeper.StartOrSkip("maxClientCnxns=0\n");
        string address = $"127.0.0.1:{server.Port}";
        await using CoordinationClient other = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { Servers = [address], ConnectTimeout = TimeSpan.FromSeconds(60) });
        var command = new Command(address + "/team/app");
        string[][] all =
        [
            ["ls"],
            ["ls", "-R"],
            ["get", "/a"],
            ["stat", "/a"],
            ["set", "/a", "x"],
            ["create", "/a"],
            ["create", "/a/b"],
            ["rm", "/a"],
            ["rm", "-r", "/a"],
        ];
        foreach (string[] one in all)
        {
            Assert.Contains("the chroot /team/app does not exist; create it", await command.ErrorAsync(one), StringComparison.Ordinal);
        }

        Assert.Equal("/a/b\n", await command.OutputAsync("create", "/a/b", "hello", "--parents"));
        Assert.NotNull(await other.ExistsAsync("/team/app/a/b"));
        Assert.Equal("/c/d\n", await command.OutputAsync("create", "/c/d", "--parents"));
        Assert.Equal("Error: /x: the node does not exist\n", await command.ErrorAsync("stat", "/x"));
        Assert.Equal("Error: GetData /x: the node does not exist\n", await command.ErrorAsync("get", "/x"));
        Assert.Equal("/\n", await new Command(address + "/other/app").OutputAsync("create", "/", "--parents"));
        Assert.NotNull(await other.ExistsAsync("/other/app"));
    }

    [Fact]
    public async Task A_chroot_behind_each_server_is_refused()
    {
        string error = await new Command("127.0.0.1:1/x,127.0.0.1:2/x").ErrorAsync("ls");
        Assert.Contains(
            "has a server after the chroot; the chroot must come once, at the end: host:port,host:port/chroot",
            error,
            StringComparison.Ordinal);
    }
}
