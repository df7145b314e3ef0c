using System.Text.Json;
using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Network;

/// <summary>The engines' own swarm mode, with another address pool than Skep's.</summary>
internal sealed class DockerSwarm(IReadOnlyList<LanMachine> machines) : Orchestrator("Docker", machines)
{
    /// <summary>Docker's virtual IPs need IPVS. The engine loads its module when the swarm starts.</summary>
    public override bool HasVirtualIPs => File.Exists("/proc/net/ip_vs");

    public async Task StartAsync()
    {
        await RunAsync("swarm", "init", "--advertise-addr", $"{Machines[0].Address}", "--default-addr-pool", "10.200.0.0/16");
        string token = (await RunAsync("swarm", "join-token", "--quiet", "worker")).Trim();
        await Task.WhenAll(Machines.Skip(1).Select(m => RunAsync(m, "swarm", "join", "--token", token, $"{Machines[0].Address}:2377")));
        foreach (LanMachine machine in Machines)
        {
            NodeIds[machine] = (await machine.Engine.GetAsync("/info")).GetProperty("Swarm").GetProperty("NodeID").GetString()!;
        }
        await RunAsync("network", "create", "--driver", "overlay", NetworkName);
    }

    public override Task SetDrainedAsync(LanMachine machine, bool isDrained) =>
        RunAsync("node", "update", "--availability", isDrained ? "drain" : "active", NodeIds[machine]);

    public override async Task<DateTime?> RunningSinceAsync(string service)
    {
        string filters = Uri.EscapeDataString($$"""{"service":["{{NameOf(service)}}"]}""");
        JsonElement tasks = await Machines[0].Engine.GetAsync($"/tasks?filters={filters}");
        return tasks.EnumerateArray().Select(static task => task.GetProperty("Status"))
            .Where(static status => status.GetProperty("State").GetString() == "running")
            .Select(static status => (DateTime?)status.GetProperty("Timestamp").GetDateTimeOffset().UtcDateTime).FirstOrDefault();
    }

    protected override Task<string> RunAsync(params string[] arguments) => RunAsync(Machines[0], arguments);

    protected override Task ServiceAsync(string verb, string[] arguments) =>
        RunAsync(["service", verb, "--detach", "--no-resolve-image", .. arguments]);

    private static Task<string> RunAsync(LanMachine machine, params string[] arguments) =>
        Machine.RunAsync("docker", ["--host", "unix://" + machine.Engine.Socket, .. arguments]);
}
