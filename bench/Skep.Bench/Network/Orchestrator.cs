using System.Text.Json;
using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Network;

/// <summary>Skep or Docker's swarm mode on the machines of a <see cref="Rig"/>. Both accept the same flags for services.</summary>
/// <param name="machines">The first one is the manager.</param>
internal abstract class Orchestrator(string name, IReadOnlyList<LanMachine> machines)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    public static readonly TimeSpan Step = TimeSpan.FromMilliseconds(200);

    public string Name => name;

    /// <summary>Whether a service's name resolves to a virtual IP, or to its tasks.</summary>
    public abstract bool HasVirtualIPs { get; }

    protected IReadOnlyList<LanMachine> Machines => machines;

    protected Dictionary<LanMachine, string> NodeIds { get; } = [];

    protected string NetworkName => NameOf("net");

    private string EndpointMode => HasVirtualIPs ? "vip" : "dnsrr";

    /// <summary>The name of a service, which differs between the orchestrators because they share the engines.</summary>
    public string NameOf(string service) => $"{name.ToLowerInvariant()}-{service}";

    /// <summary>The flag that places a service's tasks on a machine.</summary>
    public string On(LanMachine machine) => $"--constraint=node.id=={NodeIds[machine]}";

    public string NotOn(LanMachine machine) => $"--constraint=node.id!={NodeIds[machine]}";

    /// <summary>Creates a service of <see cref="EchoServer"/> on the overlay network, and does not wait for its tasks.</summary>
    public Task CreateAsync(string service, params string[] flags) => ServiceAsync(
        "create",
        ["--name", NameOf(service), "--network", NetworkName, "--endpoint-mode", EndpointMode, .. flags, EchoServer.Image]);

    public Task UpdateAsync(string service, params string[] flags) => ServiceAsync("update", [.. flags, NameOf(service)]);

    public async Task RemoveAsync(string service)
    {
        await RunAsync("service", "rm", NameOf(service));
        await UntilAsync(service, static all => all.Count == 0);
    }

    public abstract Task SetDrainedAsync(LanMachine machine, bool isDrained);

    /// <summary>Waits until a service's running containers meet a condition, and returns them.</summary>
    public async Task<IReadOnlyList<Container>> UntilAsync(string service, Func<IReadOnlyList<Container>, bool> isSo)
    {
        string filters = Uri.EscapeDataString($$"""{"label":["com.docker.swarm.service.name={{NameOf(service)}}"]}""");
        List<Container> found = [];
        await Machine.UntilAsync($"the containers of {NameOf(service)}", Timeout, Step, async () =>
        {
            found = [];
            foreach (LanMachine machine in machines)
            {
                JsonElement list = await machine.Engine.GetAsync($"/containers/json?filters={filters}");
                found.AddRange(list.EnumerateArray().Select(c => new Container(
                    machine,
                    c.GetProperty("Id").GetString()!,
                    c.GetProperty("Status").GetString()!.Contains("(healthy)", StringComparison.Ordinal))));
            }
            return isSo(found);
        });
        return found;
    }

    /// <summary>When the node set a service's only task to RUNNING; null before the manager knows.</summary>
    public abstract Task<DateTime?> RunningSinceAsync(string service);

    /// <summary>Runs a command of the orchestrator's CLI.</summary>
    protected abstract Task<string> RunAsync(params string[] arguments);

    protected abstract Task ServiceAsync(string verb, string[] arguments);
}

/// <summary>A running container.</summary>
internal sealed record Container(LanMachine Host, string Id, bool IsHealthy);
