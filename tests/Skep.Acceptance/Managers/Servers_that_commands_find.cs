using Skep.Acceptance.Streams;
using Skep.TestEngine;

namespace Skep.Acceptance.Managers;

/// <summary><c>swarmctl streams</c> and <c>coordination</c> without <c>--server</c>, on a cluster with unusual ports.</summary>
public sealed class Servers_that_commands_find
{
    [Fact]
    public async Task Are_those_that_the_control_socket_names_also_over_ssh_and_with_managers_of_the_latest_release()
    {
        Assert.SkipWhen(SshServer.WhyNot is not null, SshServer.WhyNot ?? "");
        string[] servers = [.. Enumerable.Range(0, 2).Select(_ => $"127.0.0.1:{Ports.Free()}")];
        await using var c = new SkepCluster { Program = Release.V0_2.Swarmd };
        await c.FoundAsync(["--coordination", servers[0], .. Brokers.Flags()]);
        c.Program = Programs.Swarmd;
        Daemon second = c.JoinManager("node-2", await c.ManagerTokenAsync(), ["--coordination", servers[1], .. Brokers.Flags()]);
        await c.ReachableAsync(2);
        await Brokers.ServeAsync(c, 2);
        foreach (string server in servers)
        {
            await Wait.Until(
                "the managers know each other's addresses",
                async () => await c.OkAsync("coordination", "get", "/zookeeper/config", "--server", server) is var config
                    && servers.All(s => config.Contains(s, StringComparison.Ordinal)));
        }
        await using SshServer ssh = await SshServer.StartAsync(Path.GetDirectoryName(Release.V0_2.Swarmctl)!);
        string remote = $"ssh://root@127.0.0.1:{ssh.Port}{second.Socket}";
        Task<Said> RunAsync(string socket, string? input, params string[] arguments) => Shell.RunAsync(
            Programs.Swarmctl,
            ["--socket", socket, .. arguments],
            input,
            new Dictionary<string, string>(ssh.Variables) { ["SWARM_STREAMS"] = "", ["SWARM_COORDINATION"] = "" });

        _ = (await RunAsync(c.Socket, null, "streams", "create", "found", "--partitions", "2")).Ok;
        _ = (await RunAsync(c.Socket, null, "coordination", "create", "/found", "here")).Ok;
        _ = (await RunAsync(remote, "record", "streams", "produce", "found")).Ok;

        Assert.Equal("record\n", (await RunAsync(second.Socket, null, "streams", "consume", "found")).Ok);
        Assert.Matches("\n0 +[12] +[12],[12] +[12],[12] +- +-\n1 ", (await RunAsync(remote, null, "streams", "describe", "found")).Ok);
        Assert.StartsWith("here", (await RunAsync(remote, null, "coordination", "get", "/found")).Ok, StringComparison.Ordinal);

        Said noDaemon = await RunAsync($"ssh://root@127.0.0.1:{ssh.Port}{c.Directory}/none.sock", null, "streams", "ls");
        Assert.Contains("the remote control socket could not be reached", noDaemon.Errors, StringComparison.Ordinal);

        // The manager that is left still knows the addresses, and its broker responds.
        await c.Manager.KillAsync();
        Assert.Contains("Partition", (await RunAsync(remote, null, "streams", "describe", "found")).Ok, StringComparison.Ordinal);
    }
}
