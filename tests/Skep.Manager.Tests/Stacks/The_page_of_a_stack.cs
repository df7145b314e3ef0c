using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Stacks;

public sealed class The_page_of_a_stack
{
    private readonly StackCluster _c = new();

    [Fact]
    public void Has_the_dependencies_of_each_service()
    {
        _c.Succeed(Shop.Usual());

        IEnumerable<string> Needs(StackService declared) => declared.DependsOn.Select(static d => $"{d.Service} {d.Condition}");
        Assert.All(Shop.Usual().Services, declared => Assert.Equal(
            Needs(declared),
            Needs(new() { DependsOn = { _c.Deployment.Steps.Single(step => step.Service == declared.Spec.Annotations.Name).DependsOn } })));
        Assert.NotEmpty(_c.Deployment.Step("web").DependsOn);
    }

    [Fact]
    public void Counts_a_service_that_crashes_as_failing_as_the_list_does()
    {
        _c.Deploy(Shop.Of(Shop.Service("web"), Shop.Service("api", "crash")));
        _c.Manager.Run(30);

        Assert.Equal((2u, 1u, 1u), (_c.Get().Summary.Services, _c.Get().Summary.ReadyServices, _c.Get().Summary.FailingServices));
        Assert.Equal(_c.Get().Summary, Assert.Single(_c.List()));
    }

    [Fact]
    public void Shows_a_team_only_the_volumes_that_its_stack_owns()
    {
        var mount = new Mount { Type = Mount.Types.Type.Volume, Source = "data", Target = "/data", VolumeOptions = new() };
        mount.VolumeOptions.Labels.Add(Shop.Named("data").Labels);
        _c.Succeed(Shop.Of(Shop.Service("db").With(spec =>
        {
            spec.Annotations.Labels["team"] = "a";
            spec.Task.Container.Mounts.Add(mount);
        })));

        Assert.Equal(["shop_db"], Assert.Single(Assert.Single(VolumesFor()).Copies).Services);
        Assert.Empty(VolumesFor($"{StackLabels.Namespace}={Shop.Name}"));

        _c.Manager.Write(static tx =>
            SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack(Shop.Name), new() { Name = Shop.Name, TrustedVolumes = { "data" } }));
        Assert.Single(VolumesFor($"{StackLabels.Namespace}={Shop.Name}"));
        Assert.Empty(VolumesFor("team=a"));
    }

    private IList<LocalVolume> VolumesFor(params string[] labels) =>
        _c.Stacks.Get(new() { Name = Shop.Name, AnyLabel = { labels }, WithVolumes = true }, StackCluster.Call).Result.LocalVolumes;
}
