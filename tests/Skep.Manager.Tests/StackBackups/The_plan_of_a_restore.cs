using Docker.Swarmkit.V1;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Tests.Volumes;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Volumes;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.Tests.StackBackups;

/// <summary>A stack has the volumes "rows" and "files".</summary>
[Slow]
[Collection<WithRealAgents>]
public sealed class The_plan_of_a_restore : StackWithBackups
{
    // The check for two writers on a node would count a reader too.
    public The_plan_of_a_restore() => OnTick = () => Array.ForEach(Nodes, Report);

    private static StackService DbService => StormStack.WithVolume("db", "db:1", replicas: 1);

    private static ProjectDirectory FilesOnFirstNode => new()
    {
        Volume = "shop_files",
        Name = "./files",
        Kind = ProjectDirectory.Types.Kind.Bind,
        Path = StormStack.Directory,
        NodeId = "n1",
    };

    [Fact]
    public Task Warns_that_intact_data_goes_back_too() => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();

        Assert.Single(PlanWarnings(), static text => text.Contains("also intact ones", StringComparison.Ordinal));
    });

    [Fact]
    public Task Names_a_volume_that_it_takes_out_of_use() => TestThread.StartAsync(() =>
    {
        DeployAndBackUp();
        Deploy([StormStack.WithVolume("web", "web:1", replicas: 1, "uploads")]);
        Run(2);

        Assert.Equal(
            "volume uploads is in use now, but not in the restored stack; it keeps its data",
            Assert.Single(PlanWarnings(), static text => text.Contains("in use now", StringComparison.Ordinal)));
    });

    [Theory]
    [InlineData(false, "", "n1")]
    [InlineData(false, "n3", "n3")]
    [InlineData(true, "", "n2")]
    [InlineData(true, "n3", "n2")]
    public Task Gives_a_directory_that_the_stack_no_longer_binds_a_node_where_its_service_can_run(
        bool mountsVolumeToo, string requested, string expected) => TestThread.StartAsync(() =>
    {
        BackUpWithDirectoryOnFirstNode(mountsVolumeToo);
        Succeed(Shop.Of(DbService));
        Assert.Empty(Finish(Move("n2")));

        RestoreStackResponse restore = RequestRestore(requested);

        Assert.Equal(["n2", expected], restore.Volumes.Select(static volume => volume.NodeId));
        Assert.Empty(Finish(restore.Operation));
        RunUntil(() => Deployment.State == Deployment.Types.State.Succeeded);
        Assert.Equal([expected], NodesAllowedFor("uploads"));
        Assert.Equal(["n1"], NodesAllowedFor("gateway"));
    });

    [Fact]
    public Task Is_refused_until_the_volumes_of_the_services_that_share_a_directory_are_on_one_node() => TestThread.StartAsync(() =>
    {
        StackService[] services = [StormStack.WithVolume("web", "web:1", replicas: 1, "pages"), DbService];
        Disks.Data[("n1", StormStack.Directory)] = 1;
        Succeed(Shop.Of([.. services.Select(static service => service.Clone().With(BindOnFirstNode))]));
        Assert.Empty(Finish(BackUpStack()));
        Succeed(Shop.Of(services));
        Assert.Empty(Finish(Move("n2")));

        Assert.EndsWith("swarmctl volume move pages n2", Refused(() => RequestRestore()));

        Assert.Empty(Finish(Request(static (api, call) => api.Move(new() { Volume = "pages", NodeId = "n2" }, call))));
        Assert.Empty(Finish(RestoreStack()));

        static void BindOnFirstNode(ServiceSpec spec)
        {
            spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n1";
            spec.Task.Container.Mounts.Add(new StormStack().WithBind.Spec.Task.Container.Mounts);
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Is_refused_until_a_renamed_service_is_removed_if_its_path_is_on_several_nodes(bool moves) => TestThread.StartAsync(() =>
    {
        BackUpPathOnTwoNodes();
        Succeed(Shop.Of(BindOn("n1", "left"), BindOn("n2", "renamed")));
        Cluster.Set("n2", moves ? NodeSpec.Types.Availability.Drain : NodeSpec.Types.Availability.Active);
        Run(2);

        Assert.EndsWith("swarmctl service rm shop_renamed", Refused(() => RequestRestore()));

        Cluster.Write(static tx => tx.Remove<Service>(tx.ByName<Service>("shop_renamed")!.Id));
        RestoreStackResponse restore = RequestRestore();
        Assert.Equal(["n1", moves ? "n3" : "n2"], restore.Volumes.Select(static volume => volume.NodeId).Order());
        Assert.Empty(Finish(restore.Operation));
    });

    [Fact]
    public Task Checks_each_directory_of_one_path_against_the_constraints_of_its_own_services() => TestThread.StartAsync(() =>
    {
        Disks.Data[("n1", StormStack.Directory)] = Disks.Data[("n2", StormStack.Directory)] = 1;
        StackService right = BindOn("n2", "right").With(static spec => StackNodes.Constrain(spec, "n2"));
        Succeed(Shop.Of(OnFirstNode(BindOn("n1", "left")), right));
        Assert.Empty(Finish(BackUpStack()));
        Succeed(Shop.Of(Shop.Service("gateway")));

        RestoreStackResponse restore = RequestRestore();

        Assert.Equal(["n1", "n2"], restore.Volumes.Select(static volume => volume.NodeId).Order());
        Assert.Empty(Finish(restore.Operation));
    });

    [Fact]
    public Task Is_refused_if_two_directories_would_get_one_path_on_one_node() => TestThread.StartAsync(() =>
    {
        BackUpPathOnTwoNodes();
        Cluster.Drain("n2");
        Run(2);

        Assert.Contains("would replace each other", Refused(() => RequestRestore("n1")), StringComparison.Ordinal);

        Assert.Empty(Finish(RequestRestore("n3").Operation));
    });

    [Theory]
    [InlineData("n1", "n2")]
    [InlineData("n2", "n1")]
    public Task Keeps_a_lost_nodes_directory_off_the_node_of_another(string lost, string remaining) => TestThread.StartAsync(() =>
    {
        BackUpPathOnTwoNodes();
        Succeed(Shop.Of(Shop.Service("gateway").With(static spec => StackNodes.Constrain(spec, "n3"))));
        Cluster.Drain(lost);

        Assert.Equal([remaining, "n3"], RequestRestore().Volumes.Select(static volume => volume.NodeId).Order());
    });

    [Fact]
    public Task Returns_a_directory_that_is_bound_now_to_the_volume_that_the_backup_has() => TestThread.StartAsync(() =>
    {
        StackService inVolume = StormStack.WithVolume("uploads", "uploads:1", replicas: 1, "files");
        Succeed(Shop.Of(inVolume));
        Assert.Empty(Finish(BackUpStack()));
        StackSpec bound = Shop.Of(BindOn("n1", "uploads"));
        string volume = inVolume.Spec.Task.Container.Mounts[0].Source;
        bound.Directories.Add(new ProjectDirectory(FilesOnFirstNode) { Volume = volume, IsChosen = true });
        Disks.Data[("n1", StormStack.Directory)] = 9;
        Succeed(bound);

        RestoreStackResponse response = RequestRestore();

        Assert.Empty(response.Plan.AllErrors());
        Assert.Empty(Finish(response.Operation));
        RunUntil(() => Deployment.State == Deployment.Types.State.Succeeded);
        Assert.Empty(Cluster.Store.Read(static view => DirectoryLookup.BoundBy(view, "shop")));
        Assert.Empty(HostBinds.PathsOf(Cluster.Store.Read(static view => view.ByName<Service>("shop_uploads"))!.Spec.Task));
        Assert.Equal(9, Disks.Data[("n1", StormStack.Directory)]);
    });

    protected override void Write()
    {
    }

    private protected override IVolumeSession Intercept(IVolumeSession session, VolumeSessionRequest request) => session;

    private protected override BindSearch FindDirectories(List<Node> nodes, IEnumerable<string> paths)
    {
        List<BindSource> sources =
            [.. paths.Select(static path => new BindSource { Path = path, Kind = BindSource.Types.Kind.Directory, HasData = true })];
        return new([.. nodes.Select(node => new BindHolder(node, sources))], [], Unchecked: []);
    }

    private static StackService OnFirstNode(StackService service) => service.With(static spec => StackNodes.Constrain(spec, "n1"));

    private static StackService BindOn(string node, string name) =>
        new StormStack { Uploads = name }.WithBind.With(spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = node);

    private void BackUpPathOnTwoNodes()
    {
        Disks.Data[("n1", StormStack.Directory)] = Disks.Data[("n2", StormStack.Directory)] = 1;
        Succeed(Shop.Of(BindOn("n1", "left"), BindOn("n2", "right")));
        Assert.Empty(Finish(BackUpStack()));
    }

    private IEnumerable<string> NodesAllowedFor(string service) =>
        StackNodes.ConstraintsOf(Cluster.Store.Read(view => view.ByName<Service>($"shop_{service}"))!.Spec);

    private void BackUpWithDirectoryOnFirstNode(bool mountsVolumeToo)
    {
        StackService uploads = new StormStack().WithBind.With(spec =>
        {
            spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n1";
            spec.Task.Container.Mounts.Add(mountsVolumeToo ? [new Mount(DbService.Spec.Task.Container.Mounts[0]) { Readonly = true }] : []);
        });
        StackSpec stack = Shop.Of(OnFirstNode(DbService), OnFirstNode(uploads), OnFirstNode(Shop.Service("gateway")));
        stack.Directories.Add(FilesOnFirstNode);
        Disks.Data[("n1", StormStack.Directory)] = 1;
        Succeed(stack);
        stack.Services[0] = mountsVolumeToo ? stack.Services[0] : DbService;
        Succeed(stack);
        Assert.Empty(Finish(BackUpStack()));
    }

    private void Succeed(StackSpec stack)
    {
        Assert.Empty(StartDeployment(stack, prune: true).Plan.AllErrors());
        RunUntil(() => Deployment.State == Deployment.Types.State.Succeeded);
        Run(2);
    }

    private List<string> PlanWarnings() => [.. RequestRestore().Plan.Warnings.Select(static warning => warning.Message)];

    private void DeployAndBackUp()
    {
        Deploy([StormStack.WithVolume("db", "db:1", replicas: 1, "rows"), StormStack.WithVolume("web", "web:1", replicas: 1, "files")]);
        Run(2);
        Assert.Empty(Finish(BackUpStack()));
    }
}
