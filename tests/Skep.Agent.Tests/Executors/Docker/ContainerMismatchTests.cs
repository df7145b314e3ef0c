using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Agent.Tests.Support;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;
using SpecMount = Docker.Swarmkit.V1.Mount;

namespace Skep.Agent.Tests.Executors.Docker;

public sealed class ContainerMismatchTests
{
    private static readonly Mount[] Secret = [new() { Type = "bind", Target = "/run/secrets/key", ReadOnly = true }];

    private readonly SwarmTask _task = NewTask(static task =>
    {
        task.Networks.Add(TestNetworks.Overlay(1, 5));
        task.Networks[0].Network.Ipam.Configs.Add(new global::Docker.Swarmkit.V1.IPAMConfig { Subnet = "fd77::/64", Gateway = "fd77::1" });
        task.Networks[0].Addresses.Add("fd77::5/64");
        task.Spec.Container.Mounts.Add(
        [
            new SpecMount { Type = SpecMount.Types.Type.Volume, Source = "data", Target = "/var//lib/data/" },
            new SpecMount { Type = SpecMount.Types.Type.Tmpfs, Target = "/tmp" },
        ]);
    });

    private readonly ContainerInspectResponse _container = new()
    {
        State = new() { Running = true },
        NetworkSettings = new()
        {
            Networks = new Dictionary<string, EndpointSettings>
            {
                ["sk-b2001"] = new() { IPAddress = "10.77.1.5", GlobalIPv6Address = "fd77:0::5", MacAddress = "02:42:0a:4d:01:05" },
            },
        },
        Mounts = [new() { Name = "data", Destination = "/var/lib/data", RW = true }, new() { Destination = "/run/secrets/key" }],
    };

    private EndpointSettings Endpoint => _container.NetworkSettings!.Networks!["sk-b2001"];

    [Fact]
    public void Other_spellings_and_an_unlisted_tmpfs_are_no_mismatch() => Assert.Null(Find());

    [Fact]
    public void A_container_that_has_exited_has_none()
    {
        (_container.State!.Running, Endpoint.IPAddress) = (false, "");

        Assert.Null(Find());
    }

    [Fact]
    public void A_paused_container_is_one()
    {
        _container.State!.Paused = true;

        Assert.StartsWith("the container is paused", Find());
    }

    [Fact]
    public void A_further_network_is_one_only_if_it_is_an_overlay()
    {
        _container.NetworkSettings!.Networks!["monitoring"] = new();
        Assert.Null(Find());

        _container.NetworkSettings.Networks["sk-b2002"] = new();
        Assert.StartsWith("the container is connected to sk-b2002", Find());
    }

    [Fact]
    public void A_random_MAC_address_is_one()
    {
        Endpoint.MacAddress = "ea:19:3a:07:61:29";

        Assert.StartsWith("network net1: the container's MAC address is ea:19:3a:07:61:29 instead of 02:42:0a:4d:01:05", Find());
    }

    [Fact]
    public void Another_address_or_a_missing_network_is_one()
    {
        Endpoint.IPAddress = "10.77.1.2";
        Assert.Equal("network net1: the container's address is 10.77.1.2 instead of 10.77.1.5", Find());

        _container.NetworkSettings!.Networks!.Clear();
        Assert.Equal("network net1: the container is not connected to it", Find());
    }

    [Fact]
    public void A_missing_IPv6_address_is_one_unless_the_task_disables_IPv6()
    {
        Endpoint.GlobalIPv6Address = "";
        Assert.Equal("network net1: the container's IPv6 address is none instead of fd77::5", Find());

        _task.Spec.Container.Sysctls["net.ipv6.conf.all.disable_ipv6"] = "1";
        Assert.Null(Find());
    }

    [Fact]
    public void A_writable_secret_another_volume_or_a_missing_mount_is_one()
    {
        _container.Mounts![1].RW = true;
        Assert.Equal("mount /run/secrets/key: it is writable instead of read-only", Find());

        _container.Mounts[0].Name = "3f2a";
        Assert.Equal("mount /var//lib/data/: the container's volume is 3f2a instead of data", Find());

        _container.Mounts.Clear();
        Assert.Equal("mount /var//lib/data/: the container does not have it", Find());
    }

    [Fact]
    public async Task A_task_that_was_just_started_is_stopped_and_fails()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        engine.Making = static container => container["Mounts"] = new JsonArray();
        _task.Networks.Clear();
        IController controller = engine.NewLife().CreateController(_task, new Given());
        await controller.PrepareAsync(Within());

        TaskRejectedException failure = await Assert.ThrowsAsync<TaskRejectedException>(() => controller.StartAsync(Within()));

        Assert.StartsWith("this node's engine did not start the container as requested: mount /var//lib/data/", failure.Message);
        Assert.StartsWith("stop", engine.Asked[^1]);
    }

    [Fact]
    public async Task A_task_that_an_earlier_daemon_started_keeps_running_and_is_reported()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        _task.Networks.Clear();
        IController earlier = engine.NewLife().CreateController(_task, new Given());
        await earlier.PrepareAsync(Within());
        await earlier.StartAsync(Within());
        Assert.Single(engine.Containers).Value["Mounts"] = new JsonArray();
        var node = new Given();
        IController controller = engine.NewLife().CreateController(_task, node);

        await controller.StartAsync(Within());
        using var watching = new CancellationTokenSource();
        Task end = controller.WaitAsync(watching.Token);

        await Poll.UntilAsync(() => node.Problem is not null);
        Assert.EndsWith("does not have it. Replace the task: swarmctl service update web --force", node.Problem);
        await watching.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => end);
        Assert.Equal("start", engine.Asked[^1]);
    }

    private string? Find() => ContainerMismatch.Find(_task, Secret, _container);
}
