using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;

namespace Skep.Bench.Shared;

/// <summary>A group of managers on this machine, in a temporary directory.</summary>
public sealed class ManagerGroup : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    private readonly List<Member> _members = [];
    private readonly string _programs;
    private readonly string _directory;
    private readonly Func<int, string> _hostOf;
    private readonly Func<int, string[]> _wrapperOf;
    private readonly CancellationToken _ct;

    private ManagerGroup(string? programs, Func<int, string>? hostOf, Func<int, string[]>? wrapperOf, CancellationToken ct)
    {
        _hostOf = hostOf ?? (static _ => "127.0.0.1");
        _wrapperOf = wrapperOf ?? (static _ => []);
        _programs = programs ?? Environment.GetEnvironmentVariable("SKEP_BIN") ?? FindPrograms();
        _directory = Directory.CreateTempSubdirectory("skep-bench-").FullName;
        _ct = ct;
    }

    public int Count => _members.Count;

    public string Swarmctl => Path.Combine(_programs, "swarmctl");

    public IEnumerable<int> Pids => _members.Where(static m => m.Process is { HasExited: false }).Select(static m => m.Process!.Id);

    /// <param name="count">How many managers.</param>
    /// <param name="flagsOf">Extra flags for each manager.</param>
    /// <param name="programs">The directory with the binaries.</param>
    /// <param name="hostOf">The listen address of each manager; the loopback by default.</param>
    /// <param name="wrapperOf">A command prefix for each manager, such as <c>nsenter</c>.</param>
    /// <param name="ct">Ends every wait.</param>
    /// <exception cref="InvalidOperationException">A manager exited unexpectedly; the message has its last log lines.</exception>
    public static async Task<ManagerGroup> StartAsync(
        int count,
        Func<int, string[]>? flagsOf = null,
        string? programs = null,
        Func<int, string>? hostOf = null,
        Func<int, string[]>? wrapperOf = null,
        CancellationToken ct = default)
    {
        var group = new ManagerGroup(programs, hostOf, wrapperOf, ct);
        flagsOf ??= static _ => [];
        try
        {
            group.Add(flagsOf(0));
            Docker.Swarmkit.V1.Cluster? cluster = null;
            await Machine.UntilAsync("the first manager", Timeout, Step, async () =>
            {
                group.EnsureAlive();
                cluster = (await TryAsync(async () => await group.ControlOf(0).ListClustersAsync(new())))?.Clusters.FirstOrDefault();
                return cluster?.RootCa?.JoinTokens?.Manager is { Length: > 0 };
            }, ct);
            while (group.Count < count)
            {
                group.Add(
                    ["--join-addr", group._members[0].Address, "--join-token", cluster!.RootCa.JoinTokens.Manager, .. flagsOf(
                        group.Count)]);
            }
            await group.WholeAsync();
            return group;
        }
        catch
        {
            await group.DisposeAsync();
            throw;
        }
    }

    public Control.ControlClient ControlOf(int member) => new(_members[member].Channel);

    public string AddressOf(int member) => _members[member].Address;

    public string SocketOf(int member) => _members[member].Socket;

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
            string? name = (await NodesAsync(asked))?.FirstOrDefault(static n => n.ManagerStatus?.Leader == true)?.Description?.Hostname;
            leader = _members.FindIndex(m => m.Name == name);
            return leader >= 0 && Runs(leader);
        }, _ct);
        return leader;
    }

    /// <summary>Waits until every member responds and the leader can reach all of them.</summary>
    public Task WholeAsync() => Machine.UntilAsync("all managers to vote and be reachable", Timeout, Step, async () =>
    {
        EnsureAlive();
        IList<Node>?[] seen = await Task.WhenAll(Enumerable.Range(0, Count).Select(NodesAsync));
        return seen.All(
            nodes => nodes?.Count(static n => n.ManagerStatus?.Reachability == RaftMemberStatus.Types.Reachability.Reachable) == Count);
    }, _ct);

    /// <exception cref="InvalidOperationException">A manager exited; the message has its last log lines.</exception>
    public void EnsureAlive()
    {
        foreach (Member member in _members.Where(static m => m.Process is { HasExited: true }))
        {
            throw new InvalidOperationException(
                $"{member.Name} exited with "
                + $"{member.Process!.ExitCode}:\n"
                + $"{string.Join('\n', File.ReadLines(Path.Combine(_directory, member.Name + ".log")).TakeLast(5))}");
        }
    }

    public ValueTask DisposeAsync()
    {
        foreach (int member in Enumerable.Range(0, Count).Where(Runs))
        {
            Kill(member);
        }

        // The supervisors of the nodes outlive them, by design.
        foreach (Process process in Process.GetProcessesByName("swarmd-supervisor"))
        {
            using (process)
            {
                if (File.ReadAllText($"/proc/{process.Id}/cmdline").Contains(_directory + "/", StringComparison.Ordinal))
                {
                    process.Kill();
                }
            }
        }
        _members.ForEach(static m => m.Channel.Dispose());
        Directory.Delete(_directory, recursive: true);
        return ValueTask.CompletedTask;
    }

    private async Task<IList<Node>?> NodesAsync(int asked) =>
        (await TryAsync(async () => await ControlOf(asked).ListNodesAsync(new(), deadline: DateTime.UtcNow.AddSeconds(5))))?.Nodes;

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

    private void Add(string[] flags)
    {
        string name = $"node-{_members.Count + 1}";
        string socket = Path.Combine(_directory, name + ".d", "swarm.sock");
        var member = new Member(
            name, _wrapperOf(_members.Count), $"{_hostOf(_members.Count)}:{FreePort()}", socket, flags, ChannelTo(socket));
        member.Process = Launch(member);
        _members.Add(member);
    }

    private Process Launch(Member member)
    {
        // A node with a data path changes links and firewall rules, which is allowed only in a benchmark's own namespaces.
        string[] dataPath = member.Wrapper.Length == 0 && !member.Address.StartsWith("127.", StringComparison.Ordinal)
            ? ["--data-path-addr", "none"]
            : [];
        string[] command = [.. member.Wrapper, "/bin/sh", "-c", "exec \"$@\" >>\"$LOG\" 2>&1", "sh", Path.Combine(_programs, "swarmd"),
            "-d", Path.Combine(_directory, member.Name), "--hostname", member.Name, "--engine-addr", $"unix://{_directory}/no-engine",
            "--listen-control-api", member.Socket, "--listen-remote-api", member.Address, .. dataPath, .. member.Flags];
        var start = new ProcessStartInfo(command[0], command[1..]);
        start.Environment["LOG"] = Path.Combine(_directory, member.Name + ".log");
        return Process.Start(start)!;
    }

    /// <summary>A channel to a control socket; Docker Swarm's needs TLS.</summary>
    public static GrpcChannel ChannelTo(string socket, bool tls = false) => GrpcChannel.ForAddress("http://localhost", new()
    {
        DisposeHttpClient = true,
        MaxReceiveMessageSize = null,
        HttpHandler = new SocketsHttpHandler
        {
            ConnectCallback = async (_, ct) =>
            {
                var unix = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await unix.ConnectAsync(new UnixDomainSocketEndPoint(socket), ct);
                var stream = new NetworkStream(unix, ownsSocket: true);
                return tls ? await SecureAsync(stream) : stream;
            },
        },
    });

    private static async Task<Stream> SecureAsync(Stream plain)
    {
#pragma warning disable CA5359 // the socket is in the benchmark's own directory
        var secure = new SslStream(plain, leaveInnerStreamOpen: false, static (_, _, _, _) => true);
#pragma warning restore CA5359
        await secure.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "localhost", ApplicationProtocols = [SslApplicationProtocol.Http2] });
        return secure;
    }

    public static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static string FindPrograms()
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "bin", "swarmd")))
            {
                return Path.Combine(at.FullName, "bin");
            }
        }
        throw new InvalidOperationException("there is no bin/swarmd above this program: run ./run --build, or set SKEP_BIN");
    }

    private sealed record Member(string Name, string[] Wrapper, string Address, string Socket, string[] Flags, GrpcChannel Channel)
    {
        public Process? Process { get; set; }
    }
}
