using System.Diagnostics;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;

namespace Skep.Bench.Shared;

/// <summary>Nodes on this machine, in a temporary directory. The first one is a manager.</summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ServiceTimeout = TimeSpan.FromMinutes(5);

    private readonly List<Member> _members = [];
    private readonly string? _programs;
    private readonly string _swarmd;
    private readonly string _directory;
    private readonly string _engine;
    private readonly GrpcChannel _channel;
    private readonly CancellationToken _ct;

    private LocalCluster(string? programs, string? engine, CancellationToken ct)
    {
        _programs = programs;
        _swarmd = Binaries.Find("swarmd", programs);
        _directory = Directory.CreateTempSubdirectory("skep-bench-").FullName;
        _engine = engine ?? $"unix://{_directory}/no-engine";
        _channel = ControlChannel.Open(ControlSocket, manyConnections: true);
        _ct = ct;
        Control = new(_channel);
    }

    public int Count => _members.Count;

    public string Swarmctl => Binaries.Find("swarmctl", _programs);

    public IEnumerable<int> Pids => Enumerable.Range(0, Count).Where(Runs).Select(PidOf);

    /// <summary>The first manager's socket.</summary>
    public string ControlSocket => SocketOf(0);

    /// <summary>A client of the first manager, with as many connections as its concurrent calls need.</summary>
    public Control.ControlClient Control { get; }

    /// <summary>Starts a cluster of managers.</summary>
    /// <param name="count">How many managers.</param>
    /// <param name="flagsOf">Extra flags for each manager.</param>
    /// <param name="programs">The directory with the binaries.</param>
    /// <param name="hostOf">The listen address of each manager; the loopback by default.</param>
    /// <param name="wrapperOf">A command prefix for each manager, such as <c>nsenter</c>.</param>
    /// <param name="ct">Ends every wait.</param>
    /// <exception cref="InvalidOperationException">A node exited; the message has its last log lines.</exception>
    public static Task<LocalCluster> StartAsync(
        int count,
        Func<int, string[]>? flagsOf = null,
        string? programs = null,
        Func<int, string>? hostOf = null,
        Func<int, string[]>? wrapperOf = null,
        CancellationToken ct = default)
    {
        var cluster = new LocalCluster(programs, engine: null, ct);
        void Add(string[] join)
        {
            int next = cluster.Count;
            cluster.Add([.. join, .. flagsOf?.Invoke(next) ?? []], hostOf?.Invoke(next), wrapperOf?.Invoke(next));
        }

        return cluster.FormAsync(count, Add, static tokens => tokens.Manager, cluster.WholeAsync);
    }

    /// <summary>Starts a manager and two workers.</summary>
    /// <param name="engine">Address of the engine of all three nodes; null for none.</param>
    public static Task<LocalCluster> StartWithWorkersAsync(string? engine = null)
    {
        var cluster = new LocalCluster(programs: null, engine, CancellationToken.None);
        return cluster.FormAsync(3, join => cluster.Add(join), static tokens => tokens.Worker, cluster.UntilReadyAsync);
    }

    /// <summary>A client with one connection.</summary>
    public Control.ControlClient ControlOf(int member) => new(_members[member].Channel);

    public string AddressOf(int member) => _members[member].Address;

    public string SocketOf(int member) => Path.Combine(_directory, NameOf(member) + ".d", "swarm.sock");

    public int PidOf(int member) => _members[member].Process!.Id;

    public bool Runs(int member) => _members[member].Process is { HasExited: false };

    public void Kill(int member)
    {
        _members[member].Process!.Kill();
        _members[member].Process!.WaitForExit();
    }

    public void Start(int member) => _members[member].Process = Launch(_members[member]);

    /// <summary>Which member leads.</summary>
    public async Task<int> LeaderAsync()
    {
        int leader = -1;
        await Machine.UntilAsync("a leader", Timeout, Step, async () =>
        {
            int asked = Enumerable.Range(0, Count).First(Runs);
            Node? node = (await NodesAsync(asked))?.FirstOrDefault(static n => n.ManagerStatus?.Leader == true);
            leader = _members.FindIndex(m => m.Name == node?.Description?.Hostname);
            return leader >= 0 && Runs(leader);
        }, _ct);
        return leader;
    }

    /// <summary>Waits until every member responds as a manager, and the leader can reach all of them.</summary>
    public Task WholeAsync() => Machine.UntilAsync("all managers to vote and be reachable", Timeout, Step, async () =>
    {
        EnsureAlive();
        IList<Node>?[] seen = await Task.WhenAll(Enumerable.Range(0, Count).Select(NodesAsync));
        return seen.All(nodes => nodes?.Count(IsReachable) == Count);
    }, _ct);

    /// <exception cref="InvalidOperationException">A node exited; the message has its last log lines.</exception>
    public void EnsureAlive()
    {
        if (_members.Find(static m => m.Process is { HasExited: true }) is { } member)
        {
            string log = string.Join('\n', File.ReadLines(LogOf(member)).TakeLast(5));
            throw new InvalidOperationException($"{member.Name} exited with {member.Process!.ExitCode}:\n{log}");
        }
    }

    /// <summary>Runs <c>swarmctl</c> against the first manager.</summary>
    public Task<string> SwarmctlAsync(params string[] arguments) => Machine.RunAsync(
        Swarmctl,
        arguments,
        new Dictionary<string, string> { ["SWARM_SOCKET"] = ControlSocket, ["SWARM_NO_RESOLVE_IMAGE"] = "1" });

    /// <summary>CPU time of the first daemon, of the others, and of their supervisors.</summary>
    public (double Manager, double Workers, double Supervisors) CpuSeconds()
    {
        double supervisors = 0;
        ForEachSupervisor(process => supervisors += Machine.CpuSeconds(process.Id));
        return (Machine.CpuSeconds(PidOf(0)), Pids.Skip(1).Sum(Machine.CpuSeconds), supervisors);
    }

    public async Task UntilRunningAsync(string serviceId, ulong count)
    {
        var request = new ListServiceStatusesRequest { Services = { serviceId } };
        await Machine.UntilAsync($"{count} running tasks", ServiceTimeout, Step, async () =>
            (await Control.ListServiceStatusesAsync(request)).Statuses.Single().RunningTasks >= count);
    }

    public async Task RemoveServiceAsync(string name)
    {
        await SwarmctlAsync("service", "remove", name);
        await Machine.UntilAsync("the tasks to be gone", ServiceTimeout, TimeSpan.FromMilliseconds(500), async () =>
            (await Control.ListTasksAsync(new())).Tasks.Count == 0);
    }

    public ValueTask DisposeAsync()
    {
        foreach (int member in Enumerable.Range(0, Count).Where(Runs))
        {
            Kill(member);
        }

        // The supervisors of the nodes outlive them, by design.
        ForEachSupervisor(static process => process.Kill(entireProcessTree: true));
        _members.ForEach(static m => m.Channel.Dispose());
        _channel.Dispose();
        Directory.Delete(_directory, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <param name="count">How many nodes.</param>
    /// <param name="add">Starts the next node, given the flags with which it joins.</param>
    /// <param name="tokenOf">Selects the role of the nodes that join.</param>
    /// <param name="untilFormed">Waits for all nodes.</param>
    private async Task<LocalCluster> FormAsync(
        int count, Action<string[]> add, Func<JoinTokens, string> tokenOf, Func<Task> untilFormed)
    {
        try
        {
            add([]);
            string token = "";
            await Machine.UntilAsync("the first manager", Timeout, Step, async () =>
            {
                EnsureAlive();
                ListClustersResponse? response = await TryAsync(async () => await ControlOf(0).ListClustersAsync(new()));
                token = response?.Clusters.FirstOrDefault()?.RootCa?.JoinTokens is { } tokens ? tokenOf(tokens) : "";
                return token != "";
            }, _ct);
            while (Count < count)
            {
                add(["--join-addr", AddressOf(0), "--join-token", token]);
            }
            await untilFormed();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private Task UntilReadyAsync() => Machine.UntilAsync("all nodes to be ready", Timeout, Step, async () =>
    {
        EnsureAlive();
        return (await NodesAsync(0))?.Count(IsReady) == Count;
    }, _ct);

    private static bool IsReady(Node node) =>
        node is { Status.State: NodeStatus.Types.State.Ready, Description: not null };

    private static bool IsReachable(Node node) =>
        node.ManagerStatus?.Reachability == RaftMemberStatus.Types.Reachability.Reachable;

    private async Task<IList<Node>?> NodesAsync(int asked)
    {
        DateTime deadline = DateTime.UtcNow.AddSeconds(5);
        return (await TryAsync(async () => await ControlOf(asked).ListNodesAsync(new(), deadline: deadline)))?.Nodes;
    }

    private static async Task<T?> TryAsync<T>(Func<Task<T>> ask)
        where T : class
    {
        try
        {
            return await ask();
        }
        catch (RpcException)
        {
            return null;
        }
    }

    private void ForEachSupervisor(Action<Process> action)
    {
        foreach (Process process in Process.GetProcessesByName("swarmd-supervisor"))
        {
            using (process)
            {
                if (File.ReadAllText($"/proc/{process.Id}/cmdline").Contains(_directory + "/", StringComparison.Ordinal))
                {
                    action(process);
                }
            }
        }
    }

    private void Add(string[] flags, string? host = null, string[]? wrapper = null)
    {
        string address = $"{host ?? "127.0.0.1"}:{Loopback.FreePort()}";
        string socket = SocketOf(Count);
        var member = new Member(NameOf(Count), wrapper ?? [], address, socket, flags, ControlChannel.Open(socket));
        member.Process = Launch(member);
        _members.Add(member);
    }

    private Process Launch(Member member)
    {
        // A node with a data path changes links and firewall rules, which is allowed only in a benchmark's own namespaces.
        string[] dataPath = member.Wrapper.Length == 0 && !member.Address.StartsWith("127.", StringComparison.Ordinal)
            ? ["--data-path-addr", "none"]
            : [];
        string[] command =
        [
            .. member.Wrapper, "/bin/sh", "-c", "exec \"$@\" >>\"$LOG\" 2>&1", "sh", _swarmd,
            "-d", Path.Combine(_directory, member.Name), "--hostname", member.Name, "--engine-addr", _engine,
            "--listen-control-api", member.Socket, "--listen-remote-api", member.Address, .. dataPath, .. member.Flags,
        ];
        var start = new ProcessStartInfo(command[0], command[1..]);
        start.Environment["LOG"] = LogOf(member);
        return Process.Start(start)!;
    }

    private static string NameOf(int member) => $"node-{member + 1}";

    private string LogOf(Member member) => Path.Combine(_directory, member.Name + ".log");

    private sealed record Member(
        string Name, string[] Wrapper, string Address, string Socket, string[] Flags, GrpcChannel Channel)
    {
        public Process? Process { get; set; }
    }
}
