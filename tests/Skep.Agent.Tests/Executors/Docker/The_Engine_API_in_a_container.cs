using System.Collections.Concurrent;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Linux;
using Skep.TestEngine;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>Which socket a real container has, also after the node's sockets were bound again.</summary>
[Needs(Need.Docker)]
public sealed class The_Engine_API_in_a_container(EngineFixture fixture) : IDisposable
{
    private const string Usual = "/var/run/docker.sock";

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-sockets-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(EngineApiAccess.Full, "/api.sock")]
    [InlineData(EngineApiAccess.ReadOnly, Usual)]
    public async Task Survives_restarts_of_the_node_without_a_restart_of_the_container(EngineApiAccess access, string target)
    {
        DockerEngine engine = await fixture.GetAsync();
        SwarmTask task = Sleeper(access == EngineApiAccess.Full ? Binding(engine.Socket, target) : Binds_of_the_engines_socket.ReadOnly);
        using var first = new Sockets(_directory);
        await using var run = new DockerRun(engine, engineApi: first);
        int pid = await StartAsync(run, task);
        await first.AssertReachedAsync(access, $"/proc/{pid}/root{target}");
        first.Dispose();

        for (int restart = 0; restart < 2; restart++)
        {
            using var later = new Sockets(_directory);
            await using DockerExecutor executor = Executor(run, later);
            await using IController controller = executor.CreateController(task, run.Files);
            using var stop = new CancellationTokenSource();
            Task waiting = controller.WaitAsync(stop.Token);

            await later.AssertReachedAsync(access, $"/proc/{pid}/root{target}");

            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        }

        string mount = Assert.Single(File.ReadLines($"/proc/{pid}/mountinfo"), line => line.Split(' ')[4] == target);
        Assert.StartsWith("ro,", mount.Split(' ')[5], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_registry_login_cannot_add_a_request_of_its_own()
    {
        await using var run = new DockerRun(await fixture.GetAsync());
        const string Login = "e30=\r\n\r\nPOST /volumes/create HTTP/1.1\r\nHost: engine";

        TaskRejectedException e = await Assert.ThrowsAsync<TaskRejectedException>(
            () => run.Executor.FindDigestAsync("127.0.0.1:1/app:1", Login, TestContext.Current.CancellationToken));

        Assert.Contains("expected base64", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_only_task_is_refused_if_the_node_cannot_serve_it()
    {
        DockerEngine engine = await fixture.GetAsync();
        using var sockets = new Sockets(_directory) { Error = "the disk is full" };
        await using var run = new DockerRun(engine, engineApi: sockets);
        IController controller = run.Controller(Sleeper(Binding(engine.Socket, Usual) + Binds_of_the_engines_socket.ReadOnly));

        TaskRejectedException refusal = await Assert.ThrowsAsync<TaskRejectedException>(() => controller.PrepareAsync(Within()));

        Assert.Equal("read-only Engine API: the disk is full", refusal.Message);
    }

    [Fact]
    public async Task A_task_whose_socket_cannot_be_restored_fails_so_that_it_is_replaced()
    {
        SwarmTask task = Sleeper(Binds_of_the_engines_socket.ReadOnly);
        using Sockets first = new(_directory), later = new(_directory) { Error = "the disk is full" };
        await using var run = new DockerRun(await fixture.GetAsync(), engineApi: first);
        await StartAsync(run, task);
        await using DockerExecutor executor = Executor(run, later);
        await using IController controller = executor.CreateController(task, run.Files);

        TaskRejectedException failure = await Assert.ThrowsAsync<TaskRejectedException>(() => controller.WaitAsync(Within()));

        Assert.Equal("the container lost the Engine API when swarmd restarted: the disk is full", failure.Message);
        Assert.Equal(0, (await controller.GetContainerStatusAsync(Within()))!.Pid);
    }

    private static Action<SwarmTask> Binding(string source, string target) =>
        task => task.Spec.Container.Mounts.Add(new Mount { Source = source, Target = target });

    private static SwarmTask Sleeper(Action<SwarmTask> change) => NewTask(
        change + (static task => (task.Spec.Container.ReadOnly, task.Spec.Container.User) = (true, "nobody")), "sleep", "1000");

    private static DockerExecutor Executor(DockerRun run, Sockets sockets) => new(
        new() { Socket = run.Engine.Socket, StateDirectory = run.StateDirectory, EngineApi = sockets },
        Microsoft.Extensions.Logging.Abstractions.NullLogger<DockerExecutor>.Instance);

    private static async Task<int> StartAsync(DockerRun run, SwarmTask task)
    {
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        return (await controller.GetContainerStatusAsync(Within()))!.Pid;
    }

    private sealed class Sockets(string directory) : IEngineApiSockets, IDisposable
    {
        private readonly ConcurrentDictionary<EngineApiAccess, Socket> _listeners = [];

        public string? Error { get; init; }

        public IEnumerable<string> PrivilegedPaths => [PathOf(EngineApiAccess.Full)];

        public string PathOf(EngineApiAccess access) => Path.Combine(directory, $"{access}");

        public Task ListenAsync(EngineApiAccess access, CancellationToken ct)
        {
            if (Error is not null)
            {
                throw new IOException(Error);
            }

            if (!_listeners.ContainsKey(access))
            {
                Socket listener = _listeners[access] = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                listener.Bind(new UnixDomainSocketEndPoint(PathOf(access)));
                listener.Listen();
            }

            return Task.CompletedTask;
        }

        public async Task AssertReachedAsync(EngineApiAccess access, string path)
        {
            CancellationToken ct = Within();
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
            while (!await IsReachedAsync(access, path, ct))
            {
                await timer.WaitForNextTickAsync(ct);
            }
        }

        public void Dispose() => _listeners.Values.ToList().ForEach(static listener => listener.Dispose());

        // A connection may still reach the previous listener: a child process that another test starts holds it until its exec.
        private async Task<bool> IsReachedAsync(EngineApiAccess access, string path, CancellationToken ct)
        {
            try
            {
                using Socket client = await UnixSocket.ConnectAsync(path, ct);
                if (!_listeners.TryGetValue(access, out Socket? listener) || !listener.Poll(0, SelectMode.SelectRead))
                {
                    return false;
                }

                using Socket server = await listener.AcceptAsync(ct);
                return true;
            }
            catch (SocketException)
            {
                return false;
            }
        }
    }
}
