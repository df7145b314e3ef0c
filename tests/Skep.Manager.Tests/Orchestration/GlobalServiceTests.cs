using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;

namespace Skep.Manager.Tests.Orchestration;

public sealed class GlobalServiceTests
{
    private readonly LittleManager _manager = new();

    [Fact]
    public void Every_node_gets_one_task_in_slot_zero()
    {
        Create();
        Assert.Equal(["n1", "n2", "n3"], _manager.Running().Select(t => t.NodeId));
        Assert.All(_manager.Running(), t => Assert.Equal(0u, t.Slot));
    }

    [Fact]
    public void A_node_that_joins_later_gets_a_task_too()
    {
        Create();
        _manager.Write(tx => tx.Create(LittleManager.NewNode("n4")));
        _manager.RunUntilRunning(4);
    }

    [Fact]
    public void Only_nodes_that_meet_the_constraints_get_one()
    {
        _manager.Change("n2", n => n.Spec.Annotations.Labels["disk"] = "ssd");
        Create(1, s => s.Task.Placement = new() { Constraints = { "node.labels.disk==ssd" } });
        Assert.Equal("n2", _manager.Running().Single().NodeId);
    }

    [Fact]
    public void Only_nodes_of_the_right_platform_get_one()
    {
        _manager.Change("n3", n => n.Description.Platform.Architecture = "aarch64");
        Create(2, s => s.Task.Placement = new() { Platforms = { new Platform { Os = "linux", Architecture = "amd64" } } });
        Assert.Equal(["n1", "n2"], _manager.Running().Select(t => t.NodeId));
    }

    [Fact]
    public void A_node_has_a_task_only_while_it_meets_the_constraints()
    {
        Create(0, s => s.Task.Placement = new() { Constraints = { "node.labels.disk==ssd" } });
        _manager.Change("n2", n => n.Spec.Annotations.Labels["disk"] = "ssd");
        _manager.RunUntilRunning(1);
        _manager.Change("n2", n => n.Spec.Annotations.Labels["disk"] = "hdd");
        _manager.RunUntilRunning(0);
        _manager.Change("n2", n => n.Spec.Annotations.Labels["disk"] = "ssd");
        _manager.RunUntilRunning(1);
    }

    [Fact]
    public void A_drained_node_loses_its_task_and_gets_one_again_when_it_is_active()
    {
        Create();
        _manager.Set("n1", NodeSpec.Types.Availability.Drain);
        _manager.RunUntilRunning(2);
        _manager.Run(10);
        Assert.Equal(["n2", "n3"], _manager.Running().Select(t => t.NodeId));
        _manager.Set("n1", NodeSpec.Types.Availability.Active);
        _manager.RunUntilRunning(3);
    }

    [Fact]
    public void A_node_that_was_down_during_an_update_is_updated_when_it_returns()
    {
        Create();
        _manager.Set("n1", NodeStatus.Types.State.Down);
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.Run(30);
        Assert.Equal(UpdateStatus.Types.UpdateState.Completed, _manager.Service().UpdateStatus.State);
        Assert.Equal(["redis:1", "redis:2", "redis:2"], _manager.Wanted().Select(t => t.Spec.Container.Image));

        _manager.Set("n1", NodeStatus.Types.State.Ready);
        _manager.Run(5);
        Assert.Equal(["redis:2", "redis:2", "redis:2"], _manager.Running().Select(t => t.Spec.Container.Image));
    }

    [Fact]
    public void The_tasks_of_a_removed_node_are_removed()
    {
        Create();
        _manager.Write(tx => tx.Remove<Node>("n1"));
        _manager.Run(1);
        Assert.Equal(["n2", "n3"], _manager.Tasks().Select(t => t.NodeId).Order());
    }

    [Fact]
    public void A_paused_node_keeps_its_task_but_gets_no_update_until_it_is_active()
    {
        Create();
        _manager.Set("n1", NodeSpec.Types.Availability.Pause);
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.RunUntil(
            () => _manager.Service().UpdateStatus.State == UpdateStatus.Types.UpdateState.Completed, "the update is complete");
        Assert.Equal(["redis:1", "redis:2", "redis:2"], _manager.Running().Select(t => t.Spec.Container.Image));
        _manager.Set("n1", NodeSpec.Types.Availability.Active);
        _manager.RunUntil(
            () => _manager.Running().TrueForAll(t => t.Spec.Container.Image == "redis:2") && _manager.Running().Count == 3,
            "the node is updated");
        Assert.Equal(UpdateStatus.Types.UpdateState.Completed, _manager.Service().UpdateStatus.State);
    }

    [Fact]
    public void A_failed_task_on_a_paused_node_is_restarted_once_the_node_is_active()
    {
        Create();
        _manager.Set("n1", NodeSpec.Types.Availability.Pause);
        _manager.FateOf = t => t.NodeId == "n1" ? Fate.FailsAfter(0) : Fate.Runs;
        _manager.Run(5);
        _manager.FateOf = _ => Fate.Runs;
        _manager.Run(20);
        Assert.Equal(["n2", "n3"], _manager.Running().Select(t => t.NodeId));
        _manager.Set("n1", NodeSpec.Types.Availability.Active);
        _manager.RunUntilRunning(3);
    }

    [Fact]
    public void A_failed_task_is_restarted_on_its_node()
    {
        bool failed = false;
        _manager.FateOf = t => t.NodeId == "n2" && !failed ? Fate.FailsAfter(2) : Fate.Runs;
        Create();
        _manager.RunUntil(() => _manager.Tasks().Count == 4, "the task is replaced");
        failed = true;
        _manager.RunUntilRunning(3);
        Assert.Equal(2, _manager.Tasks().Count(t => t.NodeId == "n2"));
    }

    [Fact]
    public void An_update_goes_from_node_to_node()
    {
        Create();
        int max = 0;
        _manager.OnQuiet = () => max = Math.Max(max, 3 - _manager.Running().Count);
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.RunUntil(
            () => _manager.Service().UpdateStatus.State == UpdateStatus.Types.UpdateState.Completed, "the update is complete");
        Assert.Equal(1, max);
        Assert.Equal(["n1", "n2", "n3"], _manager.Running().Where(t => t.Spec.Container.Image == "redis:2").Select(t => t.NodeId));
    }

    private void Create(int running = 3, Action<ServiceSpec>? change = null)
    {
        _manager.Create(s =>
        {
            s.Global = new();
            change?.Invoke(s);
        });
        _manager.RunUntilRunning(running);
    }
}
