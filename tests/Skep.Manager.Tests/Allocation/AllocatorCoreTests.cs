using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Allocation;
using Skep.Specs;
using Skep.Store;
using Skep.TestObjects;
using static Docker.Swarmkit.V1.PortConfig.Types;

namespace Skep.Manager.Tests.Allocation;

public sealed class AllocatorCoreTests : IDisposable
{
    private readonly ClusterStore _store = new(TimeProvider.System);

    [Fact]
    public async Task A_task_that_needs_nothing_steps_from_new_to_pending()
    {
        await HaveAsync(Service("web"), NewTask("t", "web"));

        await AllocateAsync();

        SwarmTask task = Get<SwarmTask>("t");
        Assert.Equal(TaskState.Pending, task.Status.State);
        Assert.Equal("pending task scheduling", task.Status.Message);
        Assert.Empty(await AllocateAsync());
    }

    [Fact]
    public async Task Ports_are_chosen_from_30000_on_kept_and_copied_into_tasks()
    {
        await HaveAsync(Service("a", Port(80)), Service("b", Port(80), Port(81, 30_002)), NewTask("t", "b"));

        await AllocateAsync();

        Assert.Equal([30_000u], Published("a"));
        Assert.Equal([30_001u, 30_002u], Published("b"));
        Assert.Equal([30_001u, 30_002u], Get<SwarmTask>("t").Endpoint.Ports.Select(p => p.PublishedPort));

        await ChangeAsync<Service>("b", s => s.Spec.Endpoint.Ports.Add(Port(82)));
        await AllocateAsync();
        Assert.Equal([30_001u, 30_002u, 30_003u], Published("b"));
    }

    [Fact]
    public async Task A_port_in_use_keeps_the_tasks_new_with_the_reason_until_it_is_free()
    {
        await HaveAsync(Service("a", Port(80, 8080)));
        await AllocateAsync();
        await HaveAsync(Service("b", Port(80, 8080)), NewTask("t", "b"));

        await AllocateAsync();
        Assert.Equal(TaskState.New, Get<SwarmTask>("t").Status.State);
        Assert.Equal("port '8080' is already in use by another service as an ingress port", Get<SwarmTask>("t").Status.Err);
        Assert.Empty((await AllocateAsync()).OfType<ServiceAllocation>());

        await _store.UpdateAsync(tx => tx.Remove<Service>("a"), TestContext.Current.CancellationToken);
        await AllocateAsync();
        Assert.Equal(TaskState.Pending, Get<SwarmTask>("t").Status.State);
        Assert.Equal("", Get<SwarmTask>("t").Status.Err);
        Assert.Equal([8080u], Published("b"));
    }

    [Fact]
    public async Task Protocols_have_their_own_ports_and_host_mode_ports_are_taken_as_they_are()
    {
        await HaveAsync(
            Service("tcp", Port(53, 53)),
            Service("udp", Port(53, 53, Protocol.Udp)),
            Service(
                "host", Port(80, 53, mode: PublishMode.Host), Port(81, 30_000, mode: PublishMode.Host), Port(82, mode: PublishMode.Host)),
            Service("dynamic", Port(80)));

        await AllocateAsync();

        Assert.Equal([53u], Published("tcp"));
        Assert.Equal([53u], Published("udp"));
        Assert.Equal([53u, 30_000u, 0u], Published("host"));
        Assert.Equal([30_001u], Published("dynamic"));
    }

    [Fact]
    public async Task A_port_that_a_service_releases_is_free()
    {
        await HaveAsync(Service("a", Port(80, 8080)));
        await AllocateAsync();
        await ChangeAsync<Service>("a", s => s.Spec.Endpoint.Ports.Clear());
        await AllocateAsync();
        await HaveAsync(Service("b", Port(80, 8080)));

        await AllocateAsync();

        Assert.Empty(Published("a"));
        Assert.Equal([8080u], Published("b"));
    }

    [Fact]
    public async Task Networks_are_numbered_as_SwarmKit_numbers_them()
    {
        await HaveAsync(Net("one"), Net("two"), Net("ingress").With(n => n.Spec.Ingress = true), Net("own").With(n => n.Spec.Ipam = new()
        {
            Configs = { new IPAMConfig { Subnet = "192.168.7.0/24", Gateway = "192.168.7.254" } },
        }));

        await AllocateAsync();

        Assert.Equal("overlay 10.0.1.0/24 10.0.1.1 4097", Text("one"));
        Assert.Equal("overlay 10.0.2.0/24 10.0.2.1 4098", Text("two"));
        Assert.Equal("overlay 10.0.0.0/24 10.0.0.1 4096", Text("ingress"));
        Assert.Equal("overlay 192.168.7.0/24 192.168.7.254 4099", Text("own"));

        string Text(string id)
        {
            Network n = Get<Network>(id);
            return $"{n.DriverState.Name} {n.Ipam.Configs[0].Subnet} {n.Ipam.Configs[0].Gateway} "
                + $"{n.DriverState.Options[OverlayNetworks.VxlanOption]}";
        }
    }

    [Fact]
    public async Task The_clusters_own_pools_are_used()
    {
        await HaveAsync(
            new Cluster
            {
                Id = "c",
                Spec = new() { Annotations = new() { Name = "default" } },
                DefaultAddressPool = { "172.20.0.0/23" },
                SubnetSize = 25,
            });
        await HaveAsync(Net("a"), Net("b"), Net("c1"), Net("d"));
        await HaveAsync(
            Service("web").With(s => s.Spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "d" })), NewTask("t", "web"));

        await AllocateAsync();

        Assert.Equal("172.20.0.128/25", Get<Network>("a").Ipam.Configs[0].Subnet);
        Assert.Equal("172.20.1.128/25", Get<Network>("c1").Ipam.Configs[0].Subnet);
        Assert.Null(Get<Network>("d").DriverState);
        Assert.Equal(
            "network d: the cluster's default address pools have no free subnet; specify a subnet or remove a network",
            Get<SwarmTask>("t").Status.Err);

        await _store.UpdateAsync(tx => tx.Remove<Network>("a"), TestContext.Current.CancellationToken);
        await AllocateAsync();
        Assert.Equal("172.20.0.128/25", Get<Network>("d").Ipam.Configs[0].Subnet);
        Assert.Equal(TaskState.Pending, Get<SwarmTask>("t").Status.State);
    }

    [Fact]
    public async Task A_fixed_address_is_kept_from_others_and_is_shared_only_by_the_tasks_of_one_slot()
    {
        var subnet = new IPAMConfig { Subnet = "10.5.0.0/29", Reserved = { ["skep.fixed.10.5.0.2"] = "10.5.0.2" } };
        await HaveAsync(Net("net").With(n => n.Spec.Ipam = new() { Configs = { subnet } }), Service("web"), Service("dns"));
        await HaveAsync(On("net", NewTask("first", "web")));
        await AllocateAsync();
        await HaveAsync(Fixed("old", "dns"));
        await AllocateAsync();

        await HaveAsync(Fixed("new", "dns"), Fixed("rival", "web"));
        await AllocateAsync();

        string[] tasks = ["first", "old", "new"];
        Assert.Equal(["10.5.0.3/29", "10.5.0.2/29", "10.5.0.2/29"], tasks.Select(id => Get<SwarmTask>(id).Networks[0].Addresses[0]));
        Assert.Contains("is in use", Get<SwarmTask>("rival").Status.Err, StringComparison.Ordinal);

        static SwarmTask Fixed(string id, string service) => NewTask(id, service).With(static task =>
        {
            task.Slot = 1;
            task.Spec.Networks.Add(new NetworkAttachmentConfig { Target = "net", Addresses = { "10.5.0.2" } });
        });
    }

    [Fact]
    public async Task A_subnet_that_overlaps_is_refused()
    {
        await HaveAsync(Net("a"));
        await AllocateAsync();
        await HaveAsync(Net("b").With(n => n.Spec.Ipam = new() { Configs = { new IPAMConfig { Subnet = "10.0.0.0/16" } } }));
        await HaveAsync(NewTask("t", "").With(t => t.Spec.Networks.Add(new NetworkAttachmentConfig { Target = "b" })));

        await AllocateAsync();

        Assert.Equal("network b: subnet 10.0.0.0/16 overlaps with subnet 10.0.1.0/24 of another network", Get<SwarmTask>("t").Status.Err);
    }

    [Fact]
    public async Task Services_and_tasks_get_addresses_that_are_freed_when_they_end()
    {
        await HaveAsync(Net("net"));
        await HaveAsync(Service("web").With(s => s.Spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "net" })));
        await HaveAsync(
            NewTask("t1", "web").With(t => t.Spec.Networks.Add(new NetworkAttachmentConfig { Target = "net", Aliases = { "www" } })),
            On("net", NewTask("t2", "web")));

        await AllocateAsync();

        Assert.Equal("10.0.1.2/24", Get<Service>("web").Endpoint.VirtualIps.Single().Addr);
        NetworkAttachment attachment = Get<SwarmTask>("t1").Networks.Single();
        Assert.Equal(["10.0.1.3/24"], attachment.Addresses);
        Assert.Equal(["www"], attachment.Aliases);
        Assert.Equal("overlay", attachment.Network.DriverState.Name);
        Assert.Equal(["10.0.1.4/24"], Get<SwarmTask>("t2").Networks.Single().Addresses);

        await ChangeAsync<SwarmTask>("t1", t => t.Status.State = TaskState.Failed);
        await HaveAsync(
            NewTask("t3", "web").With(
                t => t.Spec.Networks.Add(new NetworkAttachmentConfig { Target = "net", Addresses = { "10.0.1.3" } })));
        await AllocateAsync();
        Assert.Equal(["10.0.1.3/24"], Get<SwarmTask>("t3").Networks.Single().Addresses);
    }

    [Fact]
    public async Task A_Docker_Engine_worker_has_an_address_on_the_networks_of_its_tasks_for_as_long_as_they_run()
    {
        Node docker = A.Node("docker");
        docker.Description.Engine.Labels.Clear();
        await HaveAsync(docker, A.Node("skep"), Net("net"), On("net", NewTask("t1", "")), On("net", NewTask("t2", "")));
        await AllocateAsync();
        Assert.Empty(Get<Node>("docker").Attachments);

        await ChangeAsync<SwarmTask>("t1", t => (t.NodeId, t.Status.State) = ("docker", TaskState.Assigned));
        await ChangeAsync<SwarmTask>("t2", t => (t.NodeId, t.Status.State) = ("skep", TaskState.Assigned));
        await AllocateAsync();

        NetworkAttachment attachment = Get<Node>("docker").Attachments.Single();
        Assert.Equal("net", attachment.Network.Id);
        Assert.Equal(["10.0.1.4/24"], attachment.Addresses);
        Assert.Empty(Get<Node>("skep").Attachments);
        Assert.Empty(await AllocateAsync());

        await ChangeAsync<SwarmTask>("t1", t => t.Status.State = TaskState.Complete);
        await AllocateAsync();
        Assert.Empty(Get<Node>("docker").Attachments);
    }

    [Fact]
    public async Task A_network_without_addresses_left_says_so_and_is_not_written_again_and_again()
    {
        Node docker = A.Node("docker");
        docker.Description.Engine.Labels.Clear();
        await HaveAsync(docker, Net("net").With(n => n.Spec.Ipam = new() { Configs = { new IPAMConfig { Subnet = "10.5.0.0/30" } } }));
        await HaveAsync(On("net", NewTask("t1", "")), On("net", NewTask("t2", "")));
        await AllocateAsync();
        Assert.Equal(["10.5.0.2/30"], Get<SwarmTask>("t1").Networks.Single().Addresses);
        Assert.Equal(
            "network net has no free address in subnet 10.5.0.0/30 (2 addresses); the gateway, each service and each task take one: "
            + "scale down its services, or move them to a network that is created with a larger --subnet",
            Get<SwarmTask>("t2").Status.Err);

        await ChangeAsync<SwarmTask>("t1", t => (t.NodeId, t.Status.State) = ("docker", TaskState.Assigned));

        Assert.Empty(await AllocateAsync());
    }

    [Fact]
    public async Task A_network_with_IPv6_gets_a_unique_local_subnet_and_one_address_of_each_family_for_tasks_and_services()
    {
        await HaveAsync(A.Engine("docker"), Net("a").With(n => n.Spec.Ipv6Enabled = true), Net("b").With(n => n.Spec.Ipv6Enabled = true));
        await HaveAsync(Service("web").With(s => s.Spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "a" })));
        await HaveAsync(On("a", NewTask("t", "web")));

        await AllocateAsync();

        string subnet = Get<Network>("a").Ipam.Configs[1].Subnet;
        Assert.Matches("^fd[0-9a-f]{2}(:[0-9a-f]{1,4}){2}:1::/64$", subnet);
        Assert.EndsWith(":2::/64", Get<Network>("b").Ipam.Configs[1].Subnet, StringComparison.Ordinal);
        Assert.Null(OverlayNetworks.WhyUnsupported(Get<Network>("a")));
        Assert.Equal(["10.0.1.2/24", $"{subnet[..^3]}2/64"], Get<Service>("web").Endpoint.VirtualIps.Select(v => v.Addr));
        Assert.Equal(["10.0.1.3/24", $"{subnet[..^3]}3/64"], Get<SwarmTask>("t").Networks.Single().Addresses);
        Assert.Empty(await AllocateAsync());

        Endpoint before = Get<Service>("web").Endpoint;
        await ChangeAsync<Service>("web", s => s.Spec.Endpoint.Ports.Add(Port(80)));
        await ChangeAsync<SwarmTask>("t", t => (t.NodeId, t.Status.State) = ("docker", TaskState.Assigned));
        await AllocateAsync();
        Assert.Equal(before.VirtualIps, Get<Service>("web").Endpoint.VirtualIps);
        Assert.Equal(["10.0.1.4/24"], Get<Node>("docker").Attachments.Single().Addresses);
    }

    [Fact]
    public async Task A_network_that_names_only_an_IPv6_subnet_also_gets_an_IPv4_one()
    {
        await HaveAsync(Net("net").With(n => n.Spec.Ipam = new() { Configs = { new IPAMConfig { Subnet = "fd00:1::/64" } } }));
        await HaveAsync(
            NewTask("t", "").With(t => t.Spec.Networks.Add(new NetworkAttachmentConfig { Target = "net", Addresses = { "fd00:1::9" } })));

        await AllocateAsync();

        Assert.Equal(["10.0.1.2/24", "fd00:1::9/64"], Get<SwarmTask>("t").Networks.Single().Addresses);
    }

    [Fact]
    public async Task A_network_that_a_release_allocated_gets_no_further_subnet()
    {
        await HaveAsync(A.Overlay("net").With(n => n.Spec.Ipv6Enabled = true), On("net", NewTask("t", "")));

        await AllocateAsync();

        Assert.Single(Get<Network>("net").Ipam.Configs);
        Assert.Equal(["10.0.1.2/24"], Get<SwarmTask>("t").Networks.Single().Addresses);
    }

    [Fact]
    public async Task Default_subnets_avoid_the_addresses_of_nodes()
    {
        await HaveAsync(Net("net"), A.Node("n").With(n =>
        {
            n.Status.Addr = "10.0.1.7";
            n.ManagerStatus = new() { Addr = "10.0.2.7:4242" };
            n.Description.Engine.Labels[DataPathLabels.Endpoint] = "10.0.3.7:4789";
            n.Description.Engine.Labels[DataPathLabels.Addresses] = "fd00::7,10.0.4.7";
        }));

        await AllocateAsync();

        Assert.Equal("10.0.5.0/24", Get<Network>("net").Ipam.Configs.Single().Subnet);
    }

    [Fact]
    public async Task The_address_that_was_released_last_is_reused_last_also_by_a_new_leader()
    {
        await HaveAsync(Net("net").With(n => n.Spec.Ipam = new() { Configs = { new IPAMConfig { Subnet = "10.5.0.0/29" } } }));
        await HaveAsync([.. Enumerable.Range(2, 4).Select(i => On("net", NewTask($"t{i}", "")))]);
        await AllocateAsync();
        await ChangeAsync<SwarmTask>("t5", t => t.Status.State = TaskState.Failed);
        await ChangeAsync<SwarmTask>("t3", t => t.Status.State = TaskState.Failed);
        string[] next = ["u1", "u2", "u3"];
        await HaveAsync([.. next.Select(id => On("net", NewTask(id, "")))]);

        await AllocateAsync();

        Assert.Equal(["10.5.0.6/29", "10.5.0.5/29", "10.5.0.3/29"], next.Select(id => Get<SwarmTask>(id).Networks[0].Addresses[0]));
    }

    [Fact]
    public async Task Assignments_stay_reserved_after_a_restart()
    {
        await HaveAsync(
            Net("net"),
            Service("a", Port(80)).With(s => s.Spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "net" })),
            On("net", NewTask("t1", "a")));
        await AllocateAsync();

        // AllocateAsync builds its core from the store each time, as a new leader does.
        await HaveAsync(Net("net2"), Service("b", Port(80)), On("net", NewTask("t2", "a")));
        await AllocateAsync();

        Assert.Equal([30_000u], Published("a"));
        Assert.Equal([30_001u], Published("b"));
        Assert.Equal("10.0.2.0/24", Get<Network>("net2").Ipam.Configs[0].Subnet);
        Assert.Equal(["10.0.1.4/24"], Get<SwarmTask>("t2").Networks.Single().Addresses);
    }

    [Fact]
    public async Task The_error_names_a_missing_network()
    {
        await HaveAsync(NewTask("t", "").With(t => t.Spec.Networks.Add(new NetworkAttachmentConfig { Target = "nowhere" })));

        await AllocateAsync();

        Assert.Equal("network nowhere not found", Get<SwarmTask>("t").Status.Err);
    }

    [Fact]
    public async Task An_allocation_for_a_changed_object_is_undone_and_repeated()
    {
        await HaveAsync(Service("a", Port(80)));
        AllocatorCore core = _store.Read(AllocatorCore.From);
        List<Skep.Manager.Allocation.Allocation> decided = core.Decide();
        (_, StoreSubscription since) = _store.ReadAndSubscribe(_ => 0);
        await ChangeAsync<Service>("a", s => s.Spec.Endpoint.Ports[0].PublishedPort = 8080);

        await _store.UpdateAsync(tx => Assert.False(decided.Single().TryWrite(tx, new())), TestContext.Current.CancellationToken);
        core.TakeBack(decided.Single());
        Assert.True(since.Commits.TryRead(out StoreCommit? commit));
        Assert.True(core.Note(commit.Changes.Single()));

        Assert.Equal(8080u, Assert.IsType<ServiceAllocation>(core.Decide().Single()).Endpoint.Ports.Single().PublishedPort);
    }

    public void Dispose() => _store.Dispose();

    private static Service Service(string id, params PortConfig[] ports) => new()
    {
        Id = id,
        Spec = new() { Annotations = new() { Name = id }, Task = new(), Endpoint = new() { Ports = { ports } } },
    };

    private static PortConfig Port(
        uint target, uint published = 0, Protocol protocol = Protocol.Tcp, PublishMode mode = PublishMode.Ingress) =>
        new() { TargetPort = target, PublishedPort = published, Protocol = protocol, PublishMode = mode };

    private static Network Net(string id) => new() { Id = id, Spec = new() { Annotations = new() { Name = id } } };

    private static SwarmTask NewTask(string id, string service) => A.Task(id, service, state: TaskState.New);

    private static SwarmTask On(string network, SwarmTask task) =>
        task.With(t => t.Spec.Networks.Add(new NetworkAttachmentConfig { Target = network }));

    private IEnumerable<uint> Published(string service) => Get<Service>(service).Endpoint.Ports.Select(p => p.PublishedPort);

    private T Get<T>(string id)
        where T : class, Skep.Api.IStoreObject => _store.Read(v => v.Get<T>(id))!;

    private Task<ulong> HaveAsync(params Skep.Api.IStoreObject[] objects) => _store.UpdateAsync(
        tx =>
        {
            foreach (Skep.Api.IStoreObject o in objects)
            {
                switch (o)
                {
                    case Node n: tx.Create(n); break;
                    case Service s: tx.Create(s); break;
                    case Network net: tx.Create(net); break;
                    case Cluster c: tx.Create(c); break;
                    case SwarmTask t: tx.Create(t); break;
                }
            }
        },
        TestContext.Current.CancellationToken);

    private Task<ulong> ChangeAsync<T>(string id, Action<T> change)
        where T : class, Skep.Api.IStoreObject => _store.UpdateAsync(
        tx =>
        {
            var copy = (T)tx.Get<T>(id)!.Copy();
            change(copy);
            tx.Update(copy);
        },
        TestContext.Current.CancellationToken);

    private async Task<List<Skep.Manager.Allocation.Allocation>> AllocateAsync()
    {
        List<Skep.Manager.Allocation.Allocation> decided = _store.Read(AllocatorCore.From).Decide();
        await _store.BatchAsync(
            decided,
            (tx, allocation) => Assert.True(allocation.TryWrite(tx, Timestamp.FromDateTime(DateTime.UnixEpoch))),
            TestContext.Current.CancellationToken);
        return decided;
    }
}

internal static class Changed
{
    public static Service With(this Service service, Action<Service> change)
    {
        Service copy = service.Clone();
        change(copy);
        return copy;
    }

    public static Network With(this Network network, Action<Network> change)
    {
        Network copy = network.Clone();
        change(copy);
        return copy;
    }

    public static SwarmTask With(this SwarmTask task, Action<SwarmTask> change) => A.With(task, change);
}
