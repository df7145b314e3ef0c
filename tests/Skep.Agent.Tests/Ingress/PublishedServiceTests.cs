using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Agent.Session;
using Skep.Agent.Tests.Executors.Docker;
using Skep.Agent.Tests.Support;
using Skep.TestEngine;

namespace Skep.Agent.Tests.Ingress;

/// <summary>A port in ingress mode, from the assignment to a container's response.</summary>
[Needs(Need.Docker)]
public sealed class PublishedServiceTests(EngineFixture fixture)
{
    [Fact]
    public async Task A_published_port_responds_on_this_machine_for_as_long_as_the_task_is_to_run()
    {
        DockerEngine engine = await fixture.GetAsync();
        await using FakeManager manager = await FakeManager.StartAsync();
        await using var run = new DockerRun(engine);
        manager.Messages.Writer.TryWrite(new SessionMessage { SessionId = "s" });
        int port = Ports.Free();
        SwarmTask task = DockerRun.Shell("while :; do echo hello | nc -l -p 8080; done", t => t.Endpoint = new Endpoint
        {
            Ports =
            {
                new PortConfig { PublishedPort = (uint)port, TargetPort = 8080, PublishMode = PortConfig.Types.PublishMode.Ingress },
            },
        });
        manager.Assign(AssignmentsMessage.Types.Type.Complete, "", "1", FakeManager.Give(task));
        var agent = new NodeAgent(
            new AgentOptions
            {
                Directory = Path.Combine(run.StateDirectory, "worker"),
                Remotes = new Remotes([manager.Known], new Random(1)),
                OpenChannel = FakeManager.Open,
                TlsInfo = () => null,
            },
            run.Executor,
            NullLogger<NodeAgent>.Instance);
        using var stopping = new CancellationTokenSource();
        Task running = agent.RunAsync(stopping.Token);
        await manager.UntilReportedAsync(task.Id, TaskState.Running);
        Assert.Equal("hello\n", await RequestAsync(port));

        task.DesiredState = TaskState.Shutdown;
        manager.Assign(AssignmentsMessage.Types.Type.Incremental, "1", "2", FakeManager.Give(task));
        await manager.UntilReportedAsync(task.Id, TaskState.Shutdown);
        await Assert.ThrowsAsync<SocketException>(() => ConnectAsync(port));
        manager.Assign(AssignmentsMessage.Types.Type.Complete, "2", "3");
        await stopping.CancelAsync();
        await running.WaitAsync(FakeManager.Timeout);
    }

    private static async Task<Socket> ConnectAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return socket;
    }

    // Both the port and the program behind it open a moment after the task runs.
    private static async Task<string> RequestAsync(int port)
    {
        using var deadline = new CancellationTokenSource(FakeManager.Timeout);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            try
            {
                using Socket socket = await ConnectAsync(port);
                using var reader = new StreamReader(new NetworkStream(socket));
                if (await reader.ReadLineAsync(deadline.Token) is { Length: > 0 } line)
                {
                    return line + "\n";
                }
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                // Not yet.
            }

            Assert.True(await pace.WaitForNextTickAsync(deadline.Token));
        }
    }
}
