using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Stacks;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

[Collection<WithRealAgents>]
public sealed partial class A_bound_directory : AgentCluster
{
    private readonly StormStack _file = new();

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
    public Task A_task_that_is_placed_on_the_older_of_two_copies_waits_too() => RunAsync(() =>
    {
        Array.ForEach(Nodes, node => Disks.Data[(node, StormStack.Directory)] = 3);
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath] = 7;

        StartDeployment(_file.WithBind);
        Run(5);

        Assert.Contains("several nodes have data", AdviceFor("uploads"), StringComparison.Ordinal);
    });

    [Fact]
    public Task The_choice_is_not_made_by_a_node_that_falls_silent_and_it_opens_an_incident() => RunAsync(() =>
    {
        Disks.Data[("n2", StormStack.Directory)] = 3;
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath] = 7;
        StartDeployment(_file.WithBind);
        Run(5);

        Agents["n3"].Disconnect();

        Assert.Contains("several nodes have data", Assert.Single(ObserveIncidents(seconds: 40)).Summary, StringComparison.Ordinal);
        Assert.Empty(Containers);
    });

    [Fact]
    public Task A_bind_is_not_adopted_while_another_container_writes_to_it() => RunAsync(() =>
    {
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath] = 7;
        Agents["n3"].Engine.ForeignWriter = "shop-uploads-1";

        StartDeployment(_file.WithBind);
        Run(5);
        Assert.Empty(Containers);
        Assert.Contains("container shop-uploads-1 on node n3, which is not a task", AdviceFor("uploads"), StringComparison.Ordinal);

        Agents["n3"].Engine.ForeignWriter = "";
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_shared_bind_does_not_lead_a_service_away_from_its_own_data() => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string other = Nodes.First(node => node != NodeOfTask("uploads"));
        Disks.Data[(other, "/srv/index")] = 7;
        StackService indexer = (_file with { Uploads = "indexer" }).WithBind.With(static spec =>
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/index", Target = "/index" }));

        StartDeployment([_file.WithBind, indexer]);
        Run(5);

        Assert.Contains("several nodes have data", AdviceFor("indexer"), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("/srv/files/", false)]
    [InlineData("/srv//files/./inner", false)]
    [InlineData("/srv", false)]
    [InlineData("/srv/files", true)]
    public Task A_renamed_service_is_recognized_however_it_reaches_the_directory(string path, bool isDevice) => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        Mount mount = isDevice ? VolumeMount("files") : new() { Type = Mount.Types.Type.Bind, Source = path, Target = "/other" };
        mount.VolumeOptions = isDevice ? new() { DriverConfig = new() { Options = { ["o"] = "bind", ["device"] = path } } } : null;

        StackPlan plan = StartDeployment(Shop.Service("renamed").With(spec => spec.Task.Container.Mounts.Add(mount))).Plan;

        Assert.Contains(plan.AllErrors(), static error => error.Contains("still writes to directory /srv", StringComparison.Ordinal));
    });

    [Fact]
    public Task The_same_server_on_the_same_bind_outside_the_stack_gets_a_warning() => RunAsync(() =>
    {
        ServiceSpec earlier = _file.WithBind.Spec;
        earlier.Annotations = new() { Name = "old_uploads" };
        Cluster.Write(tx => tx.Create(new Service { Id = "old", Spec = earlier, SpecVersion = new() }));

        SpecProblem warning = Assert.Single(StartDeployment(_file.WithBind).Plan.Of("uploads").Warnings);

        Assert.StartsWith("service old_uploads already writes to directory /srv/files", warning.Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_renamed_stack_is_refused_until_the_earlier_one_has_stopped() => RunAsync(() =>
    {
        CreateInStackOld();

        string error = Assert.Single(StartDeployment(_file.WithBind).Plan.AllErrors());

        Assert.Matches("^service old_uploads of another stack writes to directory /srv/files .* scale old_uploads=0$", error);
        Cluster.Write(static tx => tx.Update(new Service(tx.Get<Service>("old")!) { Spec = { Replicated = { Replicas = 0 } } }));
        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(_file.WithBind).State);
    });

    [Fact]
    public Task A_second_stack_from_the_same_file_may_run_on_another_node() => RunAsync(() =>
    {
        CreateInStackOld();

        StackService elsewhere = _file.WithBind.With(static spec => spec.Task.Placement = new() { Constraints = { "node.id==n2" } });

        Assert.Empty(StartDeployment(elsewhere).Plan.AllErrors());
    });

    [Fact]
    public Task A_task_that_an_earlier_release_has_started_elsewhere_takes_the_pin_along() => RunAsync(() =>
    {
        Array.ForEach(Nodes, node => Disks.Data[(node, StormStack.Directory)] = 0);
        Cluster.Write(tx => tx.Create(new Service { Id = "old", Spec = _file.WithBind.Spec, SpecVersion = new() }));
        RunUntil(() => Containers.Any());
        SwarmTask task = Cluster.Running("old")[0];
        string pinned = Nodes.First(node => node != task.NodeId);
        Cluster.Write(tx =>
        {
            ServiceData.SetLabel(tx, tx.Get<Service>("old")!, SkepLabels.BindNode, pinned);
            tx.Update(new SwarmTask(tx.Get<SwarmTask>(task.Id)!) { ServiceAnnotations = tx.Get<Service>("old")!.Spec.Annotations });
        });

        Run(3);

        Assert.Equal(task.NodeId, HostBinds.NodeOf(Cluster.Service("old").Spec));
    });

    [Fact]
    public Task Settings_on_every_node_do_not_hide_where_the_data_is() => RunAsync(() =>
    {
        Array.ForEach(Nodes, node => Disks.Data[(node, "/srv/settings")] = Acknowledged["/settings"] = 1);
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath] = 7;

        Deploy(_file.WithBind.With(static spec =>
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/settings", Target = "/settings" })));

        Assert.Equal("n3", NodeOfTask("uploads"));
    });

    [Theory]
    [InlineData("copy")]
    [InlineData("create")]
    [InlineData("move")]
    public Task A_new_path_with_data_on_another_node_is_not_created_and_each_advice_works(string advice) => RunAsync(() =>
    {
        const string Other = "/srv/other";
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads"), holder = Nodes.First(node => node != home);
        Disks.Data[(holder, Other)] = Acknowledged["/other"] = 7;

        Change("uploads", static spec =>
        {
            spec.Annotations.Labels[SkepLabels.BindCreate.Name] = Other;
            spec.Task.Container.Mounts[0] = new() { Type = Mount.Types.Type.Bind, Source = Other, Target = "/other" };
        });
        Run(10);

        Assert.False(Disks.Data.ContainsKey((home, Other)));
        Assert.Matches($"{Other} is missing on node {home}, .* has data on {holder}.*skep.bind-node={holder}", AdviceFor("uploads"));
        if (advice == "move")
        {
            Change("uploads", spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = holder);
        }
        else
        {
            Disks.Data[(home, Other)] = Acknowledged["/other"] = advice == "copy" ? 7 : 0;
        }
        RunUntilWritten("/other");
    });

    [Fact]
    public Task A_new_path_that_no_node_has_is_created() => RunAsync(() =>
    {
        Deploy(_file.WithBind);

        Change("uploads", static spec =>
        {
            spec.Annotations.Labels[SkepLabels.BindCreate.Name] = "/srv/other";
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/other", Target = "/other" });
        });

        RunUntilWritten("/other");
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_rollback_returns_to_the_earlier_node_only_if_no_task_has_started_on_the_new_one(bool starts) => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads");
        string target = Nodes.First(node => node != home);
        Change("uploads", static spec => spec.Replicated.Replicas = 0);
        RunUntil(() => !Containers.Any());
        Disks.Data[(target, StormStack.Directory)] = Acknowledged[StormStack.FilesPath];

        Change("uploads", spec =>
        {
            (spec.Replicated.Replicas, spec.Task.Container.Image) = (1, starts ? "uploads:1" : "missing");
            spec.Annotations.Labels[SkepLabels.BindNode.Name] = target;
        });
        Run(5);
        Cluster.RollBack(IdOf("uploads"));

        Assert.Equal(starts ? target : home, HostBinds.NodeOf(Cluster.Service(IdOf("uploads")).Spec));
    });

    [Fact]
    public Task A_running_task_that_was_never_checked_gets_the_hint_to_pin_it() => RunAsync(() =>
    {
        Array.ForEach(Nodes, node => Disks.Data[(node, StormStack.Directory)] = 0);
        Cluster.Write(tx => tx.Create(new Service { Id = "old", Spec = _file.WithBind.Spec, SpecVersion = new() }));
        RunUntil(() => Containers.Any());
        Cluster.Write(static tx => ServiceData.Stored.Put(tx, "old", new()));

        Run(3);

        Assert.Contains("its next task may start on another", AdviceFor("uploads"), StringComparison.Ordinal);
        Assert.StartsWith(
            "service shop_uploads would restart without its data: it writes to directory /srv/files",
            Assert.Single(PreviewDrain(NodeOfTask("uploads")).Warnings),
            StringComparison.Ordinal);
    });

    [Fact]
    public Task A_job_does_not_run_again_because_its_file_is_translated_with_new_labels() => RunAsync(() =>
    {
        StartDeployment(Shop.Job("migrate"));
        Run(1);

        StackService translated = Shop.Job("migrate").With(static spec => spec.Annotations.Labels[SkepLabels.BindCreate.Name] = "/srv/x");

        Assert.Equal(PlannedObject.Types.Action.None, StartDeployment(translated).Plan.Objects.Single().Action);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_bind_does_not_start_empty_while_a_node_that_may_have_it_is_down(bool existsEverywhere) => RunAsync(() =>
    {
        Array.ForEach(existsEverywhere ? Nodes : [], node => Disks.Data[(node, StormStack.Directory)] = 0);
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath] = 7;
        Agents["n3"].Disconnect();
        Cluster.Set("n3", NodeStatus.Types.State.Down);

        StartDeployment(_file.WithBind);
        Run(5);
        Assert.Empty(Containers);
        Assert.Contains("but may have on n3. To start empty", AdviceFor("uploads"), StringComparison.Ordinal);

        Cluster.Set("n3", NodeStatus.Types.State.Ready);
        Agents["n3"].Connect();
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_bind_that_has_vanished_is_missing_for_a_renamed_service_too() => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads");
        Agents[home].Engine.KillAll();
        Action mount = Disks.Unmount((home, StormStack.Directory));

        StartDeployment((_file with { Uploads = "renamed" }).WithBind, prune: true);
        Run(10);

        Assert.Contains("directory /srv/files is missing", AdviceFor("renamed"), StringComparison.Ordinal);
        mount();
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
        Assert.DoesNotContain("If it is a cache", AdviceFor("uploads"), StringComparison.Ordinal);
        Acknowledged[StormStack.FilesPath] = 0;
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = SkepLabels.AnyNode);
        RunUntilWritten(StormStack.FilesPath);
        Assert.Empty(Problems);
    });

    private void MoveByHand(string target)
    {
        Change("uploads", static spec => spec.Replicated.Replicas = 0);
        RunUntil(() => !Containers.Any());
        Disks.Data[(target, StormStack.Directory)] = Acknowledged[StormStack.FilesPath];
        Change("uploads", spec => (spec.Replicated.Replicas, spec.Annotations.Labels[SkepLabels.BindNode.Name]) = (1, target));
        RunUntilWritten(StormStack.FilesPath);
    }

    private void CreateInStackOld()
    {
        ServiceSpec earlier = _file.WithBind.Spec;
        earlier.Annotations = new() { Name = "old_uploads", Labels = { [StackLabels.Namespace] = "old" } };
        earlier.Annotations.Labels[SkepLabels.BindNode.Name] = "n1";
        Cluster.Write(tx => tx.Create(new Service { Id = "old", Spec = earlier, SpecVersion = new() }));
    }
}
