using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.TestObjects;
using Skep.V1;
using static Docker.Swarmkit.V1.PortConfig.Types;
using static Skep.Manager.Tests.Endpoints.Objects;
using NodeState = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.Endpoints;

public sealed class The_endpoint_table : IDisposable
{
    private readonly TableCluster _c = new();
    private readonly Network _net = Overlay("net");

    public The_endpoint_table() => _c.Store.Put(_net);

    public void Dispose() => _c.Dispose();

    [Fact]
    public void Is_empty_for_a_node_without_networks_in_a_cluster_without_ports()
    {
        _c.Store.Put(Running("t", "n2").On(_net, "10.0.0.2/16"));

        Assert.Empty(_c.TableOf("n1").Entries);
    }

    [Fact]
    public void Has_a_network_with_its_peers_from_the_assignment_of_a_task_until_it_ends()
    {
        _c.Store.Put(Running("far", "n2").On(_net, "10.0.0.2/16", "fd00:0::2/64"));
        _c.Store.Put(Running("own", "n1").On(_net, "10.0.0.3/16").With(t => t.Status.State = TaskState.Pending));
        Assert.Empty(_c.TableOf("n1").Entries);

        _c.Store.Change<SwarmTask>("own", t => t.Status.State = TaskState.Assigned);
        Replica table = _c.TableOf("n1");
        Assert.Equal(new() { NetworkId = "net", Name = "net-name" }, Assert.Single(table.Entries, e => e.Network is not null).Network);
        Assert.Equal(["n1", "n2", "n3"], table.Nodes.Select(n => n.NodeId));
        Assert.Equal(
            new()
            {
                NetworkId = "net",
                TaskId = "far",
                ServiceId = "web",
                NodeId = "n2",
                Name = "web.1.far",
                Addresses = { "10.0.0.2", "fd00::2" },
                Serving = true,
            },
            table.Tasks.First());

        _c.Store.Change<SwarmTask>("own", t => t.Status.State = TaskState.Failed);
        Assert.Empty(_c.TableOf("n1").Entries);
    }

    [Theory]
    [InlineData(TaskState.Running, TaskState.Running, NodeState.Ready, true)]
    [InlineData(TaskState.Running, TaskState.Complete, NodeState.Ready, true)]
    [InlineData(TaskState.Running, TaskState.Running, NodeState.Unknown, true)]
    [InlineData(TaskState.Running, TaskState.Running, NodeState.Disconnected, true)]
    [InlineData(TaskState.Running, TaskState.Running, NodeState.Down, false)]
    [InlineData(TaskState.Starting, TaskState.Running, NodeState.Ready, false)]
    [InlineData(TaskState.Running, TaskState.Shutdown, NodeState.Ready, false)]
    [InlineData(TaskState.Running, TaskState.Remove, NodeState.Ready, false)]
    public void Lists_a_task_as_serving_while_it_runs_and_is_wanted_on_a_node_that_is_not_down(
        TaskState observed, TaskState desired, NodeState node, bool isServing)
    {
        _c.Store.Put(Running("t", "n1").On(_net, "10.0.0.2/16").With(t => (t.Status.State, t.DesiredState) = (observed, desired)));
        _c.Store.Change<Node>("n1", n => n.Status.State = node);

        Assert.Equal(isServing, Assert.Single(_c.TableOf("n1").Tasks).Serving);
    }

    [Fact]
    public void Omits_unsupported_networks_and_tasks_on_nodes_without_a_data_path()
    {
        Network ingress = Overlay("ingress");
        ingress.Spec.Ingress = true;
        _c.Store.Put(NodeAt("n2", endpoint: null));
        _c.Store.Put(
            Running("a", "n1").On(_net, "10.0.0.2/16").On(ingress, "10.0.0.2/16"),
            Running("b", "n2").On(_net, "10.0.0.3/16"));
        Assert.Equal([("net", "a")], _c.TableOf("n1").Tasks.Select(t => (t.NetworkId, t.TaskId)));

        _c.Store.Put(NodeAt("n2"));
        Assert.Equal(["a", "b"], _c.TableOf("n1").Tasks.Select(t => t.TaskId));
    }

    [Fact]
    public void Gives_an_address_that_two_tasks_claim_to_the_live_one()
    {
        _c.Store.Put(Running("older", "n1").On(_net, "10.0.0.2/16"));
        _c.Time.Advance(TimeSpan.FromSeconds(1));
        _c.Store.Put(Running("newer", "n2").On(_net, "10.0.0.2/16"));
        Assert.Equal("newer", Assert.Single(_c.TableOf("n1").Tasks).TaskId);

        _c.Store.Change<Node>("n2", n => n.Status.State = NodeState.Down);
        Assert.Equal("older", Assert.Single(_c.TableOf("n1").Tasks).TaskId);
    }

    [Theory]
    [InlineData("net", false)]
    [InlineData("NET-name", false)]
    [InlineData("net", true)]
    public void Has_the_aliases_and_virtual_IPs_of_a_service_without_tasks(string target, bool isDeprecatedField)
    {
        Service db = ServiceOf("db");
#pragma warning disable CS0612 // old clients set it
        (isDeprecatedField ? db.Spec.Networks : db.Spec.Task.Networks).Add(
            new NetworkAttachmentConfig { Target = target, Aliases = { "postgres" } });
#pragma warning restore CS0612
        db.Endpoint.VirtualIps.Add(new Endpoint.Types.VirtualIP { NetworkId = "other", Addr = "10.1.0.9/16" });
        db.Endpoint.VirtualIps.Add(new Endpoint.Types.VirtualIP { NetworkId = "net", Addr = "10.0.0.9/16" });
        _c.Store.Put(db);
        _c.Store.Put(Running("t", "n1").On(_net, "10.0.0.2/16"));

        Assert.Equal(
            new()
            {
                NetworkId = "net",
                ServiceId = "db",
                Name = "db",
                Aliases = { "postgres" },
                VirtualIps = { "10.0.0.9" },
                HasOneTask = true,
            },
            Assert.Single(_c.TableOf("n1").Services));
    }

    [Fact]
    public void Keeps_a_service_on_a_network_that_an_update_removed_until_its_last_task_there_ends()
    {
        _c.Store.Put(ServiceOf("web"));
        _c.Store.Put(Running("old", "n2").On(_net, "10.0.0.2/16"), Running("client", "n1", "client").On(_net, "10.0.0.3/16"));
        Assert.Equal("web", Assert.Single(_c.TableOf("n1").Services).Name);

        _c.Store.Change<SwarmTask>("old", t => t.Status.State = TaskState.Shutdown);
        Assert.Empty(_c.TableOf("n1").Services);
    }

    [Fact]
    public void Sends_all_nodes_the_TCP_and_UDP_ingress_ports_of_services_with_the_label()
    {
        Service web = ServiceOf(
            "web", "local", Port(80), Port(80, Protocol.Udp), Port(81, Protocol.Sctp), Port(82, mode: PublishMode.Host));
        web.Spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "six" });
        _c.Store.Put(Overlay("six", "fd00::/64"));
        _c.Store.Put(web, ServiceOf("unlabeled", null, Port(83)), ServiceOf("invalid", "everywhere", Port(84)));

        Replica table = _c.TableOf("n3");
        var tcp = new PortEntry { ServiceId = "web", ServiceName = "web", Port = 80, Local = true, Ipv6 = true };
        Assert.Equal([tcp, new(tcp) { Udp = true }], table.Ports);
        Assert.Equal(3, table.Nodes.Count());

        _c.Store.Commit(tx => tx.Remove<Service>("web"));
        Assert.Empty(_c.TableOf("n3").Entries);
    }

    [Fact]
    public void Counts_behind_a_port_only_the_serving_tasks_of_its_service_that_have_the_port()
    {
        _c.Store.Put(ServiceOf("web", "cluster", Port(80)));
        _c.Store.Put(
            Running("a", "n1", "web", Port(80)),
            Running("b", "n1", "web", Port(80)),
            Running("starting", "n1", "web", Port(80)).With(t => t.Status.State = TaskState.Starting),
            Running("before-the-update", "n2", "web", Port(8080)),
            Running("former-owner", "n3", "other", Port(80)));

        Assert.Equal([new PortNodeEntry { Port = 80, NodeId = "n1", Tasks = 2 }], _c.TableOf("n3").PortNodes);
    }

    [Fact]
    public void Gives_a_port_that_two_services_have_to_the_one_whose_spec_is_allocated()
    {
        _c.Store.Put(ServiceOf("a", "cluster", Port(80)));
        _c.Store.Put(Running("of-a", "n1", "a", Port(80)), Running("of-b", "n2", "b", Port(80)));
        _c.TableOf("n3");

        _c.Store.Change<Service>("a", s => s.Spec.Endpoint.Ports[0] = Port(81));
        _c.Store.Put(ServiceOf("b", "cluster", Port(80)));

        Replica table = _c.TableOf("n3");
        Assert.Equal(("b", "n2"), (Assert.Single(table.Ports).ServiceId, Assert.Single(table.PortNodes).NodeId));
    }

    [Theory]
    [InlineData("192.0.2.9")]
    [InlineData("0.0.0.0:4789")]
    [InlineData("224.0.0.1:4789")]
    [InlineData("255.255.255.255:4789")]
    [InlineData("[::]:4789")]
    [InlineData("[ff02::1]:4789")]
    [InlineData("node-2:4789")]
    public void Omits_a_node_whose_tunnel_endpoint_is_invalid(string endpoint)
    {
        _c.Store.Put(ServiceOf("web", "cluster", Port(80)));
        _c.Store.Put(NodeAt("n2", endpoint));

        Assert.Equal(["n1", "n3"], _c.TableOf("n1").Nodes.Select(n => n.NodeId));
    }

    [Fact]
    public void Normalizes_and_bounds_what_a_node_advertises()
    {
        _c.Store.Put(ServiceOf("web", "cluster", Port(80)));
        _c.Store.Put(NodeAt("n1", "[::ffff:192.0.2.1]:4790").With(n =>
        {
            n.Description.Hostname = new('x', 10_000);
            n.Description.Engine.Labels[DataPathLabels.Addresses] = "192.0.2.1,text,FD00:0::1%3,fd00::1,0.0.0.0";
            n.Description.Engine.Labels[DataPathLabels.EdgeAddresses] =
                string.Join(',', Enumerable.Range(1, 99).Select(i => $"10.9.0.{i}"));
        }));

        NodeEntry node = _c.TableOf("n2").Nodes.First();
        Assert.Equal(("n1", "192.0.2.1", 4790u), (node.Hostname, node.TunnelAddress, node.TunnelPort));
        Assert.Equal(["fd00::1"], node.Addresses);
        Assert.Equal(DataPathLabels.MaxAddresses, node.EdgeAddresses.Count);
    }

    [Fact]
    public void Allocates_no_more_for_a_changed_task_among_a_thousand_services_than_among_ten()
    {
        long Cost(int services)
        {
            _c.Store.Put(Enumerable.Range(0, services).Select(i => ServiceOf($"s{i}", "cluster", Port(1000 + (uint)i))));
            _c.Store.Put(Enumerable.Range(0, services)
                .Select(i => Running($"t{i}", "n1", $"s{i}", Port(1000 + (uint)i)).On(_net, $"10.0.{i / 250}.{i % 250}/16")));
            _c.TableOf("n1");
            _c.Store.Change<SwarmTask>("t0", t => t.DesiredState = TaskState.Shutdown);
            long before = GC.GetAllocatedBytesForCurrentThread();
            EndpointUpdate update = _c.Send("n1").Single();
            long bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Equal((1, 1), (update.Put.Count, update.Removed.Count));
            _c.Acknowledge("n1");
            return bytes;
        }

        long few = Cost(10);
        Assert.InRange(Cost(1000), 0, 2 * few);
    }
}
