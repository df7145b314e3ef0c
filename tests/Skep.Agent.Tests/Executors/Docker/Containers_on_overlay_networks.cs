using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Tests.Support;
using Skep.Networking.Model;
using Skep.TestEngine;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;
using static Skep.Agent.Tests.Support.TestNetworks;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>The engine's side of overlay networks, with an engine in its own network namespace.</summary>
public abstract class Containers_on_overlay_networks(Containers_on_overlay_networks.IsolatedEngine fixture, EngineBuild build)
    : IClassFixture<Containers_on_overlay_networks.IsolatedEngine>, IAsyncLifetime
{
    private readonly FakeNetwork _node = new();
    private DockerEngine _engine = null!;
    private DockerRun? _run;

    private DockerRun Run => _run!;

    public async ValueTask InitializeAsync()
    {
        _engine = await fixture.GetAsync(build);
        _run = new DockerRun(_engine) { Files = { Network = _node } };
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_run is not null)
        {
            await _run.DisposeAsync();
            await _engine.SendAsync(HttpMethod.Post, "/networks/prune");
        }
    }

    [Fact]
    public async Task Get_their_addresses_the_MTU_and_the_gateway_as_their_DNS_server()
    {
        NetworkAttachment both = Overlay(
            2, 6, static n => n.Ipam.Configs.Add(new IPAMConfig { Subnet = "fd77::/64", Gateway = "fd77::1" }));
        both.Addresses.Add("fd77::6/64");

        string output = await Run.OutputOfAsync(Shell("ip address; ip route; cat /etc/resolv.conf", t =>
        {
            t.Spec.Container.User = "1234";
            t.Networks.Add([Overlay(1, 5, static n => n.Spec.Internal = true), both, Overlay(3, 7)]);
        }));

        Assert.All(
            [
                "10.77.1.5/24", "02:42:0a:4d:01:05", "10.77.2.6/24", "02:42:0a:4d:02:06", "fd77::6/64", "10.77.3.7/24",
                "02:42:0a:4d:03:07", "mtu 1400", "default via 10.77.2.1", "nameserver 10.77.2.1\n",
            ],
            expected => Assert.Contains(expected, output, StringComparison.Ordinal));
        Assert.True((await _engine.GetAsync("/networks/sk-b2001")).GetProperty("Internal").GetBoolean());
    }

    [Fact]
    public async Task Ask_the_gateway_before_their_own_nameservers()
    {
        await StartAsync(Sleeper(Overlay(1, 5), static t => t.Spec.Container.DnsConfig = new() { Nameservers = { "192.0.2.9" } }));

        string id = Assert.Single(await _engine.ContainersAsync()).GetProperty("Id").GetString()!;
        JsonElement container = await _engine.GetAsync($"/containers/{id}/json");
        Assert.Equal(["10.77.1.1", "192.0.2.9"], container.GetProperty("HostConfig").GetProperty("Dns").Deserialize<string[]>()!);
        Assert.Empty(container.GetProperty("Mounts").EnumerateArray());
    }

    [Fact]
    public async Task Keep_the_network_until_the_last_has_ended_and_their_logs_after_that()
    {
        IController[] both = await Task.WhenAll(StartAsync(Sleeper(Overlay(1, 5))), StartAsync(Sleeper(Overlay(1, 6))));

        await EndAsync(both[0]);
        Assert.Equal(["sk-b2001"], await NetworksAsync());
        await EndAsync(both[1]);

        Assert.Empty(await NetworksAsync());
        Assert.Equal("up\n", await LogOfAsync(both[1]));
        await Task.WhenAll(both.Select(static c => c.RemoveAsync(Within())));
        Assert.Empty(await _engine.ContainersAsync());
    }

    [Fact]
    public async Task Start_after_a_prune_and_an_interrupted_start()
    {
        IController controller = Run.Controller(Sleeper(Overlay(1, 5), static t => t.Networks.Add(Overlay(2, 5))));
        await controller.PrepareAsync(Within());
        _node.IsAttached = false;
        await Assert.ThrowsAsync<TaskTemporaryException>(() => controller.StartAsync(Within()));
        Assert.Null(await ((IReachableController)controller).GetAddressAsync(Within()));

        await _engine.SendAsync(HttpMethod.Post, "/networks/prune");
        Assert.Empty(await NetworksAsync());
        _node.IsAttached = true;
        await controller.StartAsync(Within());

        Assert.Equal("10.77.1.5", $"{await ((IReachableController)controller).GetAddressAsync(Within())}");
    }

    [Theory]
    [InlineData("id1", "8193", "address")]
    [InlineData("later", "8193", "earlier network")]
    [InlineData("later", "8200", "has its subnet")]
    public async Task Wait_for_a_stopping_container_that_has_what_the_managers_reused(string id, string vni, string error)
    {
        IController earlier = await StartAsync(Sleeper(Overlay(1, 5)));
        IController later = Run.Controller(
            Sleeper(Overlay(1, 5, n => (n.Id, n.DriverState.Options[Specs.OverlayNetworks.VxlanOption]) = (id, vni))));
        async Task StartLaterAsync()
        {
            await later.PrepareAsync(Within());
            await later.StartAsync(Within());
        }

        Assert.Contains(error, (await Assert.ThrowsAsync<TaskTemporaryException>(StartLaterAsync)).Message, StringComparison.Ordinal);
        await EndAsync(earlier);
        await StartLaterAsync();

        Assert.Equal("10.77.1.5", $"{await ((IReachableController)later).GetAddressAsync(Within())}");
    }

    [Fact]
    public async Task Are_rejected_if_the_subnet_overlaps_another_network_of_the_engine()
    {
        await _engine.SendAsync(
            HttpMethod.Post, "/networks/create", new { Name = "mine", IPAM = new { Config = new[] { new { Subnet = "10.77.0.0/16" } } } });

        Assert.EndsWith(
            "create net1 with another --subnet, or remove the other network: docker network rm mine",
            await RefusalOfAsync(Sleeper(Overlay(1, 5))),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Are_rejected_before_a_bridge_could_take_over_a_route_of_the_host()
    {
        _node.Overlaps = true;

        Assert.Equal("overlaps", await RefusalOfAsync(Sleeper(Overlay(1, 5))));
        Assert.Empty(await NetworksAsync());
    }

    [Fact]
    public async Task Are_rejected_beside_a_local_network()
    {
        NetworkAttachment host = new()
        {
            Network = new() { Spec = new() { Annotations = new() { Name = "host" } }, DriverState = new() { Name = "host" } },
        };

        Assert.Equal(
            "networks: a task can use either overlay networks or one node-local network, not net1 and host together",
            await RefusalOfAsync(Sleeper(Overlay(1, 5), t => t.Networks.Add(host))));
    }

    [Fact]
    public async Task Leave_no_network_or_file_of_unknown_tasks_after_a_restart()
    {
        SwarmTask known = Sleeper(Overlay(1, 5));
        await Run.Controller(known).PrepareAsync(Within());
        await Run.Controller(Sleeper(Overlay(2, 5))).PrepareAsync(Within());

        await using var restarted = new DockerRun(_engine, Run.StateDirectory);
        restarted.Controller(known);
        await restarted.Executor.RemoveOrphansAsync(new HashSet<string> { known.Id }, Within());

        Assert.Equal(["sk-b2001"], await NetworksAsync());
        Assert.Equal([known.Id], Directory.GetFiles(Path.Combine(Run.StateDirectory, "worker", "resolvers")).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Are_withdrawn_while_they_still_run_if_their_health_check_fails()
    {
        IController controller = await StartAsync(Sleeper(Overlay(1, 5), static t => t.Spec.Container.Healthcheck = new()
        {
            Test = { "CMD-SHELL", "test ! -e /sick" },
            Interval = new() { Nanos = 200_000_000 },
            Retries = 1,
        }));
        string? stateAtWithdrawal = null;
        _node.Withdrawing = async () => stateAtWithdrawal = (await _engine.ContainersAsync())[0].GetProperty("State").GetString();
        string id = (await controller.GetContainerStatusAsync(Within()))!.ContainerId;
        await File.WriteAllTextAsync(
            $"/proc/{(await _engine.GetAsync($"/containers/{id}/json")).GetProperty("State").GetProperty("Pid")}/root/sick", "", Within());

        await Assert.ThrowsAsync<TaskRejectedException>(() => controller.WaitAsync(Within()));

        Assert.Equal("running", stateAtWithdrawal);
    }

    private static SwarmTask Sleeper(NetworkAttachment network, Action<SwarmTask>? change = null) =>
        Shell("trap exit TERM; echo up; sleep 1000 & wait", t =>
        {
            t.Networks.Add(network);
            change?.Invoke(t);
        });

    private static async Task EndAsync(IController controller)
    {
        await controller.ShutdownAsync(Within());
        await controller.ReleaseNetworksAsync(Within());
    }

    private async Task<IController> StartAsync(SwarmTask task)
    {
        IController controller = Run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        return controller;
    }

    private async Task<string> RefusalOfAsync(SwarmTask task) =>
        (await Assert.ThrowsAsync<TaskRejectedException>(() => Run.Controller(task).PrepareAsync(Within()))).Message;

    private async Task<IEnumerable<string>> NetworksAsync() => (await _engine.GetAsync("/networks")).EnumerateArray()
        .Select(static n => n.GetProperty("Name").GetString()!).Where(static name => name.StartsWith("sk-", StringComparison.Ordinal));

    /// <summary>It takes all networks when it creates a container.</summary>
    [Needs(Need.Docker, "iproute2")]
    public sealed class On_a_current_engine(IsolatedEngine engine)
        : Containers_on_overlay_networks(engine, EngineBuild.CurrentWithContainerdStore);

    /// <summary>It takes one network, and the others afterwards.</summary>
    [Needs(Need.Docker, "iproute2")]
    public sealed class On_the_oldest_engine(IsolatedEngine engine) : Containers_on_overlay_networks(engine, EngineBuild.Oldest);

    public sealed class IsolatedEngine : IAsyncDisposable
    {
        private Task<DockerEngine>? _engine;

        public Task<DockerEngine> GetAsync(EngineBuild build) => _engine ??= DockerEngine.StartAsync(build, "unshare", "--net");

        public async ValueTask DisposeAsync()
        {
            if (_engine is { IsCompletedSuccessfully: true })
            {
                await (await _engine).DisposeAsync();
            }
        }
    }

    private sealed class FakeNetwork : ITaskNetwork
    {
        public bool IsAttached { get; set; } = true;

        public bool Overlaps { get; set; }

        public Func<Task> Withdrawing { get; set; } = static () => Task.CompletedTask;

        public int Require(OverlayNetwork network) => 1400;

        public void CheckSubnets(OverlayNetwork network)
        {
            if (Overlaps)
            {
                throw new TaskRejectedException("overlaps");
            }
        }

        public void RemoveBridge(OverlayNetwork network)
        {
        }

        public Task UntilAttachedAsync(CancellationToken ct) =>
            IsAttached ? Task.CompletedTask : throw new TaskTemporaryException("no table yet");

        public Task WithdrawAsync(CancellationToken ct) => Withdrawing();
    }
}
