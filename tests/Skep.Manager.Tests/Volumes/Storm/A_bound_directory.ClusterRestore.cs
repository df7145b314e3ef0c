using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Manager.Tests.Volumes;

// After a restore of the cluster, whose backup may be older than a move.
public sealed partial class A_bound_directory
{
    [Theory]
    [InlineData("responds", "has newer files on {0} than on {1}.*skep.bind-node={0}")]
    [InlineData("has a stopped engine", "{0} may have newer data. Start that node and its engine")]
    [InlineData("cannot be asked", "{0} cannot be asked for newer data.*skep.bind-node=NODE_ID")]
    public Task A_cluster_restored_from_before_its_move_does_not_return_to_the_old_copy(string newNode, string advice) => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads"), target = Nodes.First(node => node != home);
        Snapshot backup = BackUpCluster();
        MoveByHand(target);

        RestoreStore(backup);
        CannotBeAsked.Add(newNode == "cannot be asked" ? target : "");
        Cluster.Change(target, node => node.Description.Engine.EngineVersion = newNode == "has a stopped engine" ? "" : "28.0.0");
        Run(10);

        Assert.Matches(string.Format(CultureInfo.InvariantCulture, advice, target, home), AdviceFor("uploads"));
        Cluster.Change(target, static node => node.Description.Engine.EngineVersion = "28.0.0");
        Change("uploads", spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = target);
        RunUntilWritten(StormStack.FilesPath);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Nor_does_it_while_the_new_node_lacks_the_disk(bool hasMountPoint) => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string target = Nodes.First(node => node != NodeOfTask("uploads"));
        Snapshot backup = BackUpCluster();
        MoveByHand(target);
        Agents[target].Engine.KillAll();
        Action mount = Disks.Unmount((target, StormStack.Directory));
        if (hasMountPoint)
        {
            Disks.Data[(target, StormStack.Directory)] = 0;
        }

        RestoreStore(backup);
        Run(10);

        Assert.Empty(Containers);
        string summary = Assert.Single(ObserveIncidents(seconds: 40)).Summary;
        Assert.Contains($"has used /srv/files on {target}, where no files are found now", summary, StringComparison.Ordinal);
        mount();
        Run(5);
        Assert.Contains($"has newer files on {target}", AdviceFor("uploads"), StringComparison.Ordinal);
        Change("uploads", spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = target);
        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_restored_cluster_does_not_advise_touching_a_directory_that_was_deleted() => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads");
        Snapshot backup = BackUpCluster();
        MoveByHand(Nodes.First(node => node != home));
        _ = Disks.Unmount((home, StormStack.Directory));

        RestoreStore(backup);
        Run(10);

        Assert.Contains($"To continue on {home}, copy the directory /srv/files to it", AdviceFor("uploads"), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_restored_cluster_does_not_wait_for_the_copy_that_was_deleted_after_a_move() => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads"), target = Nodes.First(node => node != home);
        MoveByHand(target);
        _ = Disks.Unmount((home, StormStack.Directory));
        Snapshot backup = BackUpCluster();
        Agents[target].Engine.KillAll();

        RestoreStore(backup);

        RunUntilWritten(StormStack.FilesPath);
    });

    [Fact]
    public Task A_service_that_is_renamed_after_such_a_restore_does_not_return_to_it_either() => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string target = Nodes.First(node => node != NodeOfTask("uploads"));
        Snapshot backup = BackUpCluster();
        Change("uploads", static spec => spec.Replicated.Replicas = 0);
        RunUntil(() => !Containers.Any());
        Disks.Data[(target, StormStack.Directory)] = ++Acknowledged[StormStack.FilesPath];

        RestoreStore(backup);
        Run(10);
        StartDeployment((_file with { Uploads = "renamed" }).WithBind, prune: true);
        Run(15);

        Assert.Contains($"has newer files on {target}", AdviceFor("renamed"), StringComparison.Ordinal);
        Change("renamed", spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = target);
        RunUntilWritten(StormStack.FilesPath);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task That_was_missing_at_the_backup_of_the_cluster_is_a_problem_only_if_it_still_is(bool returns) => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string home = NodeOfTask("uploads");
        Agents[home].Engine.KillAll();
        Action mount = Disks.Unmount((home, StormStack.Directory));
        Run(10);
        Snapshot backup = BackUpCluster();
        if (returns)
        {
            mount();
            RunUntilWritten(StormStack.FilesPath);
            Run(20);
        }

        Agents[home].Disconnect();
        RestoreStore(backup);
        Agents[home].Connect();
        Run(20);

        Assert.Equal(returns ? 0 : 1, Problems.Count(static text => text.Contains("/srv/files is missing", StringComparison.Ordinal)));
    });

    [Fact]
    public Task After_a_restore_it_waits_until_the_former_managers_have_joined_again() => RunAsync(() =>
    {
        Deploy(_file.WithBind);
        string other = Nodes.First(node => node != NodeOfTask("uploads"));
        Snapshot backup = BackUpCluster();
        Change("uploads", static spec => spec.Replicated.Replicas = 0);
        RunUntil(() => !Containers.Any());

        RestoreStore(backup, new Node { Description = new() { Hostname = "manager-2", Engine = new() { EngineVersion = "28.0.0" } } });
        Run(10);

        Assert.Empty(Containers);
        Assert.Contains("the former managers may have newer data: manager-2. Join them", AdviceFor("uploads"), StringComparison.Ordinal);
        Cluster.Change(other, static node => node.Description.Hostname = "manager-2");
        RunUntilWritten(StormStack.FilesPath);
    });
}
