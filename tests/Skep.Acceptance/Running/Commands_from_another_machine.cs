using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Running;

/// <summary><c>--socket ssh://…</c> reaches a manager on another machine, for which an ssh server on this one stands.</summary>
public sealed class Commands_from_another_machine(ThreeNodes nodes) : IClassFixture<ThreeNodes>, IAsyncDisposable
{
    public ValueTask DisposeAsync() => new(nodes.TellAsync());

    [Fact]
    public async Task Work_as_they_do_on_the_managers()
    {
        SkepCluster c = await nodes.GetAsync();
        await using SshServer ssh = await StartAsync();
        string socket = $"ssh://root@127.0.0.1:{ssh.Port}{c.Socket}";
        await c.CreateAsync("far", "exec sleep 100000");
        await c.RunsAsync("far", 1);

        Assert.Equal(await c.OkAsync("node", "ls"), (await RunAsync(ssh, socket, null, "node", "ls")).Ok);
        Said said = await RunAsync(ssh, socket, "typed", "exec", "far", "sh", "-c", "cat; exit 3");
        Assert.Equal((3, "typed"), (said.Exit, said.Output));
        await c.RemoveAsync("far");
    }

    [Fact]
    public async Task Get_the_tasks_variables_and_mounts_only_after_root_has_been_dropped()
    {
        SkepCluster c = await nodes.GetAsync();
        string[] variables = ["--env", "PATH=/absent", "--env", "a.b=1", "--env", "WORD=$(id) 'x'"];
        await c.CreateAsync("odd", "exec /bin/sleep 100000", [.. variables, "--tmpfs", "/usr/local/bin"]);
        await c.RunsAsync("odd", 1);

        // With the task's PATH, root would not find setpriv, or would run the task's own.
        Assert.Equal("/absent\n$(id) 'x'\n", await c.OkAsync("exec", "odd", "/usr/bin/printenv", "PATH", "WORD"));

        const string Plant = "cd /usr/local/bin; printf '#!/bin/sh\nid -u' >setpriv; /bin/chmod +x setpriv";
        await c.OkAsync("exec", "odd", "/bin/sh", "-c", Plant);
        Assert.NotEqual("0\n", await c.OkAsync("exec", "odd", "/usr/bin/id", "-u"));
        await c.RemoveAsync("odd");
    }

    [Fact]
    public async Task Say_what_is_missing()
    {
        await using SshServer ssh = await StartAsync();

        Said noDaemon = await RunAsync(ssh, $"ssh://127.0.0.1:{ssh.Port}/nowhere/swarmd.sock", null, "node", "ls");
        Said noServer = await RunAsync(ssh, $"ssh://127.0.0.1:{Ports.Free()}", null, "node", "ls");
        Said noHost = await RunAsync(ssh, "ssh://", null, "node", "ls");

        Assert.Contains("cannot connect to /nowhere/swarmd.sock: no such file", noDaemon.Errors, StringComparison.Ordinal);
        Assert.Contains("the remote control socket could not be reached, for the reason above", noDaemon.Errors, StringComparison.Ordinal);
        Assert.Contains("ssh could not connect, for the reason above", noServer.Errors, StringComparison.Ordinal);
        Assert.Contains("expected ssh://user@host", noHost.Errors, StringComparison.Ordinal);
    }

    private static async Task<SshServer> StartAsync()
    {
        Assert.SkipWhen(SshServer.WhyNot is not null, SshServer.WhyNot ?? "");
        return await SshServer.StartAsync(Path.GetDirectoryName(Programs.Swarmctl)!);
    }

    private static Task<Said> RunAsync(SshServer ssh, string socket, string? input, params string[] arguments) =>
        Shell.RunAsync(Programs.Swarmctl, ["--socket", socket, .. arguments], input, ssh.Variables);
}
