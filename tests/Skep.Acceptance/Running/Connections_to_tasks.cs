using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Running;

/// <summary><c>swarmctl exec</c> and <c>port-forward</c> reach tasks on whichever node they are, through the managers.</summary>
public sealed class Connections_to_tasks(ThreeNodes nodes) : IClassFixture<ThreeNodes>, IAsyncDisposable
{
    private const string Sleep = "exec sleep 100000";

    public ValueTask DisposeAsync() => new(nodes.TellAsync());

    [Fact]
    public async Task A_command_has_its_output_errors_input_and_exit_code()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("talk", Sleep, "--constraint", "node.hostname==node-2", "--env", "COLOUR=blue");
        await c.RunsAsync("talk", 1);

        Said said = await c.CtlWithInputAsync(
            "typed\n", "exec", "--env", "SIZE=3", "talk", "sh", "-c", "read line; echo $line $COLOUR $SIZE; echo wrong >&2; exit 7");
        Assert.Equal((7, "typed blue 3\n", "wrong\n"), (said.Exit, said.Output, said.Errors));

        Assert.Equal("/usr\n", (await c.CtlAsync("exec", "-w", "/usr", "talk.1", "--", "pwd")).Ok);
        Said missing = await c.CtlAsync("exec", "talk.1", "no-such-command");
        Assert.Equal(127, missing.Exit);
        Assert.Contains("no-such-command: not found", missing.Errors, StringComparison.Ordinal);
        await c.RemoveAsync("talk");
    }

    [Fact]
    public async Task A_command_is_its_tasks_user_in_its_tasks_cgroup()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("who", Sleep, "--constraint", "node.hostname==node-3", "--user", "nobody");
        SwarmTask task = (await c.RunsAsync("who", 1)).Single();
        string script = $"id -un; cmp /proc/self/cgroup /proc/{task.Status.Container.Pid}/cgroup && echo same";
        Assert.Equal("nobody\nsame\n", (await c.CtlAsync("exec", "who.1", "sh", "-c", script)).Ok);
        await c.RemoveAsync("who");
    }

    [Fact]
    public async Task Exec_and_cp_see_the_private_directory_in_which_a_task_writes()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("writer", "echo hi > out.txt; " + Sleep);
        await c.RunsAsync("writer", 1);
        await Wait.Until("the task has written", async () => (await c.CtlAsync("exec", "writer", "cat", "out.txt")).Output == "hi\n");
        Assert.Equal("hi\n", await c.OkAsync("exec", "--user", "nobody", "writer", "sh", "-c", "cat $HOME/out.txt"));

        string copy = Path.Combine(c.Directory, "out.txt");
        await c.OkAsync("task", "cp", "writer:/run/skep-home/out.txt", copy);
        await c.OkAsync("task", "cp", copy, "writer:/run/skep-home/in.txt");
        Assert.Equal("hi\n", await c.OkAsync("exec", "writer", "cat", "in.txt"));
        await c.RemoveAsync("writer");
    }

    [Fact]
    public async Task A_command_ends_when_nobody_looks_any_more()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("long", Sleep, "--constraint", "node.hostname==node-2");
        await c.RunsAsync("long", 1);
        var start = new ProcessStartInfo(Programs.Swarmctl, ["exec", "long.1", "sleep", "54321"]) { RedirectStandardInput = true };
        start.Environment["SWARM_SOCKET"] = c.Socket;
        using Process swarmctl = Process.Start(start)!;
        await Wait.Until("the command runs", () => Posix.WithCommandLine("sleep\054321").Count > 0);
        swarmctl.Kill();
        await Wait.Until("the command has ended", () => Posix.WithCommandLine("sleep\054321").Count == 0);
        await c.RemoveAsync("long");
    }

    [Fact]
    public async Task What_cannot_be_connected_to_is_named_with_the_reason()
    {
        SkepCluster c = await nodes.GetAsync();
        Assert.Contains("task nothing not found", (await c.CtlAsync("exec", "nothing", "ls")).Errors, StringComparison.Ordinal);
        Assert.Contains("exec needs a task and a command", (await c.CtlAsync("exec", "web")).Errors, StringComparison.Ordinal);
        await c.CreateAsync("two", Sleep, "--replicas", "2");
        await c.RunsAsync("two", 2);
        Assert.Contains(
            "two matches 2 running tasks: specify one of two.1, two.2",
            (await c.CtlAsync("exec", "two", "ls")).Errors,
            StringComparison.Ordinal);
        await c.RemoveAsync("two");
    }

    [Fact]
    public async Task A_port_of_a_task_is_reached_on_this_machine()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("port", Sleep, "--constraint", "node.hostname==node-3");
        await c.RunsAsync("port", 1);
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        int there = ((IPEndPoint)server.LocalEndpoint).Port, here = Ports.Free();
        Task echo = EchoBackwardsAsync(server);

        var start = new ProcessStartInfo(Programs.Swarmctl, ["port-forward", "port.1", $"{here}:{there}"])
        {
            RedirectStandardOutput = true,
        };
        start.Environment["SWARM_SOCKET"] = c.Socket;
        using Process swarmctl = Process.Start(start)!;
        try
        {
            Assert.Equal(
                $"Forwarding 127.0.0.1:{here} to port {there}; press Ctrl-C to stop",
                await swarmctl.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, here, TestContext.Current.CancellationToken);
            NetworkStream stream = client.GetStream();
            byte[] sent = new byte[300_000];
            new Random(1).NextBytes(sent);
            await stream.WriteAsync(sent, TestContext.Current.CancellationToken);
            client.Client.Shutdown(SocketShutdown.Send);
            using var received = new MemoryStream();
            await stream.CopyToAsync(received, TestContext.Current.CancellationToken);
            Assert.Equal(sent.Reverse(), received.ToArray());
            await echo;
        }
        finally
        {
            swarmctl.Kill();
        }

        await c.RemoveAsync("port");
    }

    [Fact]
    public async Task A_forwarded_port_follows_its_service_to_each_new_task()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("moving", Sleep);
        string first = (await c.RunsAsync("moving", 1)).Single().Id;
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        int there = ((IPEndPoint)server.LocalEndpoint).Port, here = Ports.Free();
        var start = new ProcessStartInfo(Programs.Swarmctl, ["--socket", c.Socket, "port-forward", "moving", $"{here}:{there}"])
        {
            RedirectStandardOutput = true,
        };
        using Process swarmctl = Process.Start(start)!;
        try
        {
            await swarmctl.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken);

            // With two tasks, the name alone is ambiguous.
            await c.OkAsync("service", "update", "moving", "--force", "--replicas", "2");
            await c.RunsAsync("moving", 2, t => t.Id != first);
            Assert.Equal("cba", await ExchangeAsync());

            // A connection waits for the next task.
            await c.RemoveAsync("moving");
            Task<string> waiting = ExchangeAsync();
            await c.CreateAsync("moving", Sleep);
            Assert.Equal("cba", await waiting);
        }
        finally
        {
            swarmctl.Kill();
        }

        await c.RemoveAsync("moving");

        async Task<string> ExchangeAsync()
        {
            Task echo = EchoBackwardsAsync(server);
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, here, TestContext.Current.CancellationToken);
            using var reader = new StreamReader(client.GetStream());
            await client.Client.SendAsync("abc"u8.ToArray(), TestContext.Current.CancellationToken);
            client.Client.Shutdown(SocketShutdown.Send);
            string response = await reader.ReadToEndAsync(TestContext.Current.CancellationToken);
            await (response.Length > 0 ? echo : Task.CompletedTask);
            return response;
        }
    }

    private static async Task EchoBackwardsAsync(TcpListener server)
    {
        using TcpClient client = await server.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        NetworkStream stream = client.GetStream();
        using var all = new MemoryStream();
        await stream.CopyToAsync(all, TestContext.Current.CancellationToken);
        await stream.WriteAsync((byte[])[.. all.ToArray().Reverse()], TestContext.Current.CancellationToken);
    }
}
