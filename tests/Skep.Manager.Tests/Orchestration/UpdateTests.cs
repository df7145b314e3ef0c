using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Action = Docker.Swarmkit.V1.UpdateConfig.Types.FailureAction;
using Order = Docker.Swarmkit.V1.UpdateConfig.Types.UpdateOrder;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Manager.Tests.Orchestration;

public sealed class UpdateTests
{
    private readonly LittleManager _manager = new();

    [Fact]
    public void An_update_replaces_one_task_after_the_other_and_says_when_it_is_complete()
    {
        Create(6);
        _manager.Update(LittleManager.Image("redis:2"));
        Assert.Equal(State.Updating, _manager.Service().UpdateStatus.State);
        Assert.Equal("update in progress", _manager.Service().UpdateStatus.Message);
        Assert.Equal(_manager.Now, _manager.Service().UpdateStatus.StartedAt.ToDateTimeOffset());
        int max = 0;
        _manager.OnQuiet = () => max = Math.Max(max, 6 - _manager.Running().Count);
        RunUntilState(State.Completed);
        Assert.Equal(1, max);
        Assert.Equal("update completed", _manager.Service().UpdateStatus.Message);
        Assert.Equal(_manager.Now, _manager.Service().UpdateStatus.CompletedAt.ToDateTimeOffset());
        Assert.Equal(6, RunningOf("redis:2"));
        Assert.Equal([1, 2, 3, 4, 5, 6], _manager.Running().Select(t => t.Slot));
    }

    [Fact]
    public void The_old_task_stops_when_the_new_one_is_ready_which_starts_when_it_has_stopped()
    {
        Create(1);
        _manager.StopsFor = TimeSpan.FromSeconds(3);
        _manager.Update(LittleManager.Image("redis:2"));
        Assert.Equal([TaskState.Running, TaskState.Ready], _manager.Tasks().Select(t => t.DesiredState));
        _manager.Run(2);
        Assert.Equal([TaskState.Running, TaskState.Ready], _manager.Tasks().Select(t => t.Status.State));
        Assert.Equal([TaskState.Shutdown, TaskState.Ready], _manager.Tasks().Select(t => t.DesiredState));
        _manager.Run(2);
        Assert.Equal([TaskState.Shutdown, TaskState.Running], _manager.Tasks().Select(t => t.Status.State));
    }

    [Fact]
    public void Parallelism_and_delay_make_the_pace()
    {
        Create(6, u => (u.Parallelism, u.Delay) = (2, LittleManager.Seconds(10)));
        _manager.Update(LittleManager.Image("redis:3"));
        _manager.Run(9);
        Assert.Equal(2, RunningOf("redis:3"));
        Assert.Equal(6, _manager.Running().Count);
        _manager.Run(10);
        Assert.Equal(4, RunningOf("redis:3"));
        _manager.Run(12);
        Assert.Equal(6, RunningOf("redis:3"));
        // The delay after the last two passes as well, and then they are monitored for 1 s longer than the delay.
        _manager.Run(7);
        Assert.Equal(State.Updating, _manager.Service().UpdateStatus.State);
        _manager.Run(15);
        Assert.Equal(State.Completed, _manager.Service().UpdateStatus.State);
    }

    [Fact]
    public void A_parallelism_of_0_updates_all_tasks_in_parallel()
    {
        Create(6, u => u.Parallelism = 0);
        _manager.Update(LittleManager.Image("redis:2"));
        Assert.Equal(6, _manager.Wanted().Count(t => t.Spec.Container.Image == "redis:2"));
    }

    [Fact]
    public void Start_first_runs_the_new_task_before_it_stops_the_old_one()
    {
        Create(2, u => u.Order = Order.StartFirst);
        _manager.Update(LittleManager.Image("redis:2"));
        Assert.Equal(3, _manager.Wanted().Count);
        int min = int.MaxValue;
        _manager.OnQuiet = () => min = Math.Min(min, _manager.Running().Count);
        RunUntilState(State.Completed);
        Assert.Equal(2, min);
        Assert.Equal(2, RunningOf("redis:2"));
        Assert.Equal(2, _manager.Wanted().Count);
    }

    [Fact]
    public void A_change_to_stop_first_frees_an_update_that_waits_for_the_old_tasks_resources()
    {
        _manager.HasScheduler = true;
        _manager.Create(s =>
        {
            s.Task.Resources = new() { Reservations = new() { MemoryBytes = 1L << 40 } };
            s.Update = new() { Parallelism = 1, Order = Order.StartFirst };
        });
        _manager.RunUntilRunning(3);
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.Run(30);
        Assert.Equal(3, RunningOf("redis:1"));

        _manager.Update(s => s.Update.Order = Order.StopFirst);
        RunUntilState(State.Completed);
        Assert.Equal(3, RunningOf("redis:2"));
    }

    [Fact]
    public void A_failure_pauses_the_update_and_names_the_task()
    {
        FailWith("bad");
        Create(4, u => u.Delay = LittleManager.Seconds(2));
        _manager.Update(LittleManager.Image("bad"));
        RunUntilState(State.Paused);
        string failed = _manager.Tasks().First(t => t.Spec.Container.Image == "bad").Id;
        Assert.Equal($"update paused due to failure or early termination of task {failed}", _manager.Service().UpdateStatus.Message);
        _manager.Run(60);
        Assert.Equal(3, RunningOf("redis:1"));
        Assert.Equal(State.Paused, _manager.Service().UpdateStatus.State);
    }

    [Fact]
    public void A_rejected_task_is_a_failure_too()
    {
        _manager.FateOf = t => t.Spec.Container.Image == "nowhere" ? Fate.Rejected : Fate.Runs;
        Create(4);
        _manager.Update(LittleManager.Image("nowhere"));
        RunUntilState(State.Paused);
        Assert.Equal(4, RunningOf("redis:1"));
    }

    [Fact]
    public void A_task_that_fails_after_it_was_monitored_is_no_failure_of_the_update()
    {
        _manager.FateOf = t => t.Spec.Container.Image == "late" ? Fate.FailsAfter(3) : Fate.Runs;
        Create(1, u => u.Monitor = LittleManager.Seconds(1));
        _manager.Update(LittleManager.Image("late"));
        RunUntilState(State.Completed);
    }

    [Fact]
    public void As_many_failures_as_the_ratio_allows_do_not_stop_an_update()
    {
        _manager.FateOf = t => t.Spec.Container.Image == "bad" && t.Slot == 2 ? Fate.FailsAfter(1) : Fate.Runs;
        Create(4, u => u.MaxFailureRatio = 0.25f);
        _manager.Update(LittleManager.Image("bad"));
        RunUntilState(State.Completed);
        Assert.True(RunningOf("bad") >= 3);
    }

    [Fact]
    public void One_more_failure_pauses_the_update()
    {
        _manager.FateOf = t => t.Spec.Container.Image == "bad" && t.Slot is 2 or 3 ? Fate.FailsAfter(1) : Fate.Runs;
        Create(4, u => u.MaxFailureRatio = 0.25f);
        _manager.Update(LittleManager.Image("bad"));
        RunUntilState(State.Paused);
    }

    [Fact]
    public void To_continue_means_whatever_fails()
    {
        FailWith("bad");
        Create(3, u => u.FailureAction = Action.Continue);
        _manager.Update(LittleManager.Image("bad"));
        RunUntilState(State.Completed);
        Assert.All(_manager.Wanted(), t => Assert.Equal("bad", t.Spec.Container.Image));
    }

    [Fact]
    public void A_failure_rolls_the_service_back_to_the_spec_before()
    {
        FailWith("bad");
        Create(4, u => u.FailureAction = Action.Rollback);
        ServiceSpec before = _manager.Service().Spec;
        _manager.Update(LittleManager.Image("bad"));
        RunUntilState(State.RollbackStarted);
        string failed = _manager.Tasks().First(t => t.Spec.Container.Image == "bad").Id;
        Assert.Equal($"update rolled back due to failure or early termination of task {failed}", _manager.Service().UpdateStatus.Message);
        Assert.Equal(before, _manager.Service().Spec);
        Assert.Null(_manager.Service().PreviousSpec);
        RunUntilState(State.RollbackCompleted);
        Assert.Equal("rollback completed", _manager.Service().UpdateStatus.Message);
        Assert.Equal(4, RunningOf("redis:1"));
    }

    [Fact]
    public void An_automatic_rollback_does_not_return_a_service_to_a_stack_that_it_has_left()
    {
        FailWith("bad");
        Create(1, u => u.FailureAction = Action.Rollback);
        _manager.Update(static s => s.Annotations.Labels[Specs.StackLabels.Namespace] = "bank");
        _manager.Update(LittleManager.Image("bad") + (static s => s.Annotations.Labels.Remove(Specs.StackLabels.Namespace)));

        RunUntilState(State.RollbackCompleted);

        Assert.Equal(1, RunningOf("redis:1"));
        Assert.Null(Specs.StackLabels.StackOf(_manager.Service().Spec.Annotations));
    }

    [Fact]
    public void A_rollback_that_fails_is_paused_and_never_rolled_back()
    {
        bool broken = false;
        _manager.FateOf = t => broken || t.Spec.Container.Image == "bad" ? Fate.FailsAfter(1) : Fate.Runs;
        Create(2, u => u.FailureAction = Action.Rollback, rollback: u => u.FailureAction = Action.Rollback);
        _manager.Update(LittleManager.Image("bad"));
        RunUntilState(State.RollbackStarted);
        broken = true;
        RunUntilState(State.RollbackPaused);
        Assert.StartsWith(
            "rollback paused due to failure or early termination of task ",
            _manager.Service().UpdateStatus.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_requested_rollback_uses_the_rollback_settings()
    {
        Create(4, rollback: u => u.Parallelism = 0);
        _manager.Update(LittleManager.Image("redis:2"));
        RunUntilState(State.Completed);
        _manager.RollBack();
        Assert.Equal(4, _manager.Wanted().Count(t => t.Spec.Container.Image == "redis:1"));
        RunUntilState(State.RollbackCompleted);
        Assert.Equal(4, RunningOf("redis:1"));
    }

    [Fact]
    public void A_rollback_in_the_middle_of_an_update_keeps_what_was_not_updated_yet()
    {
        Create(4, u => u.Delay = LittleManager.Seconds(5));
        List<string> before = [.. _manager.Running().Select(t => t.Id)];
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.Run(4);
        _manager.RollBack();
        RunUntilState(State.RollbackCompleted);
        Assert.Equal(4, RunningOf("redis:1"));
        Assert.Equal(before.Skip(1), _manager.Running().Skip(1).Select(t => t.Id));
    }

    [Fact]
    public void A_new_spec_takes_the_place_of_an_update_in_progress()
    {
        Create(6, u => u.Delay = LittleManager.Seconds(5));
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.Run(8);
        _manager.Update(LittleManager.Image("redis:3"));
        RunUntilState(State.Completed);
        Assert.Equal(6, RunningOf("redis:3"));
        Assert.True(_manager.Tasks().Count(t => t.Spec.Container.Image == "redis:2") <= 3);
    }

    [Fact]
    public void A_new_spec_wakes_a_paused_service()
    {
        FailWith("bad");
        Create(3);
        _manager.Update(LittleManager.Image("bad"));
        RunUntilState(State.Paused);
        _manager.Update(LittleManager.Image("redis:2"));
        RunUntilState(State.Completed);
        Assert.Equal(3, RunningOf("redis:2"));
    }

    [Fact]
    public void Scaling_and_updating_together_makes_new_tasks_of_the_new_spec()
    {
        Create(3);
        _manager.Update(s =>
        {
            s.Replicated.Replicas = 5;
            s.Task.Container.Image = "redis:2";
        });
        Assert.All(_manager.Wanted().Where(t => t.Slot > 3), t => Assert.Equal("redis:2", t.Spec.Container.Image));
        RunUntilState(State.Completed);
        Assert.Equal(5, RunningOf("redis:2"));
    }

    [Fact]
    public void The_same_spec_forced_is_an_update()
    {
        Create(2);
        List<string> before = [.. _manager.Running().Select(t => t.Id)];
        _manager.Update(s => s.Task.ForceUpdate++);
        RunUntilState(State.Completed);
        Assert.Empty(before.Intersect(_manager.Running().Select(t => t.Id)));
    }

    [Fact]
    public void The_next_leader_continues_an_update()
    {
        Create(6, u => (u.Parallelism, u.Delay) = (2, LittleManager.Seconds(5)));
        _manager.Update(LittleManager.Image("redis:2"));
        int max = 0;
        _manager.OnQuiet = () => max = Math.Max(max, 6 - _manager.Running().Count);
        DateTimeOffset started = _manager.Now;
        while (_manager.Service().UpdateStatus.State == State.Updating)
        {
            _manager.Run(0.7);
            _manager.StartManager();
            Assert.True(_manager.Now - started < TimeSpan.FromMinutes(2), _manager.Describe());
        }
        Assert.Equal(State.Completed, _manager.Service().UpdateStatus.State);
        Assert.Equal(6, RunningOf("redis:2"));
        Assert.Equal(6, _manager.Tasks().Count(t => t.Spec.Container.Image == "redis:2"));
        Assert.Equal(2, max);
        // Three pairs with their delays, and the monitoring: a change of leader is no way around the pace.
        Assert.InRange((_manager.Now - started).TotalSeconds, 15, 40);
    }

    [Fact]
    public void The_next_leader_stops_the_old_tasks_of_slots_started_first()
    {
        Create(2, u => u.Order = Order.StartFirst);
        _manager.PreparesFor = TimeSpan.FromSeconds(2);
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.Run(1);
        _manager.StartManager();
        Assert.Equal(3, _manager.Wanted().Count);
        RunUntilState(State.Completed);
        Assert.Equal(2, RunningOf("redis:2"));
        Assert.Equal(2, _manager.Wanted().Count);
    }

    [Fact]
    public void The_next_leader_monitors_the_task_that_was_created_together_with_the_update()
    {
        _manager.Time.AutoAdvanceAmount = TimeSpan.FromTicks(1);
        _manager.FateOf = t => t.Spec.Container.Image == "bad" ? Fate.FailsAfter(20) : Fate.Runs;
        Create(1, u => u.Monitor = LittleManager.Seconds(30));
        _manager.Update(LittleManager.Image("bad"));
        _manager.Run(10);

        _manager.StartManager();

        RunUntilState(State.Paused);
    }

    [Fact]
    public void A_task_that_a_restore_has_orphaned_is_no_failure_of_the_update()
    {
        Create(3, u => u.Delay = LittleManager.Seconds(3));
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.RunUntil(() => RunningOf("redis:2") == 1, "the first is updated");
        SwarmTask updated = _manager.Running().Single(t => t.Spec.Container.Image == "redis:2");

        _manager.Write(tx => tx.Update(new SwarmTask(updated) { Status = new(updated.Status) { State = TaskState.Orphaned } }));
        _manager.StartManager();

        RunUntilState(State.Completed);
    }

    [Fact]
    public void A_failure_before_a_change_of_leader_still_counts()
    {
        _manager.FateOf = t => t.Spec.Container.Image == "bad" && t.Slot <= 2 ? Fate.FailsAfter(0.5) : Fate.Runs;
        Create(4, u => u.MaxFailureRatio = 0.25f);
        _manager.Update(LittleManager.Image("bad"));
        _manager.RunUntil(() => _manager.Tasks().Exists(t => t.Slot == 1 && t.Status.State == TaskState.Failed), "the first fails");
        _manager.StartManager();
        RunUntilState(State.Paused);
    }

    [Fact]
    public void A_node_drained_during_an_update_is_no_failure_of_it()
    {
        Create(3, u => u.Delay = LittleManager.Seconds(1));
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.RunUntil(() => RunningOf("redis:2") == 1, "the first is updated");
        _manager.Set(_manager.Running().First(t => t.Spec.Container.Image == "redis:2").NodeId, NodeSpec.Types.Availability.Drain);
        RunUntilState(State.Completed);
        Assert.Equal(3, RunningOf("redis:2"));
    }

    [Fact]
    public void A_node_lost_under_a_slot_being_updated_does_not_hold_the_update_up()
    {
        Create(3);
        _manager.PreparesFor = TimeSpan.FromSeconds(3);
        _manager.Update(LittleManager.Image("redis:2"));
        _manager.Run(1);
        SwarmTask updating = _manager.Wanted().Single(t => t.Spec.Container.Image == "redis:2");
        _manager.Set(updating.NodeId, NodeStatus.Types.State.Down);
        RunUntilState(State.Completed);
        Assert.Equal(3, RunningOf("redis:2"));
    }

    [Fact]
    public void A_task_that_was_not_to_be_restarted_is_updated_all_the_same()
    {
        _manager.FateOf = t => t.Spec.Container.Image == "redis:1" ? Fate.CompletesAfter(1) : Fate.Runs;
        _manager.Create(s => s.Task.Restart.Condition = RestartPolicy.Types.RestartCondition.None);
        _manager.RunUntil(() => _manager.Tasks().TrueForAll(t => t.HasEnded()), "all have ended");
        _manager.Run(10);
        Assert.Equal(3, _manager.Tasks().Count);
        _manager.Update(LittleManager.Image("redis:2"));
        RunUntilState(State.Completed);
        Assert.Equal(3, RunningOf("redis:2"));
    }

    private void Create(ulong replicas, System.Action<UpdateConfig>? update = null, System.Action<UpdateConfig>? rollback = null)
    {
        _manager.Create(s =>
        {
            s.Replicated.Replicas = replicas;
            s.Update = new() { Parallelism = 1 };
            s.Rollback = new() { Parallelism = 1 };
            update?.Invoke(s.Update);
            rollback?.Invoke(s.Rollback);
        });
        _manager.RunUntilRunning((int)replicas);
    }

    private void FailWith(string image) => _manager.FateOf = t => t.Spec.Container.Image == image ? Fate.FailsAfter(1) : Fate.Runs;

    private int RunningOf(string image) => _manager.Running().Count(t => t.Spec.Container.Image == image);

    private void RunUntilState(State state) =>
        _manager.RunUntil(() => _manager.Service().UpdateStatus?.State == state, $"the update is {state}", 120);
}
