using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;

namespace Skep.Bench.Shared;

/// <summary>A manager and two workers on this machine, in a temporary directory.</summary>
public sealed class LocalCluster : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-bench-").FullName;
    private readonly List<Process> _nodes = [];
    private readonly GrpcChannel _channel;
    private readonly string? _engine;

    private LocalCluster(string? engine)
    {
        _engine = engine;
        _channel = GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler
            {
                // One connection carries up to 100 concurrent calls.
                EnableMultipleHttp2Connections = true,
                ConnectCallback = async (_, ct) =>
                {
                    var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(ControlSocket), ct);
                    return new NetworkStream(socket, ownsSocket: true);
                },
            },
        });
        Control = new(_channel);
    }

    public static string Programs { get; } = Environment.GetEnvironmentVariable("SKEP_BIN") ?? FindPrograms();

    public static string Swarmctl => Path.Combine(Programs, "swarmctl");

    public string ControlSocket => Path.Combine(_directory, "manager", "swarm.sock");

    public Control.ControlClient Control { get; }

    public int ManagerPid => _nodes[0].Id;

    /// <param name="engine">Address of the engine of all three nodes; null for none.</param>
    public static async Task<LocalCluster> StartAsync(string? engine = null)
    {
        var cluster = new LocalCluster(engine);
        try
        {
            await cluster.StartNodesAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs <c>swarmctl</c> against the cluster.</summary>
    public Task<string> SwarmctlAsync(params string[] arguments) =>
        Machine.RunAsync(
            Swarmctl, arguments, new Dictionary<string, string> { ["SWARM_SOCKET"] = ControlSocket, ["SWARM_NO_RESOLVE_IMAGE"] = "1" });

    /// <summary>CPU time of the three daemons, then of their supervisors.</summary>
    public (double Manager, double Workers, double Supervisors) CpuSeconds()
    {
        double supervisors = 0;
        foreach (Process process in Process.GetProcessesByName("swarmd-supervisor"))
        {
            using (process)
            {
                if (File.ReadAllText($"/proc/{process.Id}/cmdline").Contains(_directory, StringComparison.Ordinal))
                {
                    supervisors += Machine.CpuSeconds(process.Id);
                }
            }
        }
        return (Machine.CpuSeconds(ManagerPid), _nodes.Skip(1).Sum(static n => Machine.CpuSeconds(n.Id)), supervisors);
    }

    public async Task UntilRunningAsync(string serviceId, ulong count)
    {
        var request = new ListServiceStatusesRequest { Services = { serviceId } };
        await Machine.UntilAsync($"{count} running tasks", TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(50), async () =>
            (await Control.ListServiceStatusesAsync(request)).Statuses.Single().RunningTasks >= count);
    }

    public async Task RemoveServiceAsync(string name)
    {
        await SwarmctlAsync("service", "remove", name);
        await Machine.UntilAsync("the tasks to be gone", TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(500), async () =>
            (await Control.ListTasksAsync(new())).Tasks.Count == 0);
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        foreach (Process node in _nodes)
        {
            if (!node.HasExited)
            {
                using var kill = Process.Start("kill", [node.Id.ToString()]);
            }
        }
        foreach (Process node in _nodes)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            try
            {
                await node.WaitForExitAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                node.Kill();
            }
            node.Dispose();
        }
        Directory.Delete(_directory, recursive: true);
    }

    private async Task StartNodesAsync()
    {
        int port = FreePort();
        StartNode("node-1", "--listen-control-api", ControlSocket, "--listen-remote-api", $"127.0.0.1:{port}");
        Cluster? found = null;
        await Machine.UntilAsync("the manager", Timeout, Step, async () =>
        {
            EnsureAlive();
            try
            {
                found = (await Control.ListClustersAsync(new())).Clusters.FirstOrDefault();
            }
            catch (RpcException)
            {
                return false;
            }
            return found?.RootCa?.JoinTokens?.Worker is { Length: > 0 };
        });
        foreach (string name in (string[])["node-2", "node-3"])
        {
            StartNode(
                name,
                "--join-addr",
                $"127.0.0.1:{port}",
                "--join-token",
                found!.RootCa.JoinTokens.Worker,
                "--listen-remote-api",
                $"127.0.0.1:{FreePort()}",
                "--listen-control-api",
                Path.Combine(_directory, $"{name}.sock"));
        }
        await Machine.UntilAsync("three nodes READY", Timeout, Step, async () =>
        {
            EnsureAlive();
            return (await Control.ListNodesAsync(
                new())).Nodes.Count(static n => n.Status?.State == NodeStatus.Types.State.Ready && n.Description is not null) == 3;
        });
    }

    private void StartNode(string name, params string[] arguments)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >\"$LOG\" 2>&1", "sh", Path.Combine(Programs, "swarmd"),
            "-d", Path.Combine(_directory, name), "--hostname", name, "--engine-addr", _engine
                ?? $"unix://{_directory}/no-engine", .. arguments]);
        start.Environment["LOG"] = Path.Combine(_directory, name + ".log");
        _nodes.Add(Process.Start(start)!);
    }

    private void EnsureAlive()
    {
        for (int i = 0; i < _nodes.Count; i++)
        {
            if (_nodes[i].HasExited)
            {
                throw new InvalidOperationException(
                    $"node-{i + 1} ended:\n{string.Join('\n', File.ReadLines(Path.Combine(_directory, $"node-{i + 1}.log")).TakeLast(5))}");
            }
        }
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static string FindPrograms()
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "bin", "swarmctl")) && File.Exists(Path.Combine(at.FullName, "bin", "swarmd")))
            {
                return Path.Combine(at.FullName, "bin");
            }
        }
        throw new InvalidOperationException(
            "there is no bin/ with swarmd and swarmctl above this program: run ./run --build, or set SKEP_BIN");
    }
}
