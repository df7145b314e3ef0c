using Docker.Swarmkit.V1;
using Skep.Manager.Scheduling;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Volumes;
using Skep.Manager.Why;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

public sealed class Tasks_stay_with_their_volumes : VolumeCluster
{
    [Fact]
    public void The_record_is_written_in_the_commit_that_assigns_the_first_task()
    {
        var recordedWith = new List<TaskState>();
        Cluster.OnCommit = commit => recordedWith.AddRange(
            commit.Changes.Any(static c => c.Object is Resource)
                ? commit.Changes.Select(static c => c.Object).OfType<SwarmTask>().Select(static t => t.Status.State).DefaultIfEmpty()
                : []);
        Start();
        Assert.Equal([TaskState.Assigned], recordedWith);
    }

    [Fact]
    public void Through_an_update_a_crash_and_a_new_service_of_another_name()
    {
        string node = Start();
        Crowd(node);
        Assert.Equal(node, Redeploy());

        string crashing = Cluster.Running(Db)[0].Id;
        Cluster.FateOf = t => t.Id == crashing ? new(FateKind.Fails, TimeSpan.Zero) : Fate.Runs;
        Assert.Equal(node, NodeOf());
        Assert.NotEqual(crashing, Cluster.Running(Db)[0].Id);

        Remove();
        Assert.Equal(node, Start("again"));
    }

    [Fact]
    public void A_cache_starts_anywhere()
    {
        string node = Start(change: static s => s.Annotations.Labels["skep.volumes"] = "per-node");
        Crowd(node);
        Assert.NotEqual(node, Redeploy());
        Assert.Empty(Cluster.Store.Read(StoredVolumes.Kind.All));
    }

    [Fact]
    public async Task Services_that_share_a_volume_go_to_one_node_also_in_one_round()
    {
        Create("a");
        Create("b");
        Create("c");
        string node = Assert.Single(((string[])["a", "b", "c"]).Select(NodeOf).Distinct());
        Assert.Equal([$"{node} a,b,c"], await CopiesAsync());
    }

    [Fact]
    public void Services_that_are_created_together_get_a_node_that_fits_them_all()
    {
        Cluster.Change("n3", static n => n.Description.Resources.MemoryBytes *= 2);
        Create("a", change: Reserving600GiB);
        Create("b", change: Reserving600GiB);
        Assert.Equal(("n3", "n3"), (NodeOf("a"), NodeOf("b")));
    }

    [Fact]
    public async Task The_fix_for_a_waiting_task_activates_the_node_of_its_volume_and_no_other()
    {
        Start();
        Cluster.Set("n1", NodeSpec.Types.Availability.Drain);
        Cluster.Set("n2", NodeSpec.Types.Availability.Drain);
        await WhyAsync();

        FixesResponse found = await new WhyExplainer(Cluster.Store, Cluster.Waiting, new(), Cluster.Time)
            .Fixes(new() { ServiceId = Db }, null!);

        Assert.Equal("swarmctl node activate n1", Assert.Single(found.Fixes).Command);
    }

    [Fact]
    public void Names_that_differ_in_case_are_different_volumes()
    {
        Assert.Equal("n1", Start("a", "data", On("n1")));
        Assert.Equal("n2", Start("b", "Data", On("n2")));
    }

    [Fact]
    public void Each_slot_stays_with_its_own_volume()
    {
        Create(source: "data-{{.Task.Slot}}", replicas: 3);
        Cluster.RunUntilRunning(3, Db);
        string[] nodes = [.. Cluster.Running(Db).Select(static t => t.NodeId)];
        Assert.Equal(3, nodes.Distinct().Count());

        Remove();
        Crowd(nodes[0]);
        Create(source: "data-{{.Task.Slot}}", replicas: 3);
        Cluster.RunUntilRunning(3, Db);
        Assert.Equal(nodes, Cluster.Running(Db).Select(static t => t.NodeId));
    }

    [Fact]
    public async Task A_task_with_more_volumes_than_a_transaction_holds_gets_all_records()
    {
        string node = Start(change: static s => s.Task.Container.Mounts.Add(Enumerable.Range(0, 250).Select(i => VolumeMount($"v{i}"))));
        Assert.Equal([$"{node} db"], await CopiesAsync("v249"));
    }

    [Fact]
    public async Task A_service_that_is_scaled_up_updated_and_scaled_back_has_its_first_data()
    {
        string node = Start();
        Crowd(node);
        Cluster.Update(static s => s.Replicated.Replicas = 2, Db);
        Cluster.RunUntilRunning(2, Db);
        Assert.NotEqual(node, Cluster.Running(Db)[1].NodeId);
        Cluster.Update(LittleManager.Image("redis:2"), Db);
        Cluster.RunUntil(() => Cluster.Running(Db).Count(static t => t.Spec.Container.Image == "redis:2") == 2, "both are updated");

        Cluster.Update(static s => s.Replicated.Replicas = 1, Db);

        Assert.Equal(node, NodeOf());
        Assert.Equal(node, Redeploy());
        string[] copies = await CopiesAsync();
        Assert.Equal($"{node} db", copies[0]);
        Assert.EndsWith(" released", copies[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("down", "Start swarmd on n1")]
    [InlineData("drained", "swarmctl node activate n1. To move it: swarmctl volume move data NODE")]
    public async Task A_task_waits_for_the_node_and_why_names_both(string state, string advice)
    {
        Assert.Equal("n1", Start());
        Cluster.Set("n1", state == "down" ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready);
        Cluster.Set("n1", state == "down" ? NodeSpec.Types.Availability.Active : NodeSpec.Types.Availability.Drain);

        Reason why = await WhyAsync();

        Assert.Equal($"volume data is on node n1, which is {state}", why.Summary);
        Assert.Contains(advice, why.Mend, StringComparison.Ordinal);
        Assert.Contains("swarmctl volume release data", why.Mend, StringComparison.Ordinal);
        Assert.Equal($"no suitable node ({why.Summary})", Cluster.Tasks(Db)[^1].Status.Err);
        Cluster.Set("n1", NodeStatus.Types.State.Ready);
        Cluster.Set("n1", NodeSpec.Types.Availability.Active);
        Assert.Equal("n1", NodeOf());
    }

    [Fact]
    public async Task A_removed_node_is_still_named()
    {
        Start();
        Cluster.Write(static tx => tx.Remove<Node>("n1"));

        Reason why = await WhyAsync();

        Assert.Equal("volume data is on node n1, which was removed from the cluster", why.Summary);
        Assert.Contains("swarmctl volume release data --to NODE", why.Mend, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_constraint_does_not_overrule_a_volume()
    {
        Start();
        Cluster.Update(On("n2"), Db);
        Assert.Equal(
            "volume data is on node n1, which cannot run the task: 1 node not meeting constraints: requires node.id==n2",
            (await WhyAsync()).Summary);
    }

    [Fact]
    public async Task Volumes_on_two_nodes_are_both_named()
    {
        Start("a", "one", On("n1"));
        Start("b", "two", On("n2"));
        Create(source: "one", change: static s => s.Task.Container.Mounts.Add(VolumeMount("two")));
        Assert.Equal("volume one is on node n1, but volume two is on node n2", (await WhyAsync()).Summary);
    }

    [Fact]
    public async Task A_service_that_will_not_fit_beside_its_volume_is_told_before_it_is_created()
    {
        Start(change: Reserving600GiB);
        ServiceSpec second = Cluster.Service(Db).Spec.Clone();
        second.Annotations.Name = "second";
        var fleet = new SharedFleet();
        fleet.Set(Cluster.Store.Read(SchedulerCore.From).Fleet);

        WillFitResponse trial = await new WhyExplainer(Cluster.Store, Cluster.Waiting, fleet, Cluster.Time)
            .WillFit(new() { Spec = second }, null!);

        Assert.Equal(0UL, trial.FittingTasks);
        Assert.StartsWith(
            "volume data is on node n1, which cannot run the task: requires 600 GiB", trial.Reason.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_rejects_the_first_task_does_not_keep_the_volume()
    {
        Cluster.FateOf = static t => t.NodeId == "n1" ? Fate.Rejected : Fate.Runs;
        Create();
        Cluster.RunUntil(() => Cluster.Tasks(Db)[0].Status.State == TaskState.Rejected, "n1 rejects the task");
        Cluster.Set("n1", NodeSpec.Types.Availability.Pause);

        Assert.Equal([$"{NodeOf()} db"], await CopiesAsync());
    }

    [Fact]
    public async Task A_node_that_rejects_a_later_task_keeps_it()
    {
        Start();
        Remove();
        Cluster.FateOf = static _ => Fate.Rejected;
        Create();
        Cluster.Run(20);
        Assert.Equal(["n1 db"], await CopiesAsync());
        Assert.All(Cluster.Tasks(Db), static t => Assert.Contains(t.NodeId, (string[])["n1", ""]));
    }

    [Fact]
    public void A_decision_is_not_written_if_the_volume_has_got_another_node_since()
    {
        Create(replicas: 0);
        Cluster.Update(static s => s.Replicated.Replicas = 1, Db);
        Cluster.Write(tx => tx.Update(Cluster.Tasks(Db)[0].With(static t => t.Status.State = TaskState.Pending)));
        Decision decision = Assert.Single(Cluster.Store.Read(SchedulerCore.From).Decide(Cluster.Now));

        Cluster.Write(static tx => StoredVolumes.Put(tx, new() { Name = "data", Copies = { new StoredVolumeCopy { NodeId = "other" } } }));

        Cluster.Write(tx => Assert.False(decision.TryWrite(tx, new())));
    }

    private static void Reserving600GiB(ServiceSpec spec) =>
        spec.Task.Resources = new() { Reservations = new() { MemoryBytes = 600 * A.GiB } };
}
