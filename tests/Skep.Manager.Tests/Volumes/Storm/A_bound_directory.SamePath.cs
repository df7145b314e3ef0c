using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Stacks;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

// When several nodes have used its path, for unrelated data or for an old copy.
public sealed partial class A_bound_directory
{
    [Theory]
    [InlineData("n2")]
    [InlineData("n3")]
    public Task A_renamed_service_gets_its_own_directory_if_another_has_that_path_on_another_node(string home) => RunAsync(() =>
    {
        string elsewhere = home == "n2" ? "n3" : "n2";
        Deploy([BindOn(home, "uploads"), BindOn(elsewhere, "photos", target: "/photos")]);

        Deploy([BindOn(node: null, "renamed"), BindOn(elsewhere, "photos", target: "/photos")], prune: true);

        Assert.Equal(home, NodeOfTask("renamed"));
    });

    [Fact]
    public Task Two_services_with_one_path_on_two_nodes_wait_for_a_choice_if_both_are_renamed() => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads"), BindOn("n3", "photos", target: "/photos")]);

        StartDeployment([BindOn(node: null, "renamed"), BindOn(node: null, "pictures", target: "/photos")], prune: true);
        Run(15);

        Assert.Empty(Containers);
        Assert.Matches(@"several nodes have data in /srv/files: .*n2 \(n2\).*skep.bind-node=NODE_ID", AdviceFor("renamed"));
        Change("renamed", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n2");
        RunUntilWritten(StormStack.FilesPath);
        Assert.Contains("several nodes have data", AdviceFor("pictures"), StringComparison.Ordinal);
        Change("pictures", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n3");
        RunUntilWritten("/photos");
    });

    [Fact]
    public Task A_service_whose_predecessor_was_removed_does_not_join_another_with_that_path() => RunAsync(() =>
    {
        StackService photos = BindOn("n3", "photos", target: "/photos");
        Deploy([BindOn("n2", "uploads"), photos]);
        Deploy([photos], prune: true);

        StartDeployment([BindOn(node: null, "renamed"), photos]);
        Run(10);
        Assert.Contains("several nodes have data", AdviceFor("renamed"), StringComparison.Ordinal);

        // Nor if that node falls silent.
        Agents["n2"].Disconnect();
        Run(10);
        Assert.Single(Containers);
        Agents["n2"].Connect();
        Change("renamed", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n2");
        RunUntilWritten(StormStack.FilesPath);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_new_service_does_not_get_the_data_of_another_while_its_own_node_is_down(bool otherRemains) => RunAsync(() =>
    {
        StackService photos = BindOn("n3", "photos", target: "/photos");
        StackService remaining = otherRemains ? photos : Shop.Service("gateway");
        Deploy([BindOn("n2", "uploads"), photos]);
        Deploy([remaining], prune: true);
        Run(3);
        SwitchOff("n2");

        StartDeployment([BindOn(node: null, "renamed"), remaining]);

        const string Reason = "several nodes have data in /srv/files: n3 (n3), n2 (n2, down)";
        Assert.Contains(ObserveIncidents(seconds: 40), static incident => incident.Summary.Contains(Reason, StringComparison.Ordinal));
        Cluster.Set("n2", NodeStatus.Types.State.Ready);
        Agents["n2"].Connect();
        Change("renamed", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n2");
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_service_that_is_created_again_does_not_return_to_the_old_copy_while_its_node_is_down() => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads")]);
        MoveByHand("n3");
        Deploy([Shop.Service("gateway")], prune: true);
        Run(3);
        SwitchOff("n3");

        StartDeployment([BindOn(node: null, "uploads")], prune: true);
        Run(10);

        Assert.Contains("several nodes have data in /srv/files: n2 (n2), n3 (n3, down)", AdviceFor("uploads"), StringComparison.Ordinal);

        // Nor when that node is removed, until a person chooses the old copy.
        Cluster.Write(static tx => tx.Remove<Node>("n3"));
        Run(10);
        Assert.Contains("n2 (n2), a removed node (n3). Choose one", AdviceFor("uploads"), StringComparison.Ordinal);
        Disks.Data[("n1", StormStack.Directory)] = 1;
        Run(5);
        Assert.Contains("a removed node (n3), n1 (n1). Choose one", AdviceFor("uploads"), StringComparison.Ordinal);
        Acknowledged[StormStack.FilesPath] = Disks.Data[("n2", StormStack.Directory)];
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n2");
        RunUntilWritten(StormStack.FilesPath);
    });

    [Theory]
    [InlineData(true, "several nodes have data in /srv/files: n2 (n2), a removed node (n3)")]
    [InlineData(false, "but may have on a removed node. To start empty")]
    public Task A_removed_node_that_had_the_path_is_waited_for_until_a_person_has_chosen_once(bool hasOldCopy, string reason) =>
        RunAsync(() =>
        {
            Deploy([BindOn(hasOldCopy ? "n2" : "n3", "uploads")]);
            MoveByHand("n3");
            Deploy([Shop.Service("gateway")], prune: true);
            Run(3);
            SwitchOff("n3");
            Cluster.Write(static tx => tx.Remove<Node>("n3"));

            StartDeployment([BindOn(node: null, "uploads")], prune: true);
            Run(10);
            Assert.Contains(reason, AdviceFor("uploads"), StringComparison.Ordinal);
            StartDeployment([BindOn(node: null, "renamed")], prune: true);
            Run(15);
            Assert.Contains(reason, AdviceFor("renamed"), StringComparison.Ordinal);

            Acknowledged[StormStack.FilesPath] = Disks.Data.GetValueOrDefault(("n2", StormStack.Directory));
            Change("renamed", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n2");
            RunUntilWritten(StormStack.FilesPath);
            Deploy([Shop.Service("gateway")], prune: true);
            Deploy([BindOn(node: null, "uploads")], prune: true);
            Assert.Equal("n2", NodeOfTask("uploads"));
        });

    [Fact]
    public Task A_service_whose_node_was_removed_starts_over_on_request() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Agents["n3"].Engine.KillAll();
        SwitchOff("n3");
        Cluster.Write(static tx => tx.Remove<Node>("n3"));
        Acknowledged[StormStack.FilesPath] = 0;

        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = SkepLabels.AnyNode);

        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_rename_does_not_wait_for_the_lost_task_on_the_node_that_the_directory_has_left() => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads")]);
        SwitchOff("n2");
        Agents["n2"].Engine.KillAll();
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath];
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n3");
        RunUntilWritten(StormStack.FilesPath);

        Deploy([BindOn(node: null, "renamed")], prune: true);

        Assert.Equal("n3", NodeOfTask("renamed"));
    });

    [Fact]
    public Task A_rename_that_is_deployed_again_still_follows_its_predecessor_and_not_the_old_copy() => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads")]);
        MoveByHand("n3");
        StartDeployment([BindOn(node: null, "renamed")], prune: true);
        RunUntil(() => !Containers.Any());

        Deploy([BindOn(node: null, "renamed")], prune: true);

        Assert.Equal("n3", NodeOfTask("renamed"));
    });

    [Theory]
    [InlineData("mount")]
    [InlineData("continue")]
    public Task Nor_does_it_while_that_node_lacks_the_disk_and_each_advice_works(string advice) => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads")]);
        MoveByHand("n3");
        Deploy([Shop.Service("gateway")], prune: true);
        Run(3);
        Action mount = Disks.Unmount(("n3", StormStack.Directory));

        StartDeployment([BindOn(node: null, "uploads")], prune: true);

        const string Reason = "a task has used /srv/files on n3 later than on n2, but no files are found there now";
        Assert.Contains(ObserveIncidents(seconds: 40), static incident => incident.Summary.Contains(Reason, StringComparison.Ordinal));
        if (advice == "mount")
        {
            mount();
        }
        else
        {
            Acknowledged[StormStack.FilesPath] = Disks.Data[("n2", StormStack.Directory)];
        }
        string chosen = advice == "mount" ? "n3" : "n2";
        Change("uploads", spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = chosen);
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task The_wait_for_a_node_that_is_down_outlasts_a_change_of_leader() => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads")]);
        MoveByHand("n3");
        Deploy([Shop.Service("gateway")], prune: true);
        Run(3);
        SwitchOff("n3");
        StartDeployment([BindOn(node: null, "uploads")], prune: true);
        Run(10);

        ChangeLeader();
        Run(30);

        Assert.Contains("several nodes have data in /srv/files: n2 (n2), n3 (n3, down)", AdviceFor("uploads"), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_node_that_is_down_and_never_had_the_path_is_not_waited_for() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Deploy([Shop.Service("gateway")], prune: true);
        SwitchOff("n2");

        Deploy([BindOn(node: null, "uploads")], prune: true);

        Assert.Equal("n3", NodeOfTask("uploads"));
    });

    [Fact]
    public Task A_renamed_service_does_not_wait_for_the_node_with_its_old_copy() => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads")]);
        MoveByHand("n3");
        SwitchOff("n2");

        Deploy([BindOn(node: null, "renamed")], prune: true);

        Assert.Equal("n3", NodeOfTask("renamed"));
    });

    [Fact]
    public Task A_second_deployment_does_not_take_one_of_two_new_services_for_the_successor() => RunAsync(() =>
    {
        StackService photos = BindOn("n3", "photos", target: "/photos");
        Deploy([BindOn("n2", "uploads"), photos]);
        Deploy([photos], prune: true);
        StackService[] renamed = [BindOn(node: null, "files"), BindOn(node: null, "pictures", target: "/photos")];
        StartDeployment(renamed, prune: true);
        RunUntil(() => !Containers.Any());

        StartDeployment(renamed, prune: true);
        Run(15);

        Assert.Empty(Containers);
        Assert.Contains("several nodes have data", AdviceFor("files"), StringComparison.Ordinal);
        Assert.Contains("several nodes have data", AdviceFor("pictures"), StringComparison.Ordinal);
    });

    [Fact]
    public Task Neither_of_two_new_services_is_taken_for_the_successor_of_the_one_that_is_left() => RunAsync(() =>
    {
        StackService photos = BindOn("n3", "photos", target: "/photos");
        Deploy([BindOn("n2", "uploads"), photos]);
        Deploy([photos], prune: true);

        StartDeployment([BindOn(node: null, "files"), BindOn(node: null, "pictures", target: "/photos")], prune: true);
        Run(15);

        Assert.Empty(Containers);
        Assert.Contains("several nodes have data", AdviceFor("files"), StringComparison.Ordinal);
        Assert.Contains("several nodes have data", AdviceFor("pictures"), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("n1", "n2")]
    [InlineData("n2", "n1")]
    public Task Services_that_are_created_again_wait_for_a_choice_between_the_directories_they_used(string first, string second) =>
        RunAsync(() =>
        {
            Cluster.Drain("n3");
            Deploy([BindOn(first, "uploads"), BindOn(second, "photos", target: "/photos")]);
            Deploy([Shop.Service("gateway")], prune: true);
            Run(3);

            StartDeployment([BindOn(node: null, "uploads"), BindOn(node: null, "photos", target: "/photos")], prune: true);
            Run(10);

            Assert.Contains("several nodes have data", AdviceFor("uploads"), StringComparison.Ordinal);
            Change("uploads", spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = first);
            RunUntilWritten(StormStack.FilesPath);
            Run(5);
            Assert.Contains("several nodes have data", AdviceFor("photos"), StringComparison.Ordinal);
            Change("photos", spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = second);
            RunUntilWritten("/photos");
        });

    [Fact]
    public Task A_new_service_joins_one_that_has_moved_once_the_old_copy_is_deleted() => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads"), target = Nodes.First(node => node != home);
        MoveByHand(target);
        Change("uploads", static spec => spec.Replicated.Replicas = 0);
        StartDeployment([(_file with { Writers = 0 }).WithBind, BindOn(node: null, "indexer")]);
        Run(5);
        Assert.Contains("several nodes have data", AdviceFor("indexer"), StringComparison.Ordinal);

        _ = Disks.Unmount((home, StormStack.Directory));
        RunUntilWritten(StormStack.FilesPath);

        Assert.Equal(target, NodeOfTask("indexer"));
    });

    [Fact]
    public Task The_choice_of_a_node_without_its_volume_offers_the_way_back() => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads").With(static spec =>
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = Data, Target = StormStack.DataPath }))]);

        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n3");
        Run(10);

        Assert.Matches("If the current directory is on n2: .*bind-node=n2. If it is on n3: swarmctl volume move", AdviceFor("uploads"));
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n2");
        RunUntilWritten(StormStack.FilesPath);
    });

    private void SwitchOff(string node)
    {
        Agents[node].Disconnect();
        Cluster.Set(node, NodeStatus.Types.State.Down);
    }

    // The writes are counted by the path in the container.
    private StackService BindOn(string? node, string name, string target = StormStack.FilesPath) =>
        (_file with { Uploads = name }).WithBind.With(spec =>
        {
            spec.Task.Container.Mounts[0].Target = target;
            if (node is not null)
            {
                spec.Annotations.Labels[SkepLabels.BindNode.Name] = node;
            }
        });
}
