using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.Manager.Tests.Control;
using Skep.Manager.Why;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Manager.Tests.Why;

/// <summary><c>why</c> and the trial before a deployment name the same cause and the same fix.</summary>
public sealed class A_service_whose_network_fits_no_node : IDisposable
{
    private readonly ControlCluster _cluster = new();
    private readonly SharedFleet _fleet = new();
    private readonly WhyExplainer _why;
    private readonly ServiceSpec _spec = ControlCluster.ServiceSpec();

    public A_service_whose_network_fits_no_node()
    {
        _why = new(_cluster.Store, new(), _fleet, _cluster.Time);
        _cluster.Change<Node>(ControlCluster.ManagerId, static n => n.Spec.Availability = NodeSpec.Types.Availability.Drain);
        _cluster.Add(A.Node("skep").WithDataPath());
        _spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "back" });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Because_it_is_encrypted(bool isGlobal)
    {
        _cluster.Add(A.Overlay("back", "encrypted"));
        if (isGlobal)
        {
            _spec.Global = new();
        }

        await ExpectAsync(
            "requires a node that encrypts its traffic (network back is encrypted); host-skep: a Skep node that does not",
            "Encrypt the traffic between nodes: swarmctl cluster update default --encrypt-traffic.");
    }

    [Theory]
    [InlineData("0.3.0", "nft is missing: install nftables", "no data path: nft is missing: install nftables", "Give the node a data path")]
    [InlineData("0.2.0", "", "no data path: Skep 0.2.0 has none", "Upgrade the node: swarmctl cluster upgrade.")]
    public async Task Because_the_node_has_no_data_path(string version, string unavailable, string cause, string fix)
    {
        _cluster.Add(A.Overlay("back"));
        _cluster.Change<Node>("skep", n =>
        {
            n.Description.Engine.Labels.Remove(DataPathLabels.Endpoint);
            n.Description.Engine.Labels[SkepMark.EngineLabel] = version;
            n.Description.Engine.Labels[DataPathLabels.Unavailable] = unavailable;
        });

        await ExpectAsync($"requires a data path (overlay network back); host-skep: {cause}", fix);
    }

    [Fact]
    public async Task Because_built_in_services_need_a_data_path()
    {
        _spec.Task.Networks.Clear();
        _spec.Annotations.Labels["skep.uses"] = "coordination";
        _cluster.Change<Node>("skep", static n =>
        {
            n.Description.Engine.Labels.Remove(DataPathLabels.Endpoint);
            n.Description.Engine.Labels[LabelLevel.EngineLabel] = "2";
            n.Description.Engine.Labels[DataPathLabels.Unavailable] = "not root";
        });

        await ExpectAsync("requires a data path (label skep.uses); host-skep: no data path: not root", "Give the node a data path");

        Reason unserved = (await _why.WhyService(new() { Service = "web" }, null!)).Service.Reasons[^1];
        Assert.StartsWith("label skep.uses lists coordination, but no node serves it", unserved.Summary, StringComparison.Ordinal);
        Assert.Equal("Run swarmd --coordination 2181 on a manager with Skep 0.3 or later", unserved.Mend);
    }

    [Fact]
    public async Task Because_it_is_in_use_on_Docker_Engines_and_the_service_has_an_ingress_port()
    {
        UseOnEngine();
        _spec.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80, PublishedPort = 8080 } } };

        await ExpectAsync(
            "requires a Docker Engine (network back is in use on Docker Engines); host-skep: a Skep node",
            "Network back needs Docker Engines, and ingress ports need Skep nodes: publish the port in host mode, or stop all tasks on "
            + "network back and start this service first.");
    }

    [Fact]
    public async Task Because_it_is_in_use_on_a_Docker_Engine_that_is_paused()
    {
        UseOnEngine();
        _cluster.Change<Node>("engine", static n => n.Spec.Availability = NodeSpec.Types.Availability.Pause);

        Service service = await ExpectAsync("network back is in use on Docker Engines", "A network stays on one kind of node.");

        WhySnapshot snapshot = new(_cluster.Store, new(), _fleet, () => [.. _fleet.Read(static f => f.Nodes)], _cluster.Time.GetUtcNow());
        Assert.Equal("swarmctl node activate host-engine", FixFinder.For(service, snapshot, _cluster.Store).Single().Command);
    }

    [Fact]
    public async Task Is_listed_as_waiting_if_it_is_global_and_was_first_listed_before_the_scheduler_ran()
    {
        UseOnEngine();
        (_spec.Global, _spec.Task.Placement) = (new(), new() { Constraints = { "node.id==skep" } });
        await _cluster.CreateService(_spec);
        _why.Digest.Services(static _ => true);

        _fleet.Set(_cluster.Store.Read(SchedulerCore.From).Fleet);

        Assert.Equal(ServiceRow.Types.State.Waiting, Assert.Single(_why.Digest.Services(static _ => true)).State);
    }

    [Fact]
    public async Task Is_tried_on_one_kind_of_node_also_if_the_network_is_only_planned()
    {
        _cluster.Add(A.Engine("engine"));
        _fleet.Set(_cluster.Store.Read(SchedulerCore.From).Fleet);
        _spec.Replicated.Replicas = 2;
        _spec.Task.Placement = new() { MaxReplicas = 1 };
        ServiceSpec second = _spec.Clone();
        second.Annotations.Name = "db";
        second.Task.Placement.Constraints.Add("node.id==engine");
        PlanRequest request = new()
        {
            Networks = { new NetworkSpec { Annotations = new() { Name = "back" } } },
            Services = { new PlannedService { Spec = _spec }, new PlannedService { Spec = second } },
        };

        PlanResponse plan = await new PlansService(_cluster.Store, _fleet, _cluster.Time).Plan(request, Support.Call.From("manager"));

        Assert.Equal([1UL, 0UL], plan.Services.Select(static s => s.Fit.FittingTasks));
        Assert.Contains("network back is in use on Skep nodes", plan.Services[1].Fit.Reason.Summary, StringComparison.Ordinal);
    }

    public void Dispose() => _cluster.Dispose();

    private void UseOnEngine()
    {
        _cluster.Add(A.Overlay("back"));
        _cluster.Add(A.Engine("engine"));
        _cluster.Add(A.Task("other", "", "engine", TaskState.Running).AttachedTo(A.Overlay("back")));
    }

    private async Task<Service> ExpectAsync(string cause, string fix)
    {
        _fleet.Set(_cluster.Store.Read(SchedulerCore.From).Fleet);
        Reason tried = (await _why.WillFit(new() { Spec = _spec }, null!)).Reason;
        Service service = await _cluster.CreateService(_spec);
        if (_spec.Global is null)
        {
            _cluster.Add(NewTask.Of(service, null, SlotKey.Numbered(1), TaskState.Running, "t", _cluster.Time.GetUtcNow())
                .AttachedTo([.. _spec.Task.Networks.Select(n => _cluster.Get<Network>(n.Target))])
                .With(static t => t.Status.State = TaskState.Pending));
        }
        Reason explained = (await _why.WhyService(new() { Service = "web" }, null!)).Service.Reasons[0];
        Assert.All([tried, explained], reason =>
        {
            Assert.Contains(cause, reason.Summary, StringComparison.Ordinal);
            Assert.StartsWith(fix, reason.Mend, StringComparison.Ordinal);
        });
        return service;
    }
}
