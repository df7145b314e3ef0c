using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Stacks;

/// <summary>It has run with three.</summary>
public sealed class A_replicated_service_with_fewer_members
{
    private readonly StackCluster _c = new();

    public A_replicated_service_with_fewer_members()
    {
        _c.Manager.Write(FinalizedRelease.Write);
        foreach (string id in (string[])["n1", "n2", "n3"])
        {
            _c.Manager.Change(id, static node => node.Description.Engine.Labels[LabelLevel.EngineLabel] = $"{SkepLabels.Level}");
        }
        _c.Succeed(WithMembers(3));
    }

    private List<SwarmTask> Members => [.. _c.Manager.Wanted(_c.Service("db")!.Id).OrderBy(static task => task.Slot)];

    [Fact]
    public void Is_deployed_while_all_run() => _c.Succeed(WithMembers(1));

    [Fact]
    public void Is_refused_while_one_that_would_stay_is_not_healthy()
    {
        _c.Manager.Set(Members[0].NodeId, NodeStatus.Types.State.Down);

        Assert.Contains("member 1 would stay although it is not healthy", Assert.Single(_c.Plan(WithMembers(2)).AllErrors()));
    }

    [Fact]
    public void Keeps_its_first_slots_although_one_fails_meanwhile()
    {
        _c.Manager.Set(Members[0].NodeId, NodeStatus.Types.State.Down);

        _c.Manager.Update(static spec => spec.Replicated.Replicas = 1, _c.Service("db")!.Id);
        _c.Manager.Run(30);

        Assert.Equal([1ul], Members.Select(static task => task.Slot).Distinct());
    }

    [Theory]
    [InlineData(3, "lower their number with swarmctl stack deploy")]
    [InlineData(0, "start with 3 replicas")]
    public void Is_refused_outside_a_deployment(ulong before, string advice)
    {
        _c.Manager.Update(spec => spec.Replicated.Replicas = before, _c.Service("db")!.Id);
        Service stored = _c.Service("db")!;
        var request = new UpdateServiceRequest
        {
            ServiceId = stored.Id,
            ServiceVersion = stored.Meta.Version,
            Spec = new(stored.Spec) { Replicated = new() { Replicas = 1 } },
        };
        var errors = new SpecErrors();

        _c.Manager.Write(tx => new Admission(tx, errors, new()).UpdateServiceDirectly(request));

        Assert.Contains(advice, Assert.Single(errors.All).Message);
    }

    [Fact]
    public void Is_refused_as_a_rollback_while_one_that_would_stay_is_not_healthy()
    {
        _c.Succeed(WithMembers(1));
        _c.Succeed(WithMembers(3));
        _c.Manager.Set(Members[0].NodeId, NodeStatus.Types.State.Down);
        Service stored = _c.Service("db")!;
        var request = new UpdateServiceRequest { ServiceId = stored.Id, ServiceVersion = stored.Meta.Version, Spec = stored.Spec };
        request.Rollback = UpdateServiceRequest.Types.Rollback.Previous;
        var errors = new SpecErrors();

        _c.Manager.Write(tx => new Admission(tx, errors, new()).UpdateServiceDirectly(request));

        Assert.Contains("member 1 would stay although it is not healthy", Assert.Single(errors.All).Message);
    }

    [Fact]
    public void Is_refused_after_the_removal_of_its_stack_until_all_have_run_again()
    {
        RemoveStack();

        Assert.Matches("data-2.*data-3.* start with 3 replicas", Assert.Single(_c.Plan(WithMembers(1)).AllErrors()));

        _c.Succeed(WithMembers(3));
        _c.Succeed(WithMembers(1));
    }

    [Fact]
    public void Is_refused_while_it_is_stopped()
    {
        _c.Manager.Update(static spec => spec.Annotations.Labels["skep.stopped"] = StoppedServices.Stopped, _c.Service("db")!.Id);
        _c.Manager.Run(30);

        Assert.Contains("the latest data may be in data-3,", Assert.Single(_c.Plan(WithMembers(2)).AllErrors()));
        Assert.Empty(_c.Plan(WithMembers(3)).AllErrors());
    }

    [Fact]
    public void Is_deployed_once_the_other_volumes_are_deleted()
    {
        RemoveStack();
        _c.Manager.Write(static tx => Array.ForEach(["data-2", "data-3"], name => StoredVolumes.Put(tx, new() { Name = name })));

        _c.Succeed(WithMembers(1));
    }

    private static StackSpec WithMembers(ulong count) => Shop.Of(Shop.Service("db").With(spec =>
    {
        spec.Annotations.Labels["skep.replicated"] = "true";
        spec.Replicated = new() { Replicas = count };
        spec.Task.Placement = new() { MaxReplicas = 1 };
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = "data-{{.Task.Slot}}", Target = "/data" });
    }));

    private void RemoveStack()
    {
        _c.Remove();
        _c.Manager.Run(30);
    }
}
