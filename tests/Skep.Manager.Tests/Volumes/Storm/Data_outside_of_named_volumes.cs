using Docker.Swarmkit.V1;
using Skep.Manager.Control;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Tests.Stacks;
using Skep.Scheduling;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

[Collection<WithRealAgents>]
public sealed class Data_outside_of_named_volumes : AgentCluster
{
    private const string Cache = SimulatedContainer.ImagePath;

    private readonly StormStack _file = new();

    [Fact]
    public Task An_unwritten_volume_of_the_image_pins_nothing() => RunAsync(() =>
    {
        SavesAtStop = true;
        Deploy(_file.Cache);
        string lost = NodeOfTask("cache");

        Agents[lost].Engine.KillAll();
        Agents[lost].Disconnect();
        Cluster.Set(lost, NodeStatus.Types.State.Down);

        RunUntil(() => Containers.Any());
        Assert.DoesNotContain(Cache, AdviceFor("cache"), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_written_one_pins_the_service_without_a_restart_or_a_revision_until_it_is_declared_a_cache() => RunAsync(() =>
    {
        Deploy(_file.Cache);
        Run(5);
        string home = NodeOfTask("cache");
        Assert.Single(Cluster.Tasks(IdOf("cache")));
        Assert.True(Cluster.Store.Read(view =>
            ServiceRevisions.IsUpToDate(view, Cluster.Service(IdOf("cache")), ServiceRevisions.Stored.Find(view, IdOf("cache"))!)));
        Assert.Equal(PlannedObject.Types.Action.None, StartDeployment(_file.Cache).Plan.Objects.Single().Action);
        Assert.Matches($"written to {Cache}, .* stays on node {home} .*skep.volumes=per-node", AdviceFor("cache"));

        Cluster.Drain(home);
        Run(10);
        Assert.Empty(Containers);

        Acknowledged[Cache] = 0;
        Deploy(_file.Cache.With(static spec => spec.Annotations.Labels[SkepLabels.Volumes.Name] = SkepLabels.PerNode));
        RunUntilWritten(Cache);
    });

    [Fact]
    public Task Further_replicas_get_volumes_of_their_own() => RunAsync(() =>
    {
        Deploy(_file.Cache);
        Run(5);
        Service service = Cluster.Service(IdOf("cache")).Clone();
        service.Spec.Replicated.Replicas = 3;

        Assert.Single(LocalVolumes.TiedTo(service, LocalVolumes.NextTask(service, slot: 1)));
        Assert.Empty(LocalVolumes.MountedBy(LocalVolumes.NextTask(service, slot: 2)));
    });

    [Fact]
    public Task A_client_cannot_name_the_volumes_that_a_service_keeps() => RunAsync(() =>
    {
        string foreign = $"1:{new string('a', 64)}:/stolen";

        Deploy(Shop.Service("thief").With(spec => spec.Annotations.Labels[SkepLabels.ImageVolumes.Name] = foreign));

        Assert.Empty(Assert.Single(Containers).Mounts);
    });

    [Fact]
    public Task A_service_from_an_earlier_release_gets_a_warning_whose_advice_keeps_its_data() => RunAsync(() =>
    {
        // Its volume lies inside the named one, as that of a database that is mounted one level too high.
        StackService service = StormStack.WithVolume("cache", "cache:1", 1).With(static s => s.Task.Container.Mounts[0].Target = "/");
        Cluster.Write(tx => tx.Create(new Service { Id = "old", Spec = service.Spec, SpecVersion = new() }));
        Run(8);

        Assert.Contains($"writes to {Cache}, a volume of its image that is deleted", AdviceFor("cache"), StringComparison.Ordinal);
        Assert.Contains("--force --label-add skep.image-volumes=keep", AdviceFor("cache"), StringComparison.Ordinal);
        Assert.Contains("is deleted when its task stops", Refused(Backup), StringComparison.Ordinal);

        Change("cache", static spec =>
        {
            spec.Task.ForceUpdate++;
            spec.Annotations.Labels[SkepLabels.ImageVolumes.Name] = SkepLabels.Keep;
        });
        Run(8);

        RunUntilWritten(Cache);
        VolumeOperation backup = Backup();
        Assert.Empty(Finish(backup));
        Assert.Contains($"lacks the files in {Cache}", Assert.Single(Ended(backup)!.Warnings), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_bind_waits_for_a_choice_among_several_nodes_with_data() => RunAsync(() =>
    {
        Disks.Data[("n2", StormStack.Directory)] = 3;
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath] = 7;

        StartDeployment(_file.WithBind);
        Run(5);

        Assert.Matches(@"several nodes have data in /srv/files: n2 \(n2\), n3 \(n3\)\. .*skep.bind-node=NODE_ID", AdviceFor("uploads"));
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n3");
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_bind_is_not_created_while_a_node_that_may_have_it_is_down() => RunAsync(() =>
    {
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath] = 7;
        Agents["n3"].Disconnect();
        Cluster.Set("n3", NodeStatus.Types.State.Down);

        StartDeployment(_file.WithBind);
        Run(5);
        Assert.Single(Disks.Data);

        Cluster.Set("n3", NodeStatus.Types.State.Ready);
        Agents["n3"].Connect();
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_bind_that_has_vanished_starts_over_only_on_request() => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads");
        Agents[home].Engine.KillAll();
        _ = Disks.Unmount((home, StormStack.Directory));
        Run(10);

        Assert.Matches($"directory /srv/files is missing on node {home}.*skep.bind-node=any", Assert.Single(Problems));
        Acknowledged[StormStack.FilesPath] = 0;
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = SkepLabels.AnyNode);
        RunUntilWritten(StormStack.FilesPath);
        Assert.Empty(Problems);
    });

    [Fact]
    public Task Replicas_follow_the_volume_that_another_service_has_pinned() => RunAsync(() =>
    {
        Deploy((_file with { Readers = 1 }).Services[..2]);

        Deploy((_file with { Readers = 3 }).Services[..2]);

        Assert.Equal([NodeOfTask("db")], Cluster.Running(IdOf("web")).Select(static task => task.NodeId).Distinct());
        Assert.Empty(Finish(Move(Nodes.First(node => node != NodeOfTask("db")))));
        RunUntil(() => Containers.Count() == 4);
    });

    [Fact]
    public Task Volumes_that_a_later_service_needs_together_are_placed_together() => RunAsync(() =>
    {
        StackService backup = StormStack.WithVolume("backup", "tar:1", 1, "rows", "files").After("db").After("app")
            .With(static spec => spec.Task.Container.Mounts.ToList().ForEach(static mount => mount.Readonly = true));

        Deployment deployment = Deploy(
            [StormStack.WithVolume("db", "db:1", 1, "rows"), StormStack.WithVolume("app", "app:1", 1, "files"), backup]);

        Assert.Equal(Deployment.Types.State.Succeeded, deployment.State);
    });

    [Fact]
    public Task A_volume_does_not_pass_between_two_servers_that_stay_in_the_file() => RunAsync(() =>
    {
        Deploy([StormStack.WithVolume("blue", "db:1", 1), StormStack.WithVolume("green", "db:1", 1, "other")]);

        DeployStackResponse swap =
            StartDeployment([StormStack.WithVolume("blue", "db:1", 1, "third"), StormStack.WithVolume("green", "db:1", 1)]);

        Assert.Contains("swarmctl service scale shop_blue=0", Assert.Single(swap.Plan.AllErrors()).ToString(), StringComparison.Ordinal);
    });

    private string NodeOfTask(string service) => Cluster.Running(IdOf(service))[0].NodeId;

    private void Change(string name, Action<ServiceSpec> change)
    {
        Service service = Cluster.Service(IdOf(name));
        UpdateServiceRequest request = new() { ServiceId = service.Id, ServiceVersion = service.Meta.Version, Spec = service.Spec.Clone() };
        change(request.Spec);
        Cluster.Write(tx => Assert.NotNull(new Admission(tx, new(), new()).UpdateService(request)));
    }
}
