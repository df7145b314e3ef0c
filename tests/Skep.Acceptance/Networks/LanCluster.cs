using System.Net;
using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>A cluster on a <see cref="Lan"/>. Each node has its own machine and engine; the first ones are the managers.</summary>
internal sealed class LanCluster : IAsyncDisposable
{
    private readonly List<LanNode> _nodes = [];
    private readonly int _managers;

    private LanCluster(Lan lan, bool ipv6, int managers) =>
        (Lan, Skep, _managers) = (lan, new SkepCluster(ipv6 ? "[2001:db8::1]" : "192.0.2.1"), managers);

    public Lan Lan { get; }

    /// <summary>Runs swarmctl and queries the manager, through its Unix socket.</summary>
    public SkepCluster Skep { get; }

    public IReadOnlyList<LanNode> Nodes => _nodes;

    /// <summary>The machine of clients, which is no node.</summary>
    public LanMachine Outside => Lan.Outside;

    /// <summary>The node with the host name node-<paramref name="number"/>.</summary>
    public LanNode this[int number] => _nodes.Single(n => n.Name == $"node-{number}");

    /// <param name="flagsOf">More flags for a machine's swarmd.</param>
    /// <param name="program">The swarmd, if not this build's.</param>
    /// <param name="ipv6">Whether the manager listens on its IPv6 address.</param>
    /// <param name="managers">How many of the nodes are managers.</param>
    /// <param name="lastEngine">The engine of the last node, if not a current one.</param>
    public static async Task<LanCluster> StartAsync(
        int nodes,
        Func<LanMachine, string[]>? flagsOf = null,
        string? program = null,
        bool ipv6 = false,
        int managers = 1,
        EngineBuild? lastEngine = null)
    {
        Programs.Need();
        Assert.SkipWhen(Lan.WhyNot is not null, Lan.WhyNot ?? "");
        var cluster = new LanCluster(await Lan.CreateAsync(), ipv6, managers);
        try
        {
            cluster.Skep.Program = program ?? Programs.Swarmd;
            LanMachine[] machines = await Task.WhenAll(
                Enumerable.Range(1, nodes).Select(n => cluster.AddMachineAsync($"node-{n}", n == nodes ? lastEngine : null)));
            foreach (LanMachine machine in machines)
            {
                await cluster.JoinAsync(machine, flagsOf?.Invoke(machine) ?? []);
            }
            await (nodes > 0 ? cluster.Skep.ReachableAsync(managers) : Task.CompletedTask);
            return cluster;
        }
        catch (Exception e)
        {
            await cluster.DisposeAsync();
            SetupTimeoutException.ThrowIfTimeout(e);
            throw;
        }
    }

    public static IPAddress OfFamily(IEnumerable<string> prefixes, bool ipv6) =>
        IPAddress.Parse(prefixes.Single(p => p.Contains(':', StringComparison.Ordinal) == ipv6).Split('/')[0]);

    public static IPAddress[] Sorted(IEnumerable<IPAddress> addresses) =>
        [.. addresses.OrderBy(static a => $"{a}", StringComparer.Ordinal)];

    /// <summary>Adds a machine with an engine that has the images busybox and <see cref="EchoServer.Image"/>.</summary>
    public async Task<LanMachine> AddMachineAsync(string name, EngineBuild? engine = null)
    {
        LanMachine machine = await Lan.AddAsync(name);
        await EchoServer.ImportAsync(await machine.StartEngineAsync(engine));
        return machine;
    }

    /// <summary>Starts a node on a machine from <see cref="AddMachineAsync"/>, and waits until it is ready.</summary>
    public async Task<LanNode> JoinAsync(LanMachine machine, params string[] flags)
    {
        string[] role = _nodes.Count == 0
            ? ["--listen-control-api", Skep.Socket, "--listen-remote-api", Skep.Address]
            :
            [
                "--listen-control-api", Path.Combine(Skep.Directory, machine.Name + ".d", "swarm.sock"),
                "--join-addr", _nodes.Find(static n => n.Daemon is { Runs: true, Manages: true })?.Daemon.Address ?? Skep.Address,
                "--join-token",
                .. _nodes.Count < _managers
                    ? (string[])[await Skep.ManagerTokenAsync(), "--listen-remote-api", $"{machine.Address}:4242"]
                    : [await Skep.WorkerTokenAsync()],
            ];
        Daemon daemon = Skep.AddIn(
            machine.Wrapper,
            machine.Name,
            [.. role, "--engine-addr", "unix://" + machine.Engine.Socket, "--listen-metrics", $"127.0.0.1:{LanNode.MetricsPort}",
                .. flags]);
        daemon.Start();
        if (_nodes.Count == 0)
        {
            await Skep.AnswersAsync();
        }
        await UntilAsync(
            $"{machine.Name} is ready", async () => (await Skep.NodeAsync(machine.Name)).Status.State == NodeStatus.Types.State.Ready);
        var node = new LanNode(machine, daemon, (await Skep.NodeAsync(machine.Name)).Id);
        _nodes.Add(node);
        return node;
    }

    /// <summary>Kills the only manager, deletes its state, and starts it as a new node with the flags of a restore.</summary>
    public async Task RestoreManagerAsync(params string[] flags)
    {
        LanNode lost = _nodes[0];
        await lost.Daemon.KillAsync();
        Directory.Delete(lost.Daemon.StateDirectory, recursive: true);
        lost.Daemon.Start(flags);
        await Skep.AnswersAsync();
        await Skep.ReadyAsync(_nodes.Count);
        _nodes[0] = lost with { Id = (await Skep.NodeAsync(lost.Name)).Id };
    }

    /// <summary>Removes a node that a test has added.</summary>
    public async Task RemoveAsync(LanNode node)
    {
        await node.Daemon.DisposeAsync();
        await node.Machine.Engine.ClearAsync();
        await node.Machine.PowerOffAsync();
        await Skep.OkAsync("node", "remove", "--force", node.Id);
        _nodes.Remove(node);
    }

    public Task CreateNetworkAsync(string name, params string[] flags) => Skep.OkAsync(["network", "create", "--name", name, .. flags]);

    /// <summary>Creates a service of containers that serve <see cref="EchoServer.Port"/> over TCP and UDP.</summary>
    public Task CreateEchoAsync(string name, params string[] flags) => Skep.OkAsync(
        ["service", "create", "--name", name, "--image", EchoServer.Image, "--env", "TASK={{.Task.ID}}", "--restart-delay", "100ms",
            .. flags]);

    /// <summary>Creates an echo service, and waits for its tasks.</summary>
    public async Task<LanTask[]> StartEchoAsync(string name, int replicas, params string[] flags)
    {
        await CreateEchoAsync(name, ["--replicas", $"{replicas}", .. flags]);
        return await TasksAsync(name, replicas);
    }

    /// <summary>Waits until that many containers of a service run, and returns them in the order of their nodes.</summary>
    public async Task<LanTask[]> TasksAsync(string service, int count, Func<SwarmTask, bool>? and = null) =>
        await Task.WhenAll((await Skep.RunsAsync(service, count, and)).OrderBy(t => NodeOf(t).Name).Select(async task =>
        {
            JsonElement container = await NodeOf(task).Machine.Engine.GetAsync($"/containers/{task.Status.Container.ContainerId}/json");
            return new LanTask(task, NodeOf(task), container.GetProperty("State").GetProperty("Pid").GetInt32());
        }));

    public LanNode NodeOf(SwarmTask task) => _nodes.Single(n => n.Id == task.NodeId);

    public async Task<IPAddress> VirtualIPAsync(string service, string network, bool ipv6 = false)
    {
        string id = (await Skep.Control.ListNetworksAsync(new())).Networks.Single(n => n.Spec.Annotations.Name == network).Id;
        return OfFamily(
            (await Skep.ServiceAsync(service)).Endpoint.VirtualIps.Where(v => v.NetworkId == id).Select(static v => v.Addr), ipv6);
    }

    /// <summary>Removes services, and waits until their tasks are gone.</summary>
    public Task RemoveAsync(params string[] services) => Task.WhenAll(services.Select(Skep.RemoveAsync));

    /// <summary>Waits for a condition; a timeout shows the daemons' logs.</summary>
    public Task UntilAsync(string condition, Func<Task<bool>> isMet) => Wait.Until(condition, isMet, Skep.LogsAsync);

    /// <summary>Waits until the output of swarmctl matches a regular expression, whatever its exit code.</summary>
    public Task UntilPrintsAsync(string pattern, params string[] arguments)
    {
        Said? last = null;
        return Wait.Until(
            $"swarmctl {string.Join(' ', arguments)} prints \"{pattern}\"",
            async () => System.Text.RegularExpressions.Regex.IsMatch((last = await Skep.CtlAsync(arguments)).Output, pattern),
            async () => $"{last?.Output}{last?.Errors}{await Skep.LogsAsync()}");
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Skep.DisposeAsync();
        }
        finally
        {
            await Lan.DisposeAsync();
        }
    }
}
