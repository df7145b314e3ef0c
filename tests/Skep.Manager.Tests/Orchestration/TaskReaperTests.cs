using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;

namespace Skep.Manager.Tests.Orchestration;

public sealed class TaskReaperTests
{
    private readonly LittleManager _manager = new();

    [Fact]
    public void A_slot_keeps_five_tasks()
    {
        _manager.Create();
        UpdateTimes(8);
        Assert.All(_manager.Tasks().GroupBy(t => t.Slot), slot => Assert.Equal(5, slot.Count()));
        Assert.Equal("redis:9", _manager.Running()[0].Spec.Container.Image);
        Assert.Equal("redis:5", _manager.Tasks().First(t => t.Slot == 1).Spec.Container.Image);
    }

    [Fact]
    public void A_node_of_a_global_service_keeps_five_tasks()
    {
        _manager.Create(s => s.Global = new());
        UpdateTimes(8);
        Assert.All(_manager.Tasks().GroupBy(t => t.NodeId), node => Assert.Equal(5, node.Count()));
    }

    [Fact]
    public void A_limit_below_zero_keeps_all()
    {
        Limit(-1);
        _manager.Create();
        UpdateTimes(8);
        Assert.Equal(27, _manager.Tasks().Count);
    }

    [Fact]
    public void A_lower_limit_also_applies_to_the_existing_history()
    {
        _manager.Create();
        UpdateTimes(6);
        Limit(1);
        _manager.Run(1);
        Assert.Equal(3, _manager.Tasks().Count);
        Assert.Equal(3, _manager.Running().Count);
    }

    [Fact]
    public void The_last_task_of_a_slot_that_is_not_restarted_stays_even_without_history()
    {
        Limit(0);
        _manager.FateOf = _ => Fate.CompletesAfter(1);
        _manager.Create(s => s.Task.Restart.Condition = RestartPolicy.Types.RestartCondition.None);
        _manager.Run(60);
        Assert.Equal(3, _manager.Tasks().Count);
    }

    [Fact]
    public void A_task_to_be_removed_that_no_agent_has_is_deleted_within_a_quarter_second()
    {
        _manager.Create(s => s.Task.Placement = new() { Constraints = { "node.hostname==nowhere" } });
        _manager.Run(1);
        _manager.Remove();
        _manager.Run(0.4);
        Assert.Empty(_manager.Tasks());
    }

    [Fact]
    public void A_task_to_be_removed_stays_while_its_agent_has_not_stopped_it()
    {
        _manager.StopsFor = TimeSpan.FromSeconds(20);
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Remove();
        _manager.Run(15);
        Assert.Equal(3, _manager.Tasks().Count);
        _manager.Run(6);
        Assert.Empty(_manager.Tasks());
    }

    [Fact]
    public void More_than_a_thousand_slots_are_removed_together()
    {
        _manager.Create(s => (s.Replicated.Replicas, s.Task.Placement) = (1500, new() { Constraints = { "node.hostname==nowhere" } }));
        _manager.Remove();
        // No time has passed at all.
        Assert.Empty(_manager.Tasks());
    }

    [Fact]
    public void An_orphaned_task_without_a_service_is_deleted()
    {
        _manager.Write(
            tx => tx.Create(
                new SwarmTask
                {
                    Id = "attachment",
                    NodeId = "n1",
                    Spec = new() { Attachment = new() },
                    Status = new() { State = TaskState.Running },
                    DesiredState = TaskState.Running,
                }));
        _manager.Run(1);
        Assert.NotNull(_manager.Store.Read(v => v.Get<SwarmTask>("attachment")));
        _manager.Write(tx =>
        {
            SwarmTask task = tx.Get<SwarmTask>("attachment")!.Clone();
            task.Status.State = TaskState.Orphaned;
            tx.Update(task);
        });
        _manager.Run(1);
        Assert.Null(_manager.Store.Read(v => v.Get<SwarmTask>("attachment")));
    }

    [Fact]
    public void The_next_leader_reaps_tasks_that_the_previous_one_left()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Remove();
        _manager.RunUntil(() => _manager.Tasks().TrueForAll(t => t.HasEnded()), "the tasks have stopped");
        _manager.StartManager();
        Assert.Empty(_manager.Tasks());
    }

    private void Limit(long limit) => _manager.Write(tx =>
    {
        Cluster cluster = tx.List<Cluster>().Single().Clone();
        cluster.Spec.Orchestration.TaskHistoryRetentionLimit = limit;
        tx.Update(cluster);
    });

    private void UpdateTimes(int times)
    {
        _manager.RunUntilRunning(3);
        for (int i = 2; i < 2 + times; i++)
        {
            _manager.Update(LittleManager.Image($"redis:{i}"));
            _manager.RunUntil(() => _manager.Running().Count(t => t.Spec.Container.Image == $"redis:{i}") == 3, $"the update to {i}");
        }
        _manager.Run(1);
    }
}
