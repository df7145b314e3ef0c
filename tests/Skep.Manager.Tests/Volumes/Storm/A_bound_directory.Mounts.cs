using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Stacks;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Manager.Tests.Volumes;

// When its node has booted without the file system on which it was used.
public sealed partial class A_bound_directory
{
    private const string NotMounted = "/srv is not mounted on n3, so /srv/files lacks the files that tasks have used";
    private const string OtherDisk = "/srv on n3 has another file system than the one on which a task has last used /srv/files";

    [Theory]
    [InlineData("n3", null)]
    [InlineData("n3", 0L)]
    [InlineData(null, null)]
    [InlineData(null, 0L)]
    [InlineData(null, 1L)]
    public Task A_service_that_is_created_again_waits_until_its_disk_is_mounted(string? label, long? hidden) => RunAsync(() =>
    {
        Action mount = RemoveAndBootWithoutDisk(hidden);

        StartDeployment([BindOn(label, "uploads")], prune: true);

        Assert.Contains(ObserveIncidents(seconds: 40), static incident => incident.Summary.Contains(NotMounted, StringComparison.Ordinal));
        mount();
        RunUntilWritten(StormStack.FilesPath);
        Assert.Equal("n3", NodeOfTask("uploads"));
    });

    [Theory]
    [InlineData(null, "To start with an empty directory instead, create /srv/files, and the file .skep-accept in it")]
    [InlineData(0L, "To start with what is there now instead, create the file .skep-accept in /srv/files")]
    public Task It_starts_without_the_disk_as_advised_and_does_not_wait_again(long? hidden, string advice) => RunAsync(() =>
    {
        _ = RemoveAndBootWithoutDisk(hidden);
        StartDeployment([BindOn("n3", "uploads")], prune: true);
        Run(10);
        Assert.Contains(advice, AdviceFor("uploads"), StringComparison.Ordinal);

        Acknowledged[StormStack.FilesPath] = 0;
        Agents["n3"].Engine.CreateAcceptFile(StormStack.Directory);

        RunUntilWritten(StormStack.FilesPath);
        Agents["n3"].Engine.KillAll();
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task Files_that_appear_beneath_the_mount_do_not_end_the_wait() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Run(3);
        Action mount = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory);
        Run(10);
        Assert.Contains("is missing on node n3", Assert.Single(Problems), StringComparison.Ordinal);

        Disks.Data[("n3", StormStack.Directory)] = 1;
        Run(10);

        Assert.Contains(NotMounted, AdviceFor("uploads"), StringComparison.Ordinal);
        Assert.Empty(Containers);
        mount();
        RunUntilWritten(StormStack.FilesPath);
        Assert.Empty(Problems);
    });

    [Fact]
    public Task A_disk_that_returns_does_not_silently_hide_what_was_written_without_it() => RunAsync(() =>
    {
        Action mount = RemoveAndBootWithoutDisk(hidden: 0);
        Acknowledged[StormStack.FilesPath] = 0;
        Agents["n3"].Engine.CreateAcceptFile(StormStack.Directory);
        Deploy([BindOn("n3", "uploads")], prune: true);

        Agents["n3"].Engine.KillAll();
        mount();
        Run(10);

        Assert.Contains("the file system at /srv on n3 hides the directory /srv/files", AdviceFor("uploads"), StringComparison.Ordinal);
        Disks.Data[("n3", StormStack.Directory)] = Acknowledged[StormStack.FilesPath];
        Agents["n3"].Engine.CreateAcceptFile(StormStack.Directory);
        RunUntilWritten(StormStack.FilesPath);
    });

    [Theory]
    [InlineData(null)]
    [InlineData(SkepLabels.AnyNode)]
    public Task A_network_file_system_that_is_mounted_late_pins_nothing(string? label) => RunAsync(() =>
    {
        Cluster.Drain("n1");
        Cluster.Drain("n2");
        Agents["n3"].Engine.IsNetworkMount = true;
        Agents["n3"].Engine.CreateDirectory(StormStack.Directory);
        Deploy([BindOn(label, "uploads")]);

        Action mount = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden: 0);
        Run(10);

        Assert.Contains(NotMounted, AdviceFor("uploads"), StringComparison.Ordinal);
        mount();
        RunUntilWritten(StormStack.FilesPath);
        Assert.Null(HostBinds.NodeOf(Cluster.Service(IdOf("uploads")).Spec));
    });

    [Fact]
    public Task A_pinned_service_continues_once_its_missing_directory_is_accepted_on_a_network_file_system() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Agents["n3"].Engine.IsNetworkMount = true;
        Action mount = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory);
        Run(10);
        Assert.Single(Problems);

        mount();
        Agents["n3"].Engine.CreateAcceptFile(StormStack.Directory);

        RunUntilWritten(StormStack.FilesPath);
        Assert.Empty(Problems);
    });

    [Fact]
    public Task A_file_system_that_pins_nothing_does_not_hide_a_pinned_directory_unnoticed() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);

        Agents["n3"].Engine.KillAll();
        Agents["n3"].Engine.IsNetworkMount = true;

        Assert.Contains(ObserveIncidents(seconds: 40), static incident => incident.Summary.Contains(OtherDisk, StringComparison.Ordinal));
        Assert.Empty(Containers);
        Agents["n3"].Engine.IsNetworkMount = false;
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_pinned_service_does_not_start_empty_on_a_new_disk() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Run(3);

        Agents["n3"].Engine.BootWithNewDisk(StormStack.Directory);
        Run(10);

        Assert.Contains(OtherDisk, AdviceFor("uploads"), StringComparison.Ordinal);
        Assert.Empty(Containers);
    });

    [Fact]
    public Task Nor_does_a_cache_which_might_share_the_directory_of_a_database() => RunAsync(() =>
    {
        Cluster.Drain("n1");
        Cluster.Drain("n2");
        Agents["n3"].Engine.CreateDirectory(StormStack.Directory);
        Deploy([_file.WithBind.With(static spec => spec.Annotations.Labels["skep.volumes"] = "per-node")]);

        Agents["n3"].Engine.BootWithNewDisk(StormStack.Directory);
        Run(10);

        Assert.Empty(Containers);
        Acknowledged[StormStack.FilesPath] = 0;
        Agents["n3"].Engine.CreateAcceptFile(StormStack.Directory);
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task The_choice_between_two_old_copies_names_the_missing_mount() => RunAsync(() =>
    {
        Deploy([BindOn("n2", "uploads")]);
        MoveByHand("n3");
        Deploy([Shop.Service("gateway")], prune: true);
        Run(3);
        _ = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden: 1);

        StartDeployment([BindOn(node: null, "uploads")], prune: true);
        Run(10);

        Assert.Matches($"several nodes have data .*But {NotMounted}. Mount it first", AdviceFor("uploads"));
    });

    [Fact]
    public Task The_wait_for_a_mount_outlasts_a_partition_and_a_change_of_leader() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Run(3);
        Action mount = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden: 1);
        Run(10);

        Agents["n3"].Disconnect();
        ChangeLeader();
        Run(10);
        Agents["n3"].Connect();

        Assert.Contains(ObserveIncidents(seconds: 60), static incident => incident.Summary.Contains(NotMounted, StringComparison.Ordinal));
        Assert.Empty(Containers);
        mount();
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_task_that_is_not_pinned_is_rejected_if_the_missing_mount_leaves_no_directory() => RunAsync(() =>
    {
        Cluster.Drain("n1");
        Cluster.Drain("n2");
        Agents["n3"].Engine.CreateDirectory(StormStack.Directory);
        Deploy([_file.WithBind.With(static spec => spec.Annotations.Labels["skep.volumes"] = "per-node")]);
        RunUntilWritten(StormStack.FilesPath);

        Action mount = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory);
        Run(10);

        Assert.Contains("observed Rejected on n3", Cluster.Describe(), StringComparison.Ordinal);
        Assert.Empty(Containers);
        mount();
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task Its_successor_goes_to_another_node_that_has_the_directory() => RunAsync(() =>
    {
        Cluster.StartLastingScheduler();
        Cluster.Drain("n1");
        Array.ForEach(["n2", "n3"], node => Agents[node].Engine.CreateDirectory(StormStack.Directory));
        Deploy([_file.WithBind.With(static spec => spec.Annotations.Labels["skep.volumes"] = "per-node")]);
        string first = NodeOfTask("uploads");

        Acknowledged[StormStack.FilesPath] = 0;
        _ = Agents[first].Engine.BootWithoutDisk(StormStack.Directory);
        Run(20);

        Assert.Single(Containers);
        Assert.NotEqual(first, NodeOfTask("uploads"));
    });

    [Fact]
    public Task Replicas_that_all_wait_for_a_mount_do_not_keep_writing_to_the_store() => RunAsync(() =>
    {
        Cluster.Drain("n1");
        Cluster.Drain("n2");
        Agents["n3"].Engine.CreateDirectory(StormStack.Directory);
        Deploy([_file.WithBind.With(static spec => spec.Annotations.Labels["skep.volumes"] = "per-node")]);
        _ = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden: 0);
        Change("uploads", static spec => spec.Replicated.Replicas = 3);
        Run(15);

        HashSet<string> recorded = [];
        for (int second = 0; second < 30; second++)
        {
            Run(1);
            recorded.Add(Cluster.Store.Read(view => ServiceData.Stored.Find(view, IdOf("uploads"))!.WaitingTaskId));
        }

        Assert.Single(recorded);
        Assert.Contains(NotMounted, AdviceFor("uploads"), StringComparison.Ordinal);
    });

    [Fact]
    public Task It_starts_on_another_node_as_advised() => RunAsync(() =>
    {
        _ = RemoveAndBootWithoutDisk(hidden: null);
        Cluster.Drain("n2");
        Cluster.Drain("n3");
        StartDeployment([BindOn(node: null, "uploads")], prune: true);
        Run(10);
        Assert.Matches($"{NotMounted}. Mount it. To start empty on n1: .*bind-node=n1", AdviceFor("uploads"));

        Acknowledged[StormStack.FilesPath] = 0;
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n1");

        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_pinned_service_does_not_start_on_the_old_copy_that_the_mount_was_hiding() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Run(3);

        Action mount = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden: 1);

        Assert.Contains(ObserveIncidents(seconds: 40), static incident => incident.Summary.Contains(NotMounted, StringComparison.Ordinal));
        mount();
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task Nor_does_its_successor() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Run(3);
        Action mount = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden: 1);

        StartDeployment([BindOn(node: null, "renamed")], prune: true);
        Run(15);

        Assert.Contains(NotMounted, AdviceFor("renamed"), StringComparison.Ordinal);
        mount();
        RunUntilWritten(StormStack.FilesPath);
    });

    [Theory]
    [InlineData(null)]
    [InlineData(0L)]
    public Task A_pinned_service_whose_disk_is_lost_starts_over_with_one_command(long? hidden) => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Cluster.Drain("n1");
        Cluster.Drain("n2");
        _ = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden);
        Run(10);
        Assert.Matches("directory /srv/files is missing on node n3.*skep.bind-node=any", Assert.Single(Problems));

        Acknowledged[StormStack.FilesPath] = 0;
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = SkepLabels.AnyNode);

        RunUntilWritten(StormStack.FilesPath);
        Assert.Empty(Problems);
    });

    [Theory]
    [InlineData(null)]
    [InlineData(0L)]
    public Task One_that_may_not_create_its_directory_starts_empty_as_advised(long? hidden) => RunAsync(() =>
    {
        Agents["n3"].Engine.CreateDirectory(StormStack.Directory);
        Deploy([BindOn("n3", "uploads").With(static spec => spec.Annotations.Labels.Remove(SkepLabels.BindCreate.Name))]);
        _ = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden);
        Run(10);
        Assert.EndsWith("create the directory, and the file .skep-accept in it", Assert.Single(Problems), StringComparison.Ordinal);

        Acknowledged[StormStack.FilesPath] = 0;
        Agents["n3"].Engine.CreateAcceptFile(StormStack.Directory);

        RunUntilWritten(StormStack.FilesPath);
        Assert.Empty(Problems);
    });

    [Fact]
    public Task Starting_over_does_not_accept_an_old_copy() => RunAsync(() =>
    {
        Deploy([BindOn("n3", "uploads")]);
        Cluster.Drain("n1");
        Cluster.Drain("n2");
        _ = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory);
        Run(10);

        Disks.Data[("n3", StormStack.Directory)] = 1;
        Change("uploads", static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = SkepLabels.AnyNode);
        Run(10);

        Assert.Contains(NotMounted, AdviceFor("uploads"), StringComparison.Ordinal);
        Assert.Empty(Containers);
    });

    [Fact]
    public Task A_service_that_is_not_pinned_waits_for_the_mount_too() => RunAsync(() =>
    {
        Cluster.Drain("n1");
        Cluster.Drain("n2");
        Agents["n3"].Engine.CreateDirectory(StormStack.Directory);
        Deploy([_file.WithBind.With(static spec => spec.Annotations.Labels["skep.volumes"] = "per-node")]);

        Action mount = Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden: 0);
        Run(10);

        Assert.Contains(NotMounted, AdviceFor("uploads"), StringComparison.Ordinal);
        mount();
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_service_that_has_left_a_lost_disk_is_renamed_without_a_wait() => RunAsync(() =>
    {
        Deploy([BindOn("n1", "uploads")]);
        MoveByHand("n2");
        _ = Agents["n1"].Engine.BootWithoutDisk(StormStack.Directory);

        Deploy([BindOn(node: null, "renamed")], prune: true);

        Assert.Equal("n2", NodeOfTask("renamed"));
    });

    private Action RemoveAndBootWithoutDisk(long? hidden)
    {
        Deploy([BindOn("n3", "uploads")]);
        Run(3);
        Deploy([Shop.Service("gateway")], prune: true);
        Run(3);
        return Agents["n3"].Engine.BootWithoutDisk(StormStack.Directory, hidden);
    }
}
