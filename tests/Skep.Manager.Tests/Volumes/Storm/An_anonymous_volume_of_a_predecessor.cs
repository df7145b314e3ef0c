using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Stacks;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

[Collection<WithRealAgents>]
public sealed class An_anonymous_volume_of_a_predecessor : AgentCluster
{
    private const string Cache = SimulatedContainer.ImagePath;

    private static readonly string OfCompose = new('c', 64);

    private static StackService Renamed => Shop.Service("renamed", "cache:2");

    [Fact]
    public Task Goes_to_a_renamed_service_once_the_file_names_it_as_advised() => RunAsync(() =>
    {
        DeployCache();

        string error = Assert.Single(StartDeployment(Renamed, prune: true).Plan.AllErrors());

        Assert.StartsWith("it would start without the data that service shop_cache has in /cache", error, StringComparison.Ordinal);
        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(Follow(error, Renamed), prune: true).State);
        RunUntilWritten(Cache);
    });

    [Fact]
    public Task Goes_from_Compose_to_the_stack_once_the_file_names_it_as_advised() => RunAsync(() =>
    {
        LeaveVolumeOfCompose();
        StackService cache = Shop.Service("cache", "cache:1");

        string error = Assert.Single(StartDeployment(cache).Plan.AllErrors());

        Assert.Contains("its container of Compose on node n3 has in /cache", error, StringComparison.Ordinal);
        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(Follow(error, cache)).State);
        Assert.Equal("n3", NodeOfTask("cache"));
    });

    [Fact]
    public Task Has_one_writer_when_the_earlier_file_undoes_a_failed_rename() => RunAsync(() =>
    {
        DeployCache();
        string error = Assert.Single(StartDeployment(Renamed, prune: true).Plan.AllErrors());
        Assert.Equal(Deployment.Types.State.Failed, Deploy([Follow(error, Renamed), Shop.Service("web", "crash")], prune: true).State);

        StackService earlier = new(Shop.Service("cache", "cache:1")) { KeepsReplicas = true };
        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(earlier, prune: true).State);

        RunUntilWritten(Cache);
    });

    [Fact]
    public Task Is_not_replaced_by_an_anonymous_volume_in_the_file() => RunAsync(() =>
    {
        LeaveVolumeOfCompose();
        var anonymous = new Mount { Type = Mount.Types.Type.Volume, Target = Cache };

        StackPlan plan = StartDeployment(Shop.Service("cache").With(spec => spec.Task.Container.Mounts.Add(anonymous))).Plan;

        Assert.Contains(OfCompose, Assert.Single(plan.AllErrors()), StringComparison.Ordinal);
    });

    [Fact]
    public Task Is_left_behind_by_a_cache() => RunAsync(() =>
    {
        LeaveVolumeOfCompose();
        Acknowledged[Cache] = 0;

        Deploy(Shop.Service("cache", "cache:1").With(static spec => spec.Annotations.Labels[SkepLabels.Volumes.Name] = SkepLabels.PerNode));

        RunUntilWritten(Cache);
    });

    [Fact]
    public Task Gets_a_warning_if_another_volume_takes_its_path() => RunAsync(() =>
    {
        LeaveVolumeOfCompose();

        StackPlan plan = StartDeployment(StormStack.WithVolume("cache", "cache:1", 1, "cache")).Plan;

        Assert.Empty(plan.AllErrors());
        Assert.Contains(OfCompose, Assert.Single(plan.Of("cache").Warnings).Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task Is_named_when_its_service_is_pruned_and_does_not_concern_another_image() => RunAsync(() =>
    {
        DeployCache();

        StackPlan plan = StartDeployment(Shop.Service("web"), prune: true).Plan;

        Assert.Empty(plan.AllErrors());
        Assert.Matches("^its data from /cache stays in volume [0-9a-f]{64}", Assert.Single(plan.Of("cache").Warnings).Message);
    });

    private static StackService Follow(string advice, StackService service)
    {
        Match declared = Regex.Match(advice, @"mount ""(\S+):(\S+)"", and declare \1: \{name: (\w+), external: true}");
        var mount = new Mount { Type = Mount.Types.Type.Volume, Source = declared.Groups[3].Value, Target = declared.Groups[2].Value };
        return service.With(spec => spec.Task.Container.Mounts.Add(mount));
    }

    private void DeployCache()
    {
        Deploy(Shop.Service("cache", "cache:1"));
        Run(5);
    }

    private void LeaveVolumeOfCompose()
    {
        Disks.Data[("n3", OfCompose)] = Acknowledged[Cache] = 7;
        Agents["n3"].Engine.OfCompose[OfCompose] = new() { Project = Shop.Name, Service = "cache", Path = Cache };
        ReportAll();
    }
}
