using System.Diagnostics;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Network;

/// <summary>A node of Skep on each machine. The daemons end with their machines.</summary>
internal sealed class SkepCluster : Orchestrator, IDisposable
{
    private const string Started = "Started the traffic process, pid";

    private readonly string _directory;
    private readonly GrpcChannel _channel;
    private readonly Control.ControlClient _control;

    public SkepCluster(IReadOnlyList<LanMachine> machines, string directory)
        : base("Skep", machines)
    {
        _directory = directory;
        _channel = ControlChannel.Open(SocketOf(machines[0]));
        _control = new(_channel);
    }

    public override bool HasVirtualIPs => true;

    public async Task StartAsync()
    {
        StartNode(Machines[0]);
        await UntilNodesAsync(1);
        string token = (await _control.ListClustersAsync(new())).Clusters[0].RootCa.JoinTokens.Worker;
        foreach (LanMachine worker in Machines.Skip(1))
        {
            StartNode(worker, "--join-addr", $"{Machines[0].Address}:4242", "--join-token", token);
        }
        await UntilNodesAsync(Machines.Count);
        await RunAsync("network", "create", "--name", NetworkName);
    }

    public override Task SetDrainedAsync(LanMachine machine, bool isDrained) =>
        RunAsync("node", isDrained ? "drain" : "activate", NodeIds[machine]);

    public override async Task<DateTime?> RunningSinceAsync(string service) => (await _control.ListTasksAsync(new())).Tasks
        .FirstOrDefault(t => t.ServiceAnnotations.Name == NameOf(service) && t.Status.State == TaskState.Running)
        ?.Status.Timestamp.ToDateTime();

    public Task EncryptAsync() => RunAsync("cluster", "update", "default", "--encrypt-traffic");

    /// <summary>The anonymous memory of a machine's traffic process, which it shares with no other process.</summary>
    public double TrafficProcessMb(LanMachine machine)
    {
        string started = File.ReadLines($"{StateOf(machine)}.log").Last(static line => line.Contains(Started, StringComparison.Ordinal));
        return Results.NumberAfter("RssAnon:", File.ReadAllText($"/proc/{Results.NumberAfter(Started, started)}/status")) / 1024;
    }

    public void Dispose() => _channel.Dispose();

    protected override Task<string> RunAsync(params string[] arguments) => Machine.RunAsync(
        Binaries.Swarmctl,
        arguments,
        new Dictionary<string, string> { ["SWARM_SOCKET"] = SocketOf(Machines[0]), ["SWARM_NO_RESOLVE_IMAGE"] = "1" });

    protected override Task ServiceAsync(string verb, string[] arguments) => RunAsync(["service", verb, .. arguments]);

    private string StateOf(LanMachine machine) => Path.Combine(_directory, $"skep-{machine.Name}");

    private string SocketOf(LanMachine machine) => Path.Combine(StateOf(machine), "swarm.sock");

    // Docker's swarm mode has the default tunnel port.
    private void StartNode(LanMachine machine, params string[] flags) => Process.Start(
        machine.Wrapper[0],
        [
            .. machine.Wrapper[1..], "/bin/sh", "-c", "exec \"$@\" >\"$0\" 2>&1", $"{StateOf(machine)}.log",
            Binaries.Swarmd, "-d", StateOf(machine), "--hostname", machine.Name,
            "--listen-control-api", SocketOf(machine), "--listen-remote-api", $"{machine.Address}:4242",
            "--engine-addr", $"unix://{machine.Engine.Socket}", "--data-path-port", "4790", .. flags,
        ]).Dispose();

    private async Task UntilNodesAsync(int count)
    {
        try
        {
            await Machine.UntilAsync($"{count} nodes", TimeSpan.FromMinutes(1), Step, async () =>
            {
                try
                {
                    foreach (Node node in (await _control.ListNodesAsync(new())).Nodes)
                    {
                        if (node is { Status.State: NodeStatus.Types.State.Ready, Description.Hostname: var hostname })
                        {
                            NodeIds[Machines.Single(m => m.Name == hostname)] = node.Id;
                        }
                    }
                    return NodeIds.Count == count;
                }
                catch (RpcException)
                {
                    // The manager is starting.
                    return false;
                }
            });
        }
        catch (TimeoutException e)
        {
            IEnumerable<string> logs = Machines.Take(count).SelectMany(m => File.ReadLines($"{StateOf(m)}.log").TakeLast(5));
            throw new TimeoutException(string.Join('\n', logs.Prepend(e.Message)), e);
        }
    }
}
