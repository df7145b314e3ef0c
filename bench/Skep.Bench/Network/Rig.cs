using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Network;

/// <summary>Three machines that both orchestrators use. Each has a client on the first machine and a server on the second.</summary>
internal sealed class Rig(Lan lan) : IAsyncDisposable
{
    public const string ServerName = "server";

    private SkepCluster? _skep;

    public SkepCluster Skep => _skep ?? throw new InvalidOperationException("the rig has not started");

    public IReadOnlyList<LanMachine> Machines { get; private set; } = [];

    /// <summary>Skep's, then Docker's.</summary>
    public IReadOnlyList<Contender> Contenders { get; private set; } = [];

    public string Directory => lan.Directory;

    public static async Task<Rig> StartAsync()
    {
        var rig = new Rig(await Lan.CreateAsync());
        try
        {
            await rig.SetUpAsync();
            return rig;
        }
        catch
        {
            await rig.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync()
    {
        _skep?.Dispose();
        return lan.DisposeAsync();
    }

    private async Task SetUpAsync()
    {
        Machines = await Task.WhenAll(Enumerable.Range(1, 3).Select(async number =>
        {
            LanMachine machine = await lan.AddAsync($"node-{number}");
            await EchoServer.ImportAsync(await machine.StartEngineAsync());
            return machine;
        }));
        var docker = new DockerSwarm(Machines);
        _skep = new SkepCluster(Machines, lan.Directory);
        await Task.WhenAll(_skep.StartAsync(), docker.StartAsync());
        Contenders = await Task.WhenAll(StartServicesAsync(_skep), StartServicesAsync(docker));

        string version = (await Machines[0].Engine.GetAsync("/version")).GetProperty("Version").GetString()!;
        Console.WriteLine($"Docker Engine {version}; Skep through virtual IPs, Docker through "
            + (docker.HasVirtualIPs ? "virtual IPs" : "dnsrr, because this kernel has no IPVS"));
    }

    private async Task<Contender> StartServicesAsync(Orchestrator orchestrator)
    {
        await orchestrator.CreateAsync("client", orchestrator.On(Machines[0]));
        await orchestrator.CreateAsync(ServerName, orchestrator.On(Machines[1]));
        async Task<ContainerNetwork> EnterAsync(string service) =>
            await ContainerNetwork.OfAsync((await orchestrator.UntilAsync(service, static all => all.Count == 1))[0]);
        var contender = new Contender(orchestrator, await EnterAsync("client"), await EnterAsync(ServerName));
        await Machine.UntilAsync(
            $"a response of {orchestrator.NameOf(ServerName)}",
            Orchestrator.Timeout,
            Orchestrator.Step,
            async () => await contender.Client.TryRequestAsync(orchestrator.NameOf(ServerName), TimeSpan.FromSeconds(1)) is null);
        return contender;
    }
}

/// <summary>An orchestrator, and its containers on two machines.</summary>
internal sealed record Contender(Orchestrator Orchestrator, ContainerNetwork Client, ContainerNetwork Server)
{
    public string Name => Orchestrator.Name;
}
