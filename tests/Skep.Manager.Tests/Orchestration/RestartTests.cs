using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Condition = Docker.Swarmkit.V1.RestartPolicy.Types.RestartCondition;

namespace Skep.Manager.Tests.Orchestration;

public sealed class RestartTests
{
    private readonly LittleManager _manager = new();

    [Theory]
    [InlineData(Condition.None, false, false)]
    [InlineData(Condition.None, true, false)]
    [InlineData(Condition.OnFailure, false, false)]
    [InlineData(Condition.OnFailure, true, true)]
    [InlineData(Condition.Any, false, true)]
    [InlineData(Condition.Any, true, true)]
    public void The_condition_says_which_ends_are_followed_by_a_new_task(Condition condition, bool fails, bool followed)
    {
        _manager.FateOf = _ => fails ? Fate.FailsAfter(1) : Fate.CompletesAfter(1);
        Create(r => r.Condition = condition);
        _manager.RunUntil(() => _manager.Tasks()[0].HasEnded(), "the task has ended");
        _manager.Run(1);
        Assert.Equal(followed ? 2 : 1, _manager.Tasks().Count);
        Assert.Equal(TaskState.Shutdown, _manager.Tasks()[0].DesiredState);
        _manager.Run(30);
        Assert.Equal(followed, _manager.Tasks().Count > 1);
    }

    [Fact]
    public void Without_a_policy_every_end_is_followed_by_a_new_task_after_five_seconds()
    {
        _manager.FateOf = _ => Fate.FailsAfter(20);
        Create(null);
        _manager.RunUntil(() => _manager.Tasks().Count == 2, "a new task is made");
        Assert.Equal(TaskState.Ready, _manager.Tasks()[1].DesiredState);
        _manager.Run(4.5);
        Assert.Equal(TaskState.Ready, _manager.Tasks()[1].Status.State);
        Assert.Equal(TaskState.Ready, _manager.Tasks()[1].DesiredState);
        _manager.Run(0.5);
        Assert.Equal(TaskState.Running, _manager.Tasks()[1].DesiredState);
    }

    [Fact]
    public void A_new_task_may_prepare_during_the_delay_but_not_run()
    {
        _manager.FateOf = _ => Fate.FailsAfter(20);
        Create(r => r.Delay = LittleManager.Seconds(3));
        _manager.RunUntil(() => _manager.Tasks().Count == 2, "a new task is made");
        _manager.Run(2.8);
        Assert.Equal(TaskState.Ready, _manager.Tasks()[1].Status.State);
        Assert.Equal(TaskState.Ready, _manager.Tasks()[1].DesiredState);
        _manager.Run(0.6);
        Assert.Equal(TaskState.Running, _manager.Tasks()[1].Status.State);
    }

    [Fact]
    public void No_more_attempts_are_made_than_allowed()
    {
        _manager.FateOf = _ => Fate.FailsAfter(0.5);
        Create(r => r.MaxAttempts = 3);
        _manager.Run(200);
        Assert.Equal(4, _manager.Tasks().Count);
        Assert.Empty(_manager.Wanted());
    }

    [Fact]
    public void A_slot_that_was_abandoned_stays_so_under_the_next_leader()
    {
        _manager.FateOf = _ => Fate.FailsAfter(0.5);
        Create(r => r.MaxAttempts = 3);
        _manager.Run(200);
        _manager.StartManager();
        _manager.Run(100);
        Assert.Equal(4, _manager.Tasks().Count);
    }

    [Fact]
    public void Attempts_outside_the_window_do_not_count()
    {
        _manager.FateOf = _ => Fate.FailsAfter(15);
        Create(r => (r.MaxAttempts, r.Window) = (2, LittleManager.Seconds(20)));
        _manager.Run(300);
        Assert.Single(_manager.Wanted());
        Assert.True(Made() > 10);
    }

    [Fact]
    public void Attempts_inside_the_window_do()
    {
        _manager.FateOf = _ => Fate.FailsAfter(15);
        Create(r => (r.MaxAttempts, r.Window) = (2, LittleManager.Seconds(300)));
        _manager.Run(300);
        Assert.Empty(_manager.Wanted());
        Assert.Equal(3, _manager.Tasks().Count);
    }

    [Fact]
    public void Tasks_that_fail_immediately_use_up_their_attempts_within_the_window()
    {
        _manager.FateOf = _ => Fate.FailsAfter(0.5);
        Create(r => (r.MaxAttempts, r.Window, r.Delay) = (5, LittleManager.Seconds(60), LittleManager.Seconds(5)));
        _manager.Run(60);
        Assert.Empty(_manager.Wanted());
        Assert.Equal(6, Made());
    }

    [Fact]
    public void A_slot_that_was_abandoned_stays_so_under_a_leader_that_finds_fewer_tasks_than_attempts()
    {
        _manager.FateOf = _ => Fate.FailsAfter(0.5);
        Create(r => (r.MaxAttempts, r.Delay) = (8, LittleManager.Seconds(1)));
        _manager.Run(60);
        Assert.Empty(_manager.Wanted());
        _manager.Write(tx => _manager.Tasks().SkipLast(5).ToList().ForEach(t => tx.Remove<SwarmTask>(t.Id)));
        _manager.StartManager();
        _manager.Run(60);
        Assert.Equal(5, _manager.Tasks().Count);
    }

    [Fact]
    public void A_new_spec_has_all_its_attempts_before_it()
    {
        _manager.FateOf = t => t.Spec.Container.Image == "redis:1" ? Fate.FailsAfter(0.5) : Fate.Runs;
        Create(r => r.MaxAttempts = 1);
        _manager.Run(60);
        Assert.Empty(_manager.Wanted());
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.RunUntilRunning(1);
    }

    [Fact]
    public void A_rejected_image_is_tried_again_ever_more_slowly_up_to_a_minute()
    {
        _manager.FateOf = _ => Fate.Rejected;
        Create(r => r.Delay = LittleManager.Seconds(5));
        List<double> gaps = Gaps(for_: 600);
        // The delay, then a few hundred milliseconds until the next is rejected; from one task to the next both pass.
        Assert.True(gaps.Count < 20, $"{gaps.Count} tasks in ten minutes");
        Assert.InRange(gaps[1], 5, 11);
        Assert.InRange(gaps[^1], 60, 65);
        Assert.True(gaps.Zip(gaps.Skip(1)).All(g => g.Second >= g.First - 0.5), string.Join(' ', gaps));
    }

    [Fact]
    public void Without_a_configured_delay_restarts_do_not_loop_quickly()
    {
        _manager.FateOf = _ => Fate.Rejected;
        Create(r => r.Delay = LittleManager.Seconds(0));
        _manager.Run(600);
        Assert.InRange(Made(), 5, 25);
    }

    [Fact]
    public void A_delay_longer_than_a_minute_is_kept_as_it_is()
    {
        _manager.FateOf = _ => Fate.FailsAfter(1);
        Create(r => r.Delay = LittleManager.Seconds(90));
        List<double> gaps = Gaps(for_: 1000);
        Assert.All(gaps.Skip(1), g => Assert.InRange(g, 90, 94));
    }

    [Fact]
    public void The_delays_of_a_service_that_is_gone_are_forgotten()
    {
        _manager.FateOf = _ => Fate.FailsAfter(1);
        Create(r => r.Delay = LittleManager.Seconds(3600));
        _manager.RunUntil(() => _manager.Tasks().Count == 2, "a new task is made");
        SwarmTask waiting = _manager.Tasks()[1];
        Assert.NotNull(_manager.Waiting.Find(waiting.ServiceId, waiting.Id));
        _manager.Remove();
        _manager.RunUntil(() => _manager.Tasks().Count == 0, "its tasks are gone");
        Assert.Null(_manager.Waiting.Find(waiting.ServiceId, waiting.Id));
    }

    [Fact]
    public void A_task_that_ran_for_a_while_is_replaced_after_the_configured_delay()
    {
        _manager.FateOf = _ => Fate.FailsAfter(15);
        Create(r => r.Delay = LittleManager.Seconds(2));
        Assert.All(Gaps(for_: 300), g => Assert.InRange(g, 15, 19));
    }

    [Fact]
    public void A_task_that_completes_again_and_again_is_no_failure()
    {
        _manager.FateOf = _ => Fate.CompletesAfter(1);
        Create(r => r.Delay = LittleManager.Seconds(2));
        Assert.All(Gaps(for_: 120), g => Assert.InRange(g, 1, 5));
    }

    [Fact]
    public void The_tasks_of_a_node_that_is_drained_with_deadline_zero_move_immediately_but_one_runs_at_a_time()
    {
        _manager.StopsFor = TimeSpan.FromSeconds(4);
        Create(r => r.Delay = LittleManager.Seconds(30));
        _manager.RunUntilRunning(1);
        SwarmTask old = _manager.Running()[0];
        _manager.Drain(old.NodeId, deadlineSeconds: 0);
        SwarmTask next = Assert.Single(_manager.Wanted());
        Assert.NotEqual(old.Id, next.Id);
        Assert.Equal(TaskState.Ready, next.DesiredState);
        _manager.Run(3);
        Assert.Equal(TaskState.Ready, _manager.Wanted()[0].DesiredState);
        _manager.RunUntilRunning(1);
        Assert.NotEqual(old.NodeId, _manager.Running()[0].NodeId);
        Assert.Equal(TaskState.Shutdown, _manager.Tasks()[0].Status.State);
    }

    [Fact]
    public void The_tasks_of_a_node_that_is_down_are_replaced_without_waiting_for_it()
    {
        Create(r => r.Delay = LittleManager.Seconds(30));
        _manager.RunUntilRunning(1);
        SwarmTask old = _manager.Running()[0];
        _manager.Set(old.NodeId, NodeStatus.Types.State.Down);
        _manager.Run(2);
        Assert.NotEqual(old.NodeId, Assert.Single(_manager.Running()).NodeId);
        _manager.Set(old.NodeId, NodeStatus.Types.State.Ready);
        _manager.Run(3);
        Assert.Equal(TaskState.Shutdown, _manager.Tasks().Single(t => t.Id == old.Id).Status.State);
        Assert.Single(_manager.Running());
    }

    [Fact]
    public void The_tasks_of_a_node_that_is_gone_are_replaced()
    {
        Create(r => r.Delay = LittleManager.Seconds(30));
        _manager.RunUntilRunning(1);
        string node = _manager.Running()[0].NodeId;
        _manager.Write(tx => tx.Remove<Node>(node));
        _manager.Run(2);
        Assert.NotEqual(node, Assert.Single(_manager.Running()).NodeId);
    }

    [Fact]
    public void Moving_from_node_to_node_uses_up_no_attempts()
    {
        Create(r => r.MaxAttempts = 1);
        for (int i = 0; i < 5; i++)
        {
            _manager.RunUntilRunning(1);
            string node = _manager.Running()[0].NodeId;
            _manager.Set(node, NodeSpec.Types.Availability.Drain);
            _manager.RunUntil(() => _manager.Running() is [{ } t] && t.NodeId != node, "it runs elsewhere");
            _manager.Set(node, NodeSpec.Types.Availability.Active);
        }
    }

    [Fact]
    public void A_paused_node_keeps_its_tasks_and_gets_no_new_ones()
    {
        Create(null);
        _manager.RunUntilRunning(1);
        SwarmTask task = _manager.Running()[0];
        _manager.Set(task.NodeId, NodeSpec.Types.Availability.Pause);
        _manager.Run(10);
        Assert.Equal(task.Id, Assert.Single(_manager.Running()).Id);
    }

    [Fact]
    public void A_predecessor_that_does_not_stop_is_waited_for_a_minute_and_no_longer()
    {
        _manager.StopsFor = TimeSpan.FromHours(1);
        Create(null);
        _manager.RunUntilRunning(1);
        _manager.Set(_manager.Running()[0].NodeId, NodeSpec.Types.Availability.Drain);
        _manager.Run(59);
        Assert.Equal(TaskState.Ready, _manager.Wanted()[0].DesiredState);
        _manager.Run(2);
        Assert.Equal(TaskState.Running, _manager.Wanted()[0].DesiredState);
    }

    [Fact]
    public void A_predecessor_with_a_longer_grace_period_has_that_long()
    {
        _manager.StopsFor = TimeSpan.FromHours(1);
        _manager.Create(s =>
        {
            s.Replicated.Replicas = 1;
            s.Task.Container.StopGracePeriod = LittleManager.Seconds(120);
        });
        _manager.RunUntilRunning(1);
        _manager.Set(_manager.Running()[0].NodeId, NodeSpec.Types.Availability.Drain);
        _manager.Run(125);
        Assert.Equal(TaskState.Ready, _manager.Wanted()[0].DesiredState);
        _manager.Run(10);
        Assert.Equal(TaskState.Running, _manager.Wanted()[0].DesiredState);
    }

    [Fact]
    public void A_predecessor_with_a_route_has_its_grace_period_twice()
    {
        _manager.StopsFor = TimeSpan.FromHours(1);
        _manager.Create(s =>
        {
            s.Replicated.Replicas = 1;
            s.Annotations.Labels["skep.route"] = "shop.example.com:80";
            s.Task.Container.StopGracePeriod = LittleManager.Seconds(120);
        });
        _manager.RunUntilRunning(1);
        _manager.Set(_manager.Running()[0].NodeId, NodeSpec.Types.Availability.Drain);
        _manager.Run(245);
        Assert.Equal(TaskState.Ready, _manager.Wanted()[0].DesiredState);
        _manager.Run(10);
        Assert.Equal(TaskState.Running, _manager.Wanted()[0].DesiredState);
    }

    [Fact]
    public void A_waiting_task_starts_under_the_next_leader_when_its_delay_is_over()
    {
        _manager.FateOf = _ => Fate.FailsAfter(15);
        Create(r => r.Delay = LittleManager.Seconds(10));
        _manager.RunUntil(() => _manager.Tasks().Count == 2, "a new task is made");
        _manager.Run(3);
        _manager.StartManager();
        _manager.Run(5);
        Assert.Equal(TaskState.Ready, _manager.Tasks()[1].DesiredState);
        _manager.Run(3);
        Assert.Equal(TaskState.Running, _manager.Tasks()[1].DesiredState);
    }

    [Fact]
    public void The_next_leader_restarts_tasks_that_ended_without_a_leader()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        SwarmTask task = _manager.Running()[1];
        SwarmTask dead = task.Clone();
        dead.Status.State = TaskState.Failed;
        // This manager's successor is not notified; it reads the store.
        _manager.Write(tx => tx.Update(dead));
        _manager.StartManager();
        Assert.Equal(2, _manager.Tasks().Count(t => t.Slot == task.Slot));
        _manager.RunUntilRunning(3);
    }

    private void Create(Action<RestartPolicy>? change) => _manager.Create(s =>
    {
        s.Replicated.Replicas = 1;
        if (change is null)
        {
            s.Task.Restart = null;
        }
        else
        {
            change(s.Task.Restart);
        }
    });

    private int Made() => Gaps(0).Count + 1;

    private readonly List<DateTimeOffset> _made = [];

    // Seconds between the makings of one task and the next, over a time.
    private List<double> Gaps(double for_)
    {
        _manager.Run(for_);
        return [.. _made.Zip(_made.Skip(1), (a, b) => (b - a).TotalSeconds)];
    }

    public RestartTests()
    {
        _manager.OnCommit = commit => _made.AddRange(commit.Changes
            .Where(c => c is { Kind: Store.StoreChangeKind.Create, Object: SwarmTask })
            .Select(_ => _manager.Now));
    }
}
