using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Pins;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;
using UpdateOrder = Docker.Swarmkit.V1.UpdateConfig.Types.UpdateOrder;

namespace Skep.Manager.Tests.Volumes;

[Collection<WithRealAgents>]
public sealed class A_volume_of_the_image : AgentCluster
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
        Assert.Matches($"node {lost} is down, and had reported no write to {Cache}", AdviceFor("cache"));
        Assert.Equal("The service may lack data that an earlier task has written", Assert.Single(ProblemsOfData()));

        Cluster.Set(lost, NodeStatus.Types.State.Ready);
        Agents[lost].Connect();
        Run(20);
        Assert.DoesNotContain(Cache, AdviceFor("cache"), StringComparison.Ordinal);
        Assert.Empty(ProblemsOfData());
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
    public Task The_slot_that_remains_after_scaling_down_keeps_it_alone() => RunAsync(() =>
    {
        Deploy(_file.Cache);
        Run(5);
        KeptVolume kept = Assert.Single(ImageVolumes.Of(Cluster.Service(IdOf("cache")).Spec));
        Service service = Cluster.Service(IdOf("cache"));
        Cluster.Write(tx => ServiceData.SetLabel(tx, service, SkepLabels.ImageVolumes, $"{kept with { Slot = 2 }}"));

        Agents[NodeOfTask("cache")].Engine.KillAll();
        RunUntilWritten(Cache);

        Assert.Equal([kept], ImageVolumes.Of(Cluster.Service(IdOf("cache")).Spec));
    });

    [Fact]
    public Task A_further_replica_that_remains_after_scaling_down_does_not_replace_it() => RunAsync(() =>
    {
        Deploy(_file.Cache);
        Run(5);
        string home = NodeOfTask("cache");
        KeptVolume kept = Assert.Single(ImageVolumes.Of(Cluster.Service(IdOf("cache")).Spec));
        Cluster.Drain(home);
        RunUntil(() => !Containers.Any());

        // The replica has a volume of its own.
        (long writes, Acknowledged[Cache]) = (Acknowledged[Cache], 0);
        Change("cache", static spec => spec.Replicated.Replicas = 2);
        RunUntilWritten(Cache);
        Change("cache", static spec => spec.Replicated.Replicas = 1);
        RunUntil(() => !Containers.Any());

        Acknowledged[Cache] = writes;
        Cluster.Set(home, NodeSpec.Types.Availability.Active);
        RunUntilWritten(Cache);
        Assert.Equal(kept.Name, Assert.Single(ImageVolumes.Of(Cluster.Service(IdOf("cache")).Spec)).Name);
    });

    [Fact]
    public Task Start_first_gets_a_warning_for_it_and_for_a_bind() => RunAsync(() =>
    {
        StackService[] services = [_file.Cache, _file.WithBind];
        Deploy(services);
        Run(5);

        StackPlan plan = StartDeployment(
            [.. services.Select(static s => s.With(static spec => spec.Update = new() { Order = UpdateOrder.StartFirst }))]).Plan;

        Assert.Contains(plan.Of("cache").Warnings, static w => w.Message.Contains("write to directory /cache", StringComparison.Ordinal));
        Assert.Contains(plan.Of("uploads").Warnings, static w => w.Message.Contains("/srv/files at the same", StringComparison.Ordinal));
    });

    [Fact]
    public Task A_label_that_an_earlier_release_has_stored_mounts_no_foreign_volume() => RunAsync(() =>
    {
        ServiceSpec spec = Shop.Service("thief").Spec;
        spec.Annotations.Labels[SkepLabels.ImageVolumes.Name] = $"1:{new string('a', 64)}:/stolen";
        Cluster.Write(tx => tx.Create(new Service { Id = "old", Spec = spec, SpecVersion = new() }));

        Run(5);

        Assert.Empty(Containers);
        Assert.Contains("which the service has not written", AdviceFor("thief"), StringComparison.Ordinal);
    });

    [Fact]
    public Task What_was_written_during_a_downgrade_is_kept_after_the_next_upgrade() => RunAsync(() =>
    {
        Deploy(_file.Cache);
        Run(5);
        Service service = Cluster.Service(IdOf("cache"));
        string node = NodeOfTask("cache");

        // The earlier release ignores the label, and its task starts with a new volume.
        Cluster.Write(tx => ServiceData.SetLabel(tx, service, SkepLabels.Volumes, SkepLabels.PerNode));
        Agents[node].Engine.KillAll();
        Acknowledged[Cache] = 0;
        RunUntilWritten(Cache);
        string task = Cluster.Running(service.Id)[0].Id;
        Cluster.Write(tx => tx.Update(new Service(tx.Get<Service>(service.Id)!) { Spec = service.Spec }));

        Run(10);
        Assert.Equal(task, Cluster.Running(service.Id)[0].Id);
        string earlier = Assert.Single(ImageVolumes.Of(service.Spec)).Name;
        Assert.DoesNotContain(earlier, AdviceFor("cache"), StringComparison.Ordinal);
        ReportAll();
        Assert.True(Disks.Identities[(node, earlier)].IsSuperseded);
        Agents[NodeOfTask("cache")].Engine.KillAll();
        RunUntilWritten(Cache);
    });

    [Fact]
    public Task What_was_written_during_a_downgrade_is_awaited_while_its_node_is_down() => RunAsync(() =>
    {
        Deploy(_file.Cache);
        Run(5);
        Service service = Cluster.Service(IdOf("cache"));
        string home = NodeOfTask("cache");
        Cluster.Write(tx => ServiceData.SetLabel(tx, service, SkepLabels.Volumes, SkepLabels.PerNode));
        Cluster.Drain(home);
        Agents[home].Engine.KillAll();
        Acknowledged[Cache] = 0;
        RunUntilWritten(Cache);
        Run(1);
        string other = NodeOfTask("cache");

        Agents[other].Disconnect();
        Cluster.Set(home, NodeSpec.Types.Availability.Active);
        Cluster.Write(tx => tx.Update(new Service(tx.Get<Service>(service.Id)!) { Spec = service.Spec }));
        Cluster.Set(other, NodeStatus.Types.State.Down);
        Run(20);

        Assert.Contains("may have newer data", AdviceFor("cache"), StringComparison.Ordinal);
        Cluster.Set(other, NodeStatus.Types.State.Ready);
        Agents[other].Connect();
        Run(40);
        RunUntilWritten(Cache);
    });

    [Fact]
    public Task A_write_during_an_upgrade_pins_the_service_once_the_last_manager_is_upgraded() => RunAsync(() =>
    {
        var old = new Node { Id = "old", Role = NodeRole.Manager, Spec = new() { DesiredRole = NodeRole.Manager }, Description = new() };
        StartDeployment(_file.Cache);
        RunUntil(() => Containers.Any());
        Cluster.Write(tx => tx.Create(old));
        Run(5);
        Assert.Contains("is deleted with each task", AdviceFor("cache"), StringComparison.Ordinal);

        Cluster.Write(static tx => tx.Remove<Node>("old"));
        Run(35);

        Assert.Contains("stays on node", AdviceFor("cache"), StringComparison.Ordinal);
    });

    [Fact]
    public Task After_an_upgrade_it_pins_nothing_until_that_is_finalized() => RunAsync(() =>
    {
        Cluster.Write(static tx => tx.Remove<Resource>("skep.finalized-release.v1.cluster"));
        Deploy(_file.Cache);
        Run(5);
        Assert.Empty(ImageVolumes.Of(Cluster.Service(IdOf("cache")).Spec));
        Assert.Contains("To keep it: swarmctl cluster finalize-upgrade", AdviceFor("cache"), StringComparison.Ordinal);

        Cluster.Write(FinalizedRelease.Write);
        Run(35);

        Assert.Contains("stays on node", AdviceFor("cache"), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_write_that_a_lost_node_could_not_report_is_kept_and_named_when_it_returns(bool isTaskDeleted) => RunAsync(() =>
    {
        (string lost, string volume) = LoseNodeBeforeItsReport();
        string task = Cluster.Tasks(IdOf("cache")).Single(task => task.NodeId == lost).Id;
        Change("cache", static spec => spec.Task.ForceUpdate++);
        RunUntil(() => ImageVolumes.Of(Cluster.Service(IdOf("cache")).Spec).Count > 0);
        if (isTaskDeleted)
        {
            Cluster.Write(tx => tx.Remove<SwarmTask>(task));
        }

        Cluster.Set(lost, NodeStatus.Types.State.Ready);
        Agents[lost].Connect();
        Run(20);

        Assert.Contains($"another task has written to {Cache} on node {lost}", AdviceFor("cache"), StringComparison.Ordinal);
        Assert.Equal("The service lacks data that an earlier task has written", Assert.Single(ProblemsOfData()));

        SavesAtStop = false;
        Change("cache", static spec => spec.Replicated.Replicas = 0);
        RunUntil(() => !Containers.Any());
        Acknowledged[Cache] = 1;
        Change("cache", spec =>
        {
            spec.Replicated.Replicas = 1;
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = volume, Target = Cache });
        });
        RunUntilWritten(Cache);
        Assert.Empty(ProblemsOfData());
    });

    [Theory]
    [InlineData("scaled up")]
    [InlineData("changed to start first")]
    [InlineData("removed")]
    public Task A_write_that_a_lost_node_could_not_report_is_kept_although_the_service_was(string change) => RunAsync(() =>
    {
        (string lost, string volume) = LoseNodeBeforeItsReport();
        if (change == "removed")
        {
            Cluster.Write(tx => tx.Remove<Service>(IdOf("cache")));
        }
        else
        {
            Change("cache", spec =>
            {
                spec.Replicated.Replicas = change == "scaled up" ? 2u : 1u;
                spec.Update = new() { Order = change == "scaled up" ? UpdateOrder.StopFirst : UpdateOrder.StartFirst };
            });
            Assert.Equal("The service may lack data that an earlier task has written", Assert.Single(ProblemsOfData()));
        }
        Run(5);

        Cluster.Set(lost, NodeStatus.Types.State.Ready);
        Agents[lost].Connect();
        Run(20);

        Assert.Equal(1, Disks.Data[(lost, volume)]);
        Assert.NotNull(Cluster.Store.Read(view => StoredVolumes.Find(view, volume)?.CopyOn(lost)));
        Assert.Equal(change == "removed" ? [] : ["The service lacks data that an earlier task has written"], ProblemsOfData());
    });

    [Fact]
    public Task The_warning_about_a_lost_node_outlasts_its_removal_by_a_day() => RunAsync(() =>
    {
        (string lost, _) = LoseNodeBeforeItsReport();

        Cluster.Write(tx =>
        {
            _ = UnreportedWrites.NoteRemoval(tx, tx.Get<Node>(lost)!, Cluster.Now, maxServices: 1);
            tx.Remove<Node>(lost);
        });

        Assert.Contains($"node {lost} was removed, and had reported no write to {Cache}", AdviceFor("cache"), StringComparison.Ordinal);
        Assert.Equal("The service may lack data that an earlier task has written", Assert.Single(ProblemsOfData()));
        Assert.Empty(Cluster.Store.Read(view => VolumeProblems.Find(view, Cluster.Now.AddHours(24))));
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

    private (string Node, string Volume) LoseNodeBeforeItsReport()
    {
        SavesAtStop = true;
        Deploy(_file.Cache);
        (string lost, string volume) = (NodeOfTask("cache"), Assert.Single(Assert.Single(Containers).Mounts).Volume);
        Agents[lost].Disconnect();
        Disks.Data[(lost, volume)] = 1;
        Agents[lost].Engine.KillAll();
        Cluster.Set(lost, NodeStatus.Types.State.Down);
        RunUntil(() => Containers.Any());
        return (lost, volume);
    }

    private List<string> ProblemsOfData() =>
        Cluster.Store.Read(view => VolumeProblems.Find(view, Cluster.Now).ConvertAll(static problem => problem.Show().Summary));
}
