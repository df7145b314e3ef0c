using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Volumes;
using Skep.Specs.Validation;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

public sealed class Releasing_and_removing_volumes : VolumeCluster
{
    public Releasing_and_removing_volumes() => Assert.Equal("n1", Start());

    [Fact]
    public async Task A_released_volume_starts_elsewhere_and_stays_there_when_the_node_returns()
    {
        Cluster.Set("n1", NodeStatus.Types.State.Down);
        await WhyAsync();

        await ReleaseAsync();

        string node = NodeOf();
        Assert.NotEqual("n1", node);
        Cluster.Set("n1", NodeStatus.Types.State.Ready);
        Crowd(node);
        Assert.Equal(node, Redeploy());
        Assert.Equal([$"{node} db", "n1 released"], await CopiesAsync());
        Assert.Empty(Deleted);
    }

    [Fact]
    public async Task A_release_lets_a_new_constraint_take_effect()
    {
        Cluster.Update(On("n2"), Db);
        await WhyAsync();
        await ReleaseAsync();
        Assert.Equal("n2", NodeOf());
        Assert.Equal(["n2 db", "n1 released"], await CopiesAsync());
    }

    [Fact]
    public async Task A_volume_is_not_released_under_a_running_task() => Assert.Equal(
        "task db.1 is using volume data on node n1: drain the node or scale the service to 0 first",
        await RefusalAsync(StatusCode.FailedPrecondition, () => ReleaseAsync()));

    [Fact]
    public async Task A_later_service_does_not_meet_released_data_unless_it_is_told_to()
    {
        Remove();
        await ReleaseAsync();
        Create(change: On("n1"));

        Reason why = await WhyAsync();

        Assert.Equal("volume data was released, and only node n1, which has its old data, can run the task", why.Summary);
        Assert.Contains("swarmctl volume release data --to n1", why.Mend, StringComparison.Ordinal);
        await ReleaseAsync(to: "n1");
        Assert.Equal("n1", NodeOf());
        Assert.Equal(["n1 db"], await CopiesAsync());
    }

    [Fact]
    public async Task Deleting_the_released_copy_lets_the_task_start_empty_on_that_node()
    {
        Remove();
        await ReleaseAsync();
        Create(change: On("n1"));
        await WhyAsync();

        await RemoveVolumeAsync(node: "n1");

        Assert.Equal("n1", NodeOf());
        Assert.Equal(["n1/data"], Deleted);
    }

    [Fact]
    public async Task A_machine_that_has_joined_again_gets_its_task_back()
    {
        Cluster.Write(static tx => tx.Remove<Node>("n1"));
        Cluster.Write(static tx => tx.Create(LittleManager.NewNode("n9")));
        Crowd("n9");

        await ReleaseAsync(to: "n9");
        await RemoveVolumeAsync(node: "n1", force: true);

        Assert.Equal("n9", NodeOf());
        Assert.Equal(["n9 db"], await CopiesAsync());
    }

    [Fact]
    public async Task A_volume_in_use_is_not_removed_even_by_force()
    {
        const string InUse = "volume data is in use by service db: remove the service or its mount first";
        Assert.Equal(InUse, await RefusalAsync(StatusCode.FailedPrecondition, () => RemoveVolumeAsync(force: true)));
        Assert.Equal(InUse, await RefusalAsync(StatusCode.FailedPrecondition, () => RemoveVolumeAsync(node: "n1")));

        Cluster.Update(static s => s.Replicated.Replicas = 0, Db);
        Assert.Equal(InUse, await RefusalAsync(StatusCode.FailedPrecondition, () => RemoveVolumeAsync()));

        Cluster.Remove(Db);
        Assert.Contains(
            "task db.1, which has not stopped yet",
            await RefusalAsync(StatusCode.FailedPrecondition, () => RemoveVolumeAsync()),
            StringComparison.Ordinal);
        Assert.Empty(Deleted);
    }

    [Fact]
    public async Task Removing_deletes_every_copy_and_frees_the_name()
    {
        Cluster.Update(static s => s.Replicated.Replicas = 3, Db);
        Cluster.RunUntilRunning(3, Db);
        Remove();

        Assert.Empty((await RemoveVolumeAsync()).Warnings);

        Assert.Equal(["n1/data", "n2/data", "n3/data"], Deleted.Order());
        Assert.Equal("n2", Start(change: On("n2")));
    }

    [Fact]
    public async Task The_record_stays_while_the_data_does_unless_it_is_forced()
    {
        Remove();
        DeletionError = "the engine is busy";

        Assert.Equal(
            "volume data was not deleted on node n1: the engine is busy. Try again later, or run 'docker volume rm data' on that node and "
            + "then repeat this command with --force",
            await RefusalAsync(StatusCode.FailedPrecondition, () => RemoveVolumeAsync()));
        Assert.Equal(["n1"], await CopiesAsync());

        Cluster.Set("n1", NodeStatus.Types.State.Down);
        Assert.Equal(
            ["volume data was not deleted on node n1: the node is down. Delete it there with: docker volume rm data"],
            (await RemoveVolumeAsync(force: true)).Warnings);
        Assert.Empty((await Volumes.List(new(), null!)).Volumes);
    }

    [Fact]
    public async Task Unknown_names_are_refused()
    {
        Assert.StartsWith(
            "volume no?such not found", await RefusalAsync(StatusCode.NotFound, () => RemoveVolumeAsync(name: "no\nsuch")),
            StringComparison.Ordinal);
        Assert.Equal(
            "volume data has no copy on node n2, only on n1", await RefusalAsync(StatusCode.NotFound, () => RemoveVolumeAsync(node: "n2")));
        Assert.Equal("node n9 not found", await RefusalAsync(StatusCode.NotFound, () => ReleaseAsync(to: "n9")));
    }

    [Fact]
    public async Task The_list_comes_in_pages()
    {
        await Cluster.Store.BatchAsync(
            Enumerable.Range(0, 5_000),
            static (tx, i) => StoredVolumes.Put(tx, new() { Name = $"a{i}", Copies = { new StoredVolumeCopy { NodeId = "n2" } } }),
            TestContext.Current.CancellationToken);

        ListLocalVolumesResponse first = await Volumes.List(new(), null!);
        ListLocalVolumesResponse second = await Volumes.List(new() { After = first.Next }, null!);

        Assert.Equal((5_000, "data", ""), (first.Volumes.Count, Assert.Single(second.Volumes).Name, second.Next));
    }

    [Fact]
    public void A_mistyped_label_is_refused()
    {
        ServiceSpec spec = Cluster.Service(Db).Spec.Clone();
        spec.Annotations.Labels["skep.volumes"] = "pernode";
        Assert.StartsWith(
            "label skep.volumes is \"pernode\": expected per-node",
            Assert.Throws<RpcException>(() => ServiceRules.Check(spec).ThrowFirst()).Status.Detail,
            StringComparison.Ordinal);
    }
}
