using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Encryption;
using Skep.Specs;
using Skep.TestObjects;

namespace Skep.Manager.Tests.Control;

public sealed class NetworkTests : IDisposable
{
    private readonly ControlCluster _cluster = new();

    [Theory]
    [InlineData("name", StatusCode.InvalidArgument, "name must be valid as a DNS name component")]
    [InlineData("attachable ingress", StatusCode.InvalidArgument, "ingress network cannot be attachable")]
    [InlineData(
        "predefined",
        StatusCode.PermissionDenied,
        "label com.docker.swarm.predefined is for internally created predefined networks and cannot be applied by users")]
    [InlineData("nameless driver", StatusCode.InvalidArgument, "driver name: if driver is specified name is required")]
    [InlineData("unknown driver", StatusCode.InvalidArgument, "error during lookup of plugin weave")]
    [InlineData("ingress bridge", StatusCode.Unimplemented, "only overlay driver is currently supported for ingress network")]
    [InlineData("ipam driver", StatusCode.InvalidArgument, "error during lookup of plugin dhcp")]
    [InlineData("subnet", StatusCode.InvalidArgument, "ipam configuration: invalid subnet 10.0.0.0")]
    [InlineData("range", StatusCode.InvalidArgument, "ipam configuration: invalid range x")]
    [InlineData("range elsewhere", StatusCode.InvalidArgument, "ipam configuration: subnet 10.1.0.0/16 does not contain range 10.2.0.0/24")]
    [InlineData("gateway", StatusCode.InvalidArgument, "ipam configuration: invalid gateway x")]
    [InlineData(
        "gateway elsewhere", StatusCode.InvalidArgument, "ipam configuration: subnet 10.1.0.0/16 does not contain gateway 10.2.0.1")]
    public async Task A_bad_spec_is_refused_and_nothing_is_created(string what, StatusCode code, string words)
    {
        var spec = new NetworkSpec { Annotations = new() { Name = "net" } };
        var ipam = new IPAMConfig { Subnet = "10.1.0.0/16" };
        switch (what)
        {
            case "name":
                spec.Annotations.Name = "a.b";
                break;
            case "attachable ingress":
                (spec.Attachable, spec.Ingress) = (true, true);
                break;
            case "predefined":
                spec.Annotations.Labels["com.docker.swarm.predefined"] = "true";
                break;
            case "nameless driver":
                spec.DriverConfig = new();
                break;
            case "unknown driver":
                spec.DriverConfig = new() { Name = "weave" };
                break;
            case "ingress bridge":
                (spec.Ingress, spec.DriverConfig) = (true, new() { Name = "bridge" });
                break;
            case "ipam driver":
                spec.Ipam = new() { Driver = new() { Name = "dhcp" } };
                break;
            case "subnet":
                ipam.Subnet = "10.0.0.0";
                break;
            case "range":
                ipam.Range = "x";
                break;
            case "range elsewhere":
                ipam.Range = "10.2.0.0/24";
                break;
            case "gateway":
                ipam.Gateway = "x";
                break;
            default:
                ipam.Gateway = "10.2.0.1";
                break;
        }
        spec.Ipam ??= new() { Configs = { ipam } };
        await ControlCluster.Refused(code, words, () => Create(spec));
        Assert.Equal(0, _cluster.Count<Network>());
    }

    [Fact]
    public async Task A_network_is_created_found_and_removed()
    {
        Network network = await Create(new()
        {
            Annotations = new() { Name = "net" },
            DriverConfig = new() { Name = "overlay" },
            Ipam = new()
            {
                Driver = new() { Name = "default" },
                Configs = { new IPAMConfig { Subnet = "10.1.2.3/16", Range = "10.1.4.0/24", Gateway = "10.1.0.1" } },
            },
        });
        Assert.Equal("net", (await _cluster.Api.GetNetwork(new() { NetworkId = network.Id }, null!)).Network.Spec.Annotations.Name);
        Assert.Single((await _cluster.Api.ListNetworks(new() { Filters = new() { NamePrefixes = { "n" } } }, null!)).Networks);
        await ControlCluster.Refused(
            StatusCode.AlreadyExists,
            "name conflicts with an existing object: network net already exists",
            () => Create(new() { Annotations = new() { Name = "net" } }));
        await Remove(network.Id);
        await ControlCluster.Refused(StatusCode.NotFound, $"network {network.Id} not found", () => Remove(network.Id));
    }

    [Theory]
    [InlineData("198.19.5.0/24")]
    [InlineData("198.19.5.7/24")]
    [InlineData("198.18.0.0/15")]
    public async Task A_subnet_that_overlaps_that_of_WireGuard_is_refused_while_traffic_is_encrypted(string subnet)
    {
        var spec = new NetworkSpec { Annotations = new() { Name = "net" }, Ipam = new() { Configs = { new IPAMConfig() } } };
        spec.Ipam.Configs[0].Subnet = subnet;
        await _cluster.Store.UpdateAsync(static tx => StoredEncryption.Put(tx, new() { Enabled = true, Subnet = "198.19.0.0/16" }));

        await ControlCluster.Refused(
            StatusCode.InvalidArgument,
            $"subnet {subnet} overlaps 198.19.0.0/16, which the nodes use inside WireGuard: choose another subnet",
            () => Create(spec));

        await _cluster.Store.UpdateAsync(static tx => StoredEncryption.Put(tx, new() { Subnet = "198.19.0.0/16" }));
        await Create(spec);
    }

    [Fact]
    public async Task A_network_in_use_is_not_removed()
    {
        Network network = await Create(new() { Annotations = new() { Name = "net" } });
        ServiceSpec spec = ControlCluster.ServiceSpec();
        spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = network.Id });
        Service service = await _cluster.CreateService(spec);
        await ControlCluster.Refused(
            StatusCode.FailedPrecondition, $"network {network.Id} is in use by service {service.Id}", () => Remove(network.Id));
        await _cluster.Api.RemoveService(new() { ServiceId = service.Id }, null!);
        _cluster.Add(
            new SwarmTask
            {
                Id = "t1",
                DesiredState = TaskState.Running,
                Status = new() { State = TaskState.Running },
                Networks = { new NetworkAttachment { Network = network } },
            });
        await ControlCluster.Refused(StatusCode.FailedPrecondition, $"network {network.Id} is in use by task t1", () => Remove(network.Id));
        _cluster.Change<SwarmTask>("t1", t => t.Status.State = TaskState.Shutdown);
        await Remove(network.Id);
    }

    [Fact]
    public async Task The_removal_of_a_network_waits_for_tasks_that_are_stopping()
    {
        AddStoppingTask();

        Task removal = Remove("net");
        Assert.Equal(1, _cluster.Count<Network>());
        _cluster.Change<SwarmTask>("t1", t => t.Status.State = TaskState.Shutdown);
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));

        await removal;
        Assert.Equal(0, _cluster.Count<Network>());
    }

    [Fact]
    public async Task A_task_that_does_not_stop_keeps_its_network_unless_its_node_is_down()
    {
        AddStoppingTask();

        Task removal = Remove("net");
        _cluster.Time.Advance(TimeSpan.FromSeconds(30));

        await ControlCluster.Refused(
            StatusCode.FailedPrecondition, "network net is in use by task t1, which is still stopping: try again later", () => removal);
        _cluster.Change<Node>("n", n => n.Status.State = NodeStatus.Types.State.Down);
        await Remove("net");
    }

    [Theory]
    [InlineData(OverlayNetworks.VxlanOption, "5000,5001", false, null)]
    [InlineData(OverlayNetworks.VxlanOption, "4096", false, "invalid VXLAN ID \"4096\": it is reserved for published ports")]
    [InlineData(OverlayNetworks.VxlanOption, "7,16777216", false, "invalid VXLAN ID \"16777216\": expected a number from 1 to 16777215")]
    [InlineData(OverlayNetworks.VxlanOption, "0", false, "invalid VXLAN ID \"0\"")]
    [InlineData(OverlayNetworks.VxlanOption, "x", false, "invalid VXLAN ID \"x\"")]
    [InlineData(OverlayNetworks.VxlanOption, "7,7", false, "it is in the list twice")]
    [InlineData(OverlayNetworks.MtuOption, "1000", false, null)]
    [InlineData(OverlayNetworks.MtuOption, "0", true, null)]
    [InlineData(OverlayNetworks.MtuOption, "1000", true, "invalid MTU \"1000\": expected 1280 to 65535 with IPv6")]
    [InlineData(OverlayNetworks.MtuOption, "575", false, "invalid MTU \"575\": expected 576 to 65535")]
    [InlineData(OverlayNetworks.MtuOption, "65536", false, "invalid MTU")]
    [InlineData(OverlayNetworks.MtuOption, "large", false, "invalid MTU")]
    public Task The_options_of_an_overlay_are_checked(string option, string value, bool ipv6, string? error)
    {
        NetworkSpec spec = new()
        {
            Annotations = new() { Name = "net" },
            Ipv6Enabled = ipv6,
            DriverConfig = new() { Name = "overlay", Options = { [option] = value } },
        };
        return error is null ? Create(spec) : ControlCluster.RefusedAbout(StatusCode.InvalidArgument, error, () => Create(spec));
    }

    [Fact]
    public async Task There_is_one_ingress_network_that_no_container_can_attach_to_and_that_services_keep_in_use()
    {
        Network ingress = await Create(new() { Annotations = new() { Name = "ingress" }, Ingress = true });
        await ControlCluster.Refused(
            StatusCode.AlreadyExists,
            $"ingress network ({ingress.Id}) is already present",
            () => Create(new() { Annotations = new() { Name = "other" }, Ingress = true }));

        ServiceSpec attached = ControlCluster.ServiceSpec();
        attached.Task.Networks.Add(new NetworkAttachmentConfig { Target = ingress.Id });
        await ControlCluster.Refused(
            StatusCode.InvalidArgument,
            "Service cannot be explicitly attached to the ingress network \"ingress\"",
            () => _cluster.CreateService(attached));

        ServiceSpec publishing = ControlCluster.ServiceSpec();
        publishing.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80 } } };
        Service service = await _cluster.CreateService(publishing);
        await ControlCluster.Refused(
            StatusCode.FailedPrecondition,
            $"ingress network cannot be removed because service {service.Id} depends on it",
            () => Remove(ingress.Id));
    }

    [Fact]
    public async Task A_predefined_network_stays()
    {
        _cluster.Add(
            new Network
            {
                Id = "host",
                Spec = new() { Annotations = new() { Name = "host", Labels = { ["com.docker.swarm.predefined"] = "true" } } },
            });
        await ControlCluster.Refused(
            StatusCode.FailedPrecondition, "network host (host) is a swarm predefined network and cannot be removed", () => Remove("host"));
    }

    public void Dispose() => _cluster.Dispose();

    private async Task<Network> Create(NetworkSpec spec) => (await _cluster.Api.CreateNetwork(new() { Spec = spec }, null!)).Network;

    private void AddStoppingTask()
    {
        _cluster.Add(A.Node("n"));
        _cluster.Add(A.Overlay("net"));
        _cluster.Add(A.Task("t1", node: "n", state: TaskState.Running).AttachedTo(A.Overlay("net"))
            .With(t => t.DesiredState = TaskState.Remove));
    }

    private Task Remove(string id) => _cluster.Api.RemoveNetwork(new() { NetworkId = id }, null!);
}
