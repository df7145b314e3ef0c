using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs.Convergence;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Specs.Tests;

/// <summary>When a service that is waited for is as it was asked for, and when it never will be.</summary>
public sealed class VerdictTests
{
    private const string NoNode = "no suitable node (insufficient resources on 3 nodes)";

    private readonly List<SwarmTask> _tasks = [];
    private readonly List<Node> _nodes = [];
    private readonly Service _asked = new()
    {
        Id = "s1",
        Spec = new()
        {
            Annotations = new() { Name = "web" },
            Replicated = new() { Replicas = 2 },
            Task = new() { Container = new() { Image = "new" } },
        },
    };

    private Service _service;
    private ServiceVerdict? _verdict;
    private DateTimeOffset _now = new(2026, 11, 23, 12, 0, 0, TimeSpan.Zero);

    public VerdictTests() => _service = _asked.Clone();

    [Fact]
    public void Running_tasks_are_watched_for_five_seconds()
    {
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Running);

        Assert.Equal(Outcome.Open, After(0));
        Assert.Equal(Outcome.Open, After(4.9));
        Assert.Equal(Outcome.Converged, After(0.1));
        Assert.Equal("2/2 running for 5s", _verdict!.Reason);
    }

    [Fact]
    public void A_lost_task_does_not_run()
    {
        AddNode("n1").Status.State = NodeStatus.Types.State.Down;
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Running).NodeId = "n1";

        After(0);

        Assert.Equal(Outcome.Failed, After(5));
        Assert.Equal("1/2 running; 1 of 2 tasks are lost on nodes that are down", _verdict!.Reason);
    }

    [Fact]
    public void A_global_service_does_not_wait_for_a_node_that_is_down()
    {
        _asked.Spec.Global = _service.Spec.Global = new();
        AddNode("n1");
        AddNode("n2").Status.State = NodeStatus.Types.State.Down;
        OnNode("a", "n1", TaskState.Running);
        OnNode("b", "n2", TaskState.Running);

        After(0);

        Assert.Equal(Outcome.Converged, After(5));
        Assert.Equal("1/1 running for 5s", _verdict!.Reason);
    }

    [Fact]
    public void The_updates_own_monitor_time_counts_where_there_is_one()
    {
        _asked.Spec.Update = _service.Spec.Update = new() { Monitor = new() { Seconds = 20 } };
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Running);

        After(0);
        Assert.Equal(Outcome.Open, After(19));
        Assert.Equal(Outcome.Converged, After(1));
    }

    [Fact]
    public void A_task_that_dies_after_two_seconds_is_not_deployed()
    {
        Add("a", 1, TaskState.Running);
        SwarmTask dies = Add("b", 2, TaskState.Running);
        After(0);
        dies.Status = new() { State = TaskState.Failed, Err = "task: non-zero exit (1)" };
        dies.DesiredState = TaskState.Shutdown;
        Add("c", 2, TaskState.Ready).DesiredState = TaskState.Ready;

        Assert.Equal(Outcome.Open, After(2));
        Assert.Equal(Outcome.Open, After(10));
    }

    [Fact]
    public void A_replacement_task_is_watched_from_its_own_start()
    {
        Add("a", 1, TaskState.Running);
        SwarmTask replaced = Add("b", 2, TaskState.Running);
        After(0);
        replaced.DesiredState = TaskState.Shutdown;
        Add("c", 2, TaskState.Running);

        Assert.Equal(Outcome.Open, After(4));
        Assert.Equal(Outcome.Open, After(4));
        Assert.Equal(Outcome.Converged, After(1));
    }

    [Fact]
    public void Restart_attempts_that_are_used_up_end_the_waiting()
    {
        Add("a", 1, TaskState.Running);
        GiveUp(Add("b", 2, TaskState.Failed), "task: non-zero exit (7)");

        Assert.Equal(Outcome.Open, After(0));
        Assert.Equal(Outcome.Failed, After(5));
        Assert.Equal(
            ("1/2 running; 1 of 2 tasks ended, and the restart policy does not allow another start", "task: non-zero exit (7)"),
            (_verdict!.Reason, _verdict.Detail));
    }

    [Fact]
    public void A_task_that_exits_successfully_is_not_running()
    {
        Add("a", 1, TaskState.Running);
        GiveUp(Add("b", 2, TaskState.Complete), "");

        After(0);
        Assert.Equal(Outcome.Failed, After(5));
        Assert.Equal("the process exited, but only job tasks are expected to exit", _verdict!.Detail);
    }

    [Fact]
    public void Waiting_ends_if_no_node_is_eligible_during_the_monitor_time()
    {
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Pending).Status.Err = NoNode;

        Assert.Equal(Outcome.Open, After(0));
        Assert.Equal(Outcome.Open, After(4));
        Assert.Equal(Outcome.Failed, After(1));
        Assert.Equal(("1/2 running; 1 of 2 tasks cannot be placed", NoNode), (_verdict!.Reason, _verdict.Detail));
    }

    [Fact]
    public void Waiting_continues_if_an_eligible_node_joins_in_time()
    {
        Add("a", 1, TaskState.Running);
        SwarmTask waits = Add("b", 2, TaskState.Pending);
        waits.Status.Err = NoNode;
        After(0);
        waits.Status = new() { State = TaskState.Preparing };

        Assert.Equal(Outcome.Open, After(30));
        waits.Status = new() { State = TaskState.Running };
        After(1);
        Assert.Equal(Outcome.Converged, After(5));
    }

    [Fact]
    public void Waiting_continues_while_other_tasks_are_still_starting()
    {
        Add("a", 1, TaskState.Preparing);
        Add("b", 2, TaskState.Pending).Status.Err = NoNode;

        After(0);
        Assert.Equal(Outcome.Open, After(60));
    }

    [Theory]
    [InlineData(State.Paused, "update paused due to failure or early termination of task b")]
    [InlineData(State.RollbackPaused, "rollback paused due to failure or early termination of task b")]
    public void An_update_that_pauses_has_failed(State state, string message)
    {
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Failed).Status.Err = "no such program";
        _service.UpdateStatus = new() { State = state, Message = message };

        Assert.Equal(Outcome.Failed, After(0));
        Assert.Equal((message, "no such program"), (_verdict!.Reason, _verdict.Detail));
    }

    [Fact]
    public void An_update_that_is_rolled_back_has_failed_for_the_reason_that_began_it()
    {
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Failed).Status.Err = "no such program";
        _service.UpdateStatus = new() { State = State.Updating, Message = "update in progress" };
        After(0);
        _service.Spec = new()
        {
            Annotations = new() { Name = "web" },
            Replicated = new() { Replicas = 2 },
            Task = new() { Container = new() { Image = "old" } },
        };
        _service.UpdateStatus = new()
        {
            State = State.RollbackStarted,
            Message = "update rolled back due to failure or early termination of task b",
        };
        Assert.Equal(Outcome.Open, After(1));
        _tasks.Clear();
        Add("c", 1, TaskState.Running);
        Add("d", 2, TaskState.Running);
        Assert.Equal(Outcome.Open, After(20));
        _service.UpdateStatus = new() { State = State.RollbackCompleted, Message = "rollback completed" };

        Assert.Equal(Outcome.Failed, After(1));
        Assert.Equal(
            ("update rolled back due to failure or early termination of task b", "no such program"), (_verdict!.Reason, _verdict.Detail));
    }

    [Fact]
    public void A_requested_rollback_is_a_success()
    {
        _asked.UpdateStatus = _service.UpdateStatus = new() { State = State.RollbackStarted, Message = "manually requested rollback" };
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Running);
        After(0);
        Assert.Equal(Outcome.Open, After(6));
        _service.UpdateStatus = new() { State = State.RollbackCompleted, Message = "rollback completed" };

        Assert.Equal(Outcome.Converged, After(1));
    }

    [Fact]
    public void A_label_that_records_where_the_data_is_does_not_replace_the_change()
    {
        _service.Spec = _service.Spec.Clone();
        _service.Spec.Annotations.Labels[Labels.SkepLabels.BindNode.Name] = "node-1";
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Running);

        After(0);
        Assert.Equal(Outcome.Converged, After(5));
    }

    [Fact]
    public void Waiting_continues_while_tasks_of_the_previous_spec_run()
    {
        _asked.SpecVersion = _service.SpecVersion = new() { Index = 9 };
        Add("a", 1, TaskState.Running);
        Add("b", 2, TaskState.Running).Spec = new();

        After(0);
        Assert.Equal(Outcome.Open, After(600));
        Assert.Equal(["running", "running, to be replaced"], _verdict!.View.Slots.Select(x => x.Text));
    }

    [Fact]
    public void A_pause_between_two_tasks_of_an_update_is_not_its_end()
    {
        _asked.Spec.Update = _service.Spec.Update = new() { Delay = new() { Seconds = 30 } };
        _service.UpdateStatus = new() { State = State.Updating };
        GiveUp(Add("a", 1, TaskState.Failed), "x");
        Add("b", 2, TaskState.Running).Spec = new();

        After(0);
        Assert.Equal(Outcome.Open, After(30));
        Assert.Equal(Outcome.Failed, After(1));
    }

    [Fact]
    public void A_service_changed_by_somebody_else_meanwhile_has_not_converged()
    {
        _service.Spec.Task.Container.Image = "newer";
        Assert.Equal(Outcome.Failed, After(0));
        Assert.Equal("another change replaced this one before the service had converged", _verdict!.Reason);
    }

    [Fact]
    public void Scaled_down_it_is_done_when_the_others_are_on_their_way_out()
    {
        _asked.Spec.Replicated.Replicas = _service.Spec.Replicated.Replicas = 1;
        Add("a", 1, TaskState.Running);
        SwarmTask surplus = Add("b", 2, TaskState.Running);
        GiveUp(Add("old", 3, TaskState.Failed), "long ago");
        After(0);
        Assert.Equal(Outcome.Open, After(10));
        surplus.DesiredState = TaskState.Remove;

        After(0);
        Assert.Equal(Outcome.Converged, After(5));
    }

    [Fact]
    public void A_service_without_tasks_converges_at_once()
    {
        _asked.Spec.Replicated.Replicas = _service.Spec.Replicated.Replicas = 0;
        Assert.Equal(Outcome.Converged, After(0));
    }

    [Fact]
    public void A_global_service_runs_on_every_node_that_has_a_task_of_it()
    {
        _asked.Spec.Global = new();
        _service.Spec.Global = new();
        AddNode("n1");
        AddNode("n2");
        OnNode("a", "n1", TaskState.Running);
        SwarmTask starts = OnNode("b", "n2", TaskState.Starting);
        After(0);
        Assert.Equal(Outcome.Open, After(10));
        Assert.Equal(["host-n1", "host-n2"], _verdict!.View.Slots.Select(x => x.Name));
        starts.Status.State = TaskState.Running;

        After(0);
        Assert.Equal(Outcome.Converged, After(5));
        Assert.Equal("2/2 running for 5s", _verdict.Reason);
    }

    [Fact]
    public void A_node_without_a_task_of_a_global_service_is_not_counted()
    {
        _asked.Spec.Global = new();
        _service.Spec.Global = new();
        AddNode("n1");
        AddNode("n2").Spec.Availability = NodeSpec.Types.Availability.Drain;
        OnNode("a", "n1", TaskState.Running);
        GiveUp(OnNode("b", "n2", TaskState.Failed), "killed as it was told to stop");

        After(0);
        Assert.Equal(Outcome.Converged, After(5));
    }

    [Fact]
    public void A_global_service_without_eligible_nodes_fails_with_that_reason()
    {
        _asked.Spec.Global = new();
        _service.Spec.Global = new();
        AddNode("n1");

        Assert.Equal(Outcome.Open, After(0));
        Assert.Equal(Outcome.Failed, After(5));
        Assert.Equal("no node is eligible for it", _verdict!.Reason);
    }

    [Fact]
    public void A_job_is_done_when_all_of_it_is_complete()
    {
        BeJob(3);
        Add("earlier", 0, TaskState.Complete).JobIteration = new() { Index = 1 };
        Complete(Add("a", 0, TaskState.Complete));
        Complete(Add("b", 1, TaskState.Complete));
        SwarmTask last = Add("c", 2, TaskState.Running);
        last.DesiredState = TaskState.Complete;
        last.JobIteration = new() { Index = 2 };
        After(0);
        Assert.Equal(Outcome.Open, After(3600));
        last.Status.State = TaskState.Complete;

        Assert.Equal(Outcome.Converged, After(0));
        Assert.Equal("3/3 completed", _verdict!.Reason);
    }

    [Fact]
    public void A_job_whose_attempts_are_used_up_has_failed()
    {
        BeJob(2);
        Complete(Add("a", 0, TaskState.Complete));
        SwarmTask failed = Add("b", 1, TaskState.Failed);
        failed.JobIteration = new() { Index = 2 };
        GiveUp(failed, "task: non-zero exit (3)");

        After(0);
        Assert.Equal(Outcome.Failed, After(5));
        Assert.Equal(
            ("1/2 completed; 1 of 2 tasks ended, and the restart policy does not allow another start", "task: non-zero exit (3)"),
            (_verdict!.Reason, _verdict.Detail));
    }

    private static void GiveUp(SwarmTask task, string err)
    {
        task.DesiredState = TaskState.Shutdown;
        task.Status.Err = err;
    }

    private static void Complete(SwarmTask task)
    {
        task.DesiredState = TaskState.Complete;
        task.JobIteration = new() { Index = 2 };
    }

    private void BeJob(ulong completions)
    {
        _asked.Spec.ReplicatedJob = new() { TotalCompletions = completions, MaxConcurrent = 1 };
        _service.Spec.ReplicatedJob = _asked.Spec.ReplicatedJob.Clone();
        _service.JobStatus = new() { JobIteration = new() { Index = 2 } };
    }

    private SwarmTask Add(string id, ulong slot, TaskState state)
    {
        var task = new SwarmTask
        {
            Id = id,
            Slot = slot,
            Spec = _service.Spec.Task,
            DesiredState = TaskState.Running,
            Status = new() { State = state },
            Meta = new() { CreatedAt = Timestamp.FromDateTimeOffset(_now.AddSeconds(_tasks.Count)) },
        };
        _tasks.Add(task);
        return task;
    }

    private SwarmTask OnNode(string id, string node, TaskState state)
    {
        SwarmTask task = Add(id, 0, state);
        task.NodeId = node;
        return task;
    }

    private Node AddNode(string id)
    {
        var node = new Node
        {
            Id = id,
            Description = new() { Hostname = "host-" + id },
            Status = new() { State = NodeStatus.Types.State.Ready },
            Spec = new(),
        };
        _nodes.Add(node);
        return node;
    }

    private Outcome After(double seconds)
    {
        _now = _now.AddSeconds(seconds);
        var snapshot = new ServiceSnapshot(
            _service, _tasks, _tasks.Where(t => t.Spec.Equals(_service.Spec.Task)).Select(t => t.Id).ToHashSet(), _nodes);
        _verdict = ServiceVerdict.Of(_asked, snapshot, _now, _verdict);
        return _verdict.Outcome;
    }
}
