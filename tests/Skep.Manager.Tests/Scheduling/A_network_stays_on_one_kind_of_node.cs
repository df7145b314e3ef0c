using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Drains;
using Skep.Manager.Scheduling;
using Skep.Store;
using Skep.TestObjects;

namespace Skep.Manager.Tests.Scheduling;

public sealed class A_network_stays_on_one_kind_of_node
{
    private const string WrongKind = "network cannot span Skep nodes and Docker Engines";

    private static readonly Network Back = A.Overlay("back"), Front = A.Overlay("front");
    private readonly SchedulerCore _core = new();

    public A_network_stays_on_one_kind_of_node() => Have(A.Engine("engine"), A.Node("skep").WithDataPath());

    [Fact]
    public void And_starts_on_Skep_nodes()
    {
        Have(A.Task("t1").AttachedTo(Back), A.Task("t2").AttachedTo(Back), A.Task("t3", "db").AttachedTo(Back));

        Assert.Equal(["skep", "skep", "skep"], Decide());
    }

    [Fact]
    public void Also_within_one_round()
    {
        Have(A.Task("t1").AttachedTo(Back).Constrained("node.id==engine"), A.Task("t2", "db").AttachedTo(Back, Front));
        Have(A.Task("t3", "proxy").AttachedTo(Front));

        Assert.Equal(["engine", "engine", "engine"], Decide());
    }

    [Fact]
    public void Even_if_that_kind_is_full()
    {
        Have(A.Task("t1").AttachedTo(Back).Reserving(5 * A.GiB), A.Task("t2").AttachedTo(Back).Reserving(5 * A.GiB));

        Assert.Equal(["skep", $"no suitable node (insufficient resources on 1 node; {WrongKind}, which excludes 1 node)"], Decide());
    }

    [Fact]
    public void So_a_task_waits_while_its_networks_are_on_different_kinds()
    {
        SwarmTask old = Running("old", "engine", Back);
        Have(old, Running("other", "skep", Front), A.Task("t").AttachedTo(Back, Front));
        Assert.Equal([$"no suitable node ({WrongKind}, which excludes 2 nodes)"], Decide());

        Assert.True(_core.Note(new(StoreChangeKind.Update, Ended(old, TaskState.Shutdown), old), default));

        Assert.Equal(["skep"], Decide());
    }

    [Fact]
    public void Also_for_a_task_that_has_its_node_already()
    {
        Have(Running("old", "engine", Back), A.Task("t", node: "skep").AttachedTo(Back));

        Assert.Equal([$"{WrongKind}, which excludes 1 node"], Decide());
    }

    [Theory]
    [InlineData(TaskState.Shutdown, "engine")]
    [InlineData(TaskState.Remove, "skep")]
    public void When_its_only_task_is_restarted_but_not_after_scaling_to_0(TaskState desired, string node)
    {
        SwarmTask old = Running("old", "engine", Back);
        Have(old, Ended(old, desired));
        _core.Note(new(StoreChangeKind.Remove, Ended(old, desired), null), default);

        Have(A.Task("t").AttachedTo(Back));

        Assert.Equal([node], Decide());
    }

    [Fact]
    public void When_a_new_leader_finds_only_a_task_that_has_ended()
    {
        Have(Ended(Running("old", "engine", Back), TaskState.Shutdown), A.Task("t").AttachedTo(Back));

        Assert.Equal(["engine"], Decide());
    }

    [Fact]
    public void Unless_it_has_no_task_and_its_last_kind_has_no_suitable_node()
    {
        Have(Ended(Running("old", "engine", Back), TaskState.Shutdown));
        Have(A.Task("t").AttachedTo(Back).Publishing(80, PortConfig.Types.PublishMode.Ingress));

        Assert.Equal(["skep"], Decide());
    }

    [Fact]
    public void When_its_only_task_is_updated()
    {
        SwarmTask successor = A.Task("new").AttachedTo(Back).With(static t =>
        {
            t.DesiredState = TaskState.Ready;
            t.Annotations = new() { Labels = { ["skep.replaces"] = "old,update,stop-first" } };
            t.Spec.Placement = new() { MaxReplicas = 1 };
        });
        Have(Running("old", "engine", Back), successor);

        Assert.Equal(["engine"], Decide());
    }

    [Fact]
    public void But_not_for_a_decision_that_was_taken_back()
    {
        Have(A.Task("t1").AttachedTo(Back).Constrained("node.id==engine"));
        _core.TakeBack(_core.Decide(default).Single());
        _core.Forget("t1");

        Have(A.Task("t2", "db").AttachedTo(Back));

        Assert.Equal(["skep"], Decide());
    }

    [Fact]
    public void When_a_service_is_rebalanced()
    {
        SwarmTask[] running = [Running("t1", "skep", Back), Running("t2", "skep", Back)];
        Have(running);
        Service service = new() { Id = "web", Spec = new() { Task = new(), Replicated = new() { Replicas = 2 } } };
        Assert.Empty(RebalancePlanner.Plan(service, running, _core.Fleet.Nodes));

        Have(A.Node("third").WithDataPath());

        Assert.Equal("third", RebalancePlanner.Plan(service, running, _core.Fleet.Nodes).Single().ToNodeId);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void But_not_for_unwanted_tasks_on_a_node_that_is_down(bool isDownFirst)
    {
        SwarmTask old = Running("old", "engine", Back);
        Have(old, isDownFirst ? DownEngine() : Unwanted(old), A.Task("t").AttachedTo(Back).Constrained("node.id==skep"));
        Assert.Contains(WrongKind, Assert.Single(Decide()), StringComparison.Ordinal);

        Have(isDownFirst ? Unwanted(old) : DownEngine());

        Assert.Equal(["skep"], Decide());
    }

    [Fact]
    public void When_a_node_is_down_and_another_of_its_kind_fits()
    {
        Have(A.Engine("second"), DownEngine(), Unwanted(Running("old", "engine", Back)), A.Task("t").AttachedTo(Back));

        Assert.Equal(["second"], Decide());
    }

    [Fact]
    public void When_a_node_returns_with_a_task_that_still_has_to_stop()
    {
        Have(DownEngine(), Unwanted(Running("old", "engine", Back)), A.Engine("engine"));
        Have(A.Task("t").AttachedTo(Back).Constrained("node.id==skep"));

        Assert.Contains(WrongKind, Assert.Single(Decide()), StringComparison.Ordinal);
    }

    [Fact]
    public void When_a_node_returns_after_its_tasks_were_replaced_on_the_other_kind()
    {
        Have(DownEngine(), Unwanted(Running("old1", "engine", Back)), Unwanted(Running("old2", "engine", Back)));
        Have(Running("new", "skep", Back), A.Engine("engine"), A.Task("t").AttachedTo(Back));

        Assert.Equal(["skep"], Decide());
    }

    private static Node DownEngine() => A.Engine("engine").With(static n => n.Status.State = NodeStatus.Types.State.Down);

    private static SwarmTask Unwanted(SwarmTask task) => task.With(static t => t.DesiredState = TaskState.Shutdown);

    private static SwarmTask Running(string id, string node, Network network) =>
        A.Task(id, node: node, state: TaskState.Running).AttachedTo(network);

    private static SwarmTask Ended(SwarmTask task, TaskState desired) =>
        task.With(t => (t.Status.State, t.DesiredState) = (TaskState.Failed, desired));

    private List<string> Decide() => [.. _core.Decide(default).Select(static d => d.Node?.Id ?? d.Status.Err)];

    private void Have(params IStoreObject[] objects) =>
        Array.ForEach(objects, o => _core.Note(new(StoreChangeKind.Create, o, null), default));
}
