using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Tests.Support;
using Skep.TestObjects;
using static Skep.Offers.Tests.Support.LittleCluster;
using static Skep.Offers.Tests.Support.TestFramework;
using Kind = Skep.Mesos.Scheduler.Call.Types.Type;

namespace Skep.Offers.Tests.Allocation;

public sealed class Offers_to_frameworks
{
    private readonly LittleCluster _c = new();

    [Fact]
    public void Have_what_services_leave_free()
    {
        _c.AddServiceTasks("web", 1, cpus: 1.5, change: t => t.Publishing(31_005, PortConfig.Types.PublishMode.Host));
        _c.Change(tx => tx.Create(
            new Service { Id = "mesh", Spec = new(), Endpoint = new() { Ports = { new PortConfig { PublishedPort = 31_000 } } } }));

        Offer offer = _c.Subscribe().Offer;

        Assert.Equal((2.5, 8192, 1024), (Amount(offer, "cpus"), Amount(offer, "mem"), Amount(offer, "disk")));
        Assert.Equal([(31_001ul, 31_004ul), (31_006, 32_000)], offer.Resources[^1].Ranges.Range.Select(r => (r.Begin, r.End)));
    }

    [Fact]
    public void Are_taken_back_when_a_service_needs_their_resources()
    {
        TestFramework f = _c.Subscribe();
        Offer first = f.Offer;

        _c.AddServiceTasks("web", 1, cpus: 3);

        Assert.Equal((1, 1), (_c.Placed("web"), f.Offered("cpus")));
        Assert.Contains(f.Events, e => first.Id.Equals(e.Rescind?.OfferId));
    }

    [Fact]
    public void Cannot_be_accepted_once_the_scheduler_has_given_their_resources_away()
    {
        var c = new LittleCluster { SettlesByItself = false };
        TestFramework f = c.Subscribe(change: With(Capability.PartitionAware));
        c.Settle();
        c.AddServiceTasks("web", 1, cpus: 3);
        c.RunScheduler();

        f.Launch("late", cpus: 2);

        StatusUpdate update = Assert.Single(f.TakeUpdates());
        Assert.Equal((RunState.TaskDropped, StatusReason.ReasonInvalidOffers), (update.State, update.Reason));
    }

    [Fact]
    public void Stop_on_a_node_where_a_larger_task_of_a_service_waits()
    {
        TestFramework f = _c.Subscribe();
        f.Accept(f.Offer, LaunchOf([.. Enumerable.Range(1, 4).Select(i => Task(f.Offer, $"t{i}"))]));
        _c.AddServiceTasks("web", 1, cpus: 2);

        _c.Report("t1", TaskState.Complete);
        Assert.Empty(f.Offers);
        Assert.Equal(["role *: 1 node: held for a pending service"], Reasons(f));
        _c.Report("t2", TaskState.Complete);
        _c.Report("t3", TaskState.Complete);

        Assert.Equal((1, 1), (_c.Placed("web"), f.Offered("cpus")));
    }

    [Fact]
    public void Continue_beside_a_service_that_would_fit_nowhere()
    {
        TestFramework f = _c.Subscribe();
        f.Launch("t");

        _c.AddServiceTasks("huge", 1, cpus: 64);

        Assert.Equal(3, f.Offered("cpus"));
    }

    [Fact]
    public void Come_again_when_their_filter_ends()
    {
        TestFramework f = _c.Subscribe();
        f.Decline(f.Offer, refuseSeconds: 30);

        _c.Advance(29);
        Assert.Equal(["role *: 1 node: declined by it"], Reasons(f));
        _c.Advance(1);

        Assert.Equal(4, f.Offered("cpus"));
    }

    [Fact]
    public void Pass_a_filter_once_they_have_grown_or_the_attributes_have_changed()
    {
        TestFramework f = _c.Subscribe();
        f.Accept([f.Offer], 1000, LaunchOf(Task(f.Offer, "t")));
        Assert.Empty(f.Offers);

        _c.Report("t", TaskState.Complete);
        f.Decline(f.Offer, 1000);
        _c.ChangeNode("n1", n => n.Spec.Annotations.Labels["rack"] = "r1");

        Assert.Contains(f.Offer.Attributes, a => a is { Name: "rack", Text.Value: "r1" });
    }

    [Fact]
    public void End_with_SUPPRESS_and_return_with_REVIVE_despite_filters()
    {
        TestFramework f = _c.Subscribe();
        f.Call(new() { Type = Kind.Suppress });
        f.Decline(f.Offer, 1000);
        f.Call(new() { Type = Kind.Revive, Revive = new() { Roles = { "not-mine" } } });
        Assert.Empty(f.Offers);

        f.Call(new() { Type = Kind.Revive });

        Assert.Single(f.Offers);
    }

    [Fact]
    public void Go_to_another_framework_after_60_seconds_without_a_response()
    {
        (TestFramework mute, TestFramework other) = (_c.Subscribe(), _c.Subscribe());

        _c.Advance(59);
        Assert.Equal((1, 0), (mute.Offers.Count, other.Offers.Count));
        _c.Advance(1);

        Assert.Equal((0, 1), (mute.Offers.Count, other.Offers.Count));
    }

    [Fact]
    public void End_with_a_node_that_goes_down()
    {
        TestFramework f = _c.Subscribe();

        _c.ChangeNode("n1", n => n.Status.State = NodeStatus.Types.State.Down);

        Assert.Empty(f.Offers);
        Assert.Contains(f.Events, e => e.Failure?.AgentId.Value == "n1");
    }

    [Fact]
    public void Of_a_node_with_GPUs_need_the_capability_and_give_a_task_its_own()
    {
        _c.ChangeNode("n1", n => n.Description.Resources.Generic.Add(
            ((string[])["a", "b"]).Select(id => new GenericResource { NamedResourceSpec = new() { Kind = "NVIDIA-GPU", Value = id } })));
        Assert.Empty(_c.Subscribe().Offers);
        TestFramework f = _c.Subscribe(change: With(Capability.GpuResources));

        f.Launch("t", change: t => t.Resources.Add(Scalar("gpus", 1)));

        Assert.Equal(1, f.Offered("gpus"));
        Assert.Equal("a", Assert.Single(_c.TaskOf("t").AssignedGenericResources).NamedResourceSpec.Value);
    }

    [Fact]
    public void Have_the_ports_and_the_disk_that_labels_of_the_node_name()
    {
        _c.ChangeNode("n1", n => n.Spec.Annotations.Labels.Add(
            new Dictionary<string, string> { ["skep.offers.ports"] = "8000-8009", [NodeTraits.DiskLabel] = "2g" }));

        Offer offer = _c.Subscribe().Offer;

        Assert.Equal((2048, Ports(8000, 8009).Ranges), (Amount(offer, "disk"), offer.Resources[^1].Ranges));
    }

    [Fact]
    public void Name_their_role_only_for_a_framework_with_several()
    {
        TestFramework plain = _c.Subscribe("a");
        Assert.Null(plain.Offer.AllocationInfo);
        plain.Decline(plain.Offer);

        TestFramework multi = _c.Subscribe(change: info =>
        {
            info.ClearRole();
            info.Roles.Add(["b", "c"]);
            With(Capability.MultiRole, Capability.ReservationRefinement)(info);
        });

        Assert.All(multi.Offer.Resources, r => Assert.Equal(("b", false), (r.AllocationInfo.Role, r.HasRole)));
    }

    [Fact]
    public void Stay_within_the_limit_of_the_role_which_services_share()
    {
        _c.SetRole("eng", r => r.LimitNanoCpus = 3 * Cpu);
        TestFramework f = _c.Subscribe("eng/batch");
        Assert.Equal(3, f.Offered("cpus"));

        _c.AddServiceTasks("web", 1, cpus: 1, role: "eng/web");
        f.Launch("t", cpus: 2);

        Assert.Empty(f.Offers);
        Assert.StartsWith("role eng/batch: eng has reached its limit of 3 CPUs", Assert.Single(Reasons(f)), StringComparison.Ordinal);
    }

    [Fact]
    public void Have_what_is_kept_for_their_role_however_much_services_want()
    {
        _c.SetRole("*", r => r.KeepNanoCpus = Cpu);
        _c.AddServiceTasks("web", 10, cpus: 1);

        Assert.Equal((3, 0, 1), (_c.Placed("web"), _c.Subscribe("other").Offered("cpus"), _c.Subscribe().Offered("cpus")));
    }

    private IEnumerable<string> Reasons(TestFramework f) => _c.Master.Offering.Explain(_c.Master.Books.Frameworks[f.Info.Id.Value]);
}
