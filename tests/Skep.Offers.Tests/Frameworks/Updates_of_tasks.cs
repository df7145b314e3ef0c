using Docker.Swarmkit.V1;
using Skep.Mesos;
using Skep.Offers.Core;
using Skep.Offers.Tests.Support;
using static Skep.Mesos.RunState;
using static Skep.Offers.Tests.Support.TestFramework;

namespace Skep.Offers.Tests.Frameworks;

public sealed class Updates_of_tasks
{
    private readonly LittleCluster _c = new();

    [Fact]
    public void Come_in_order_and_one_at_a_time_even_if_the_node_reports_only_the_end()
    {
        TestFramework f = Launched();
        _c.Report("t", TaskState.Complete);

        StatusUpdate first = Assert.Single(f.TakeUpdates());
        f.Acknowledge(first);

        Assert.Equal((TaskStarting, 16, "n1"), (first.State, first.Uuid.Length, first.AgentId.Value));
        Assert.Equal([TaskRunning, TaskFinished], f.HearStates());
        Assert.Empty(f.Reconcile());
    }

    [Fact]
    public void Come_again_after_10_seconds_and_then_after_20_until_they_are_acknowledged()
    {
        TestFramework f = Launched();
        _c.Report("t", TaskState.Starting);
        StatusUpdate first = Assert.Single(f.TakeUpdates());
        f.Acknowledge(new(first) { Uuid = Google.Protobuf.ByteString.CopyFrom(new byte[16]) });

        int[] counts = [.. ((int[])[9, 1, 19, 1]).Select(seconds => Count(seconds))];
        f.Acknowledge(first);

        Assert.Equal([0, 1, 0, 1, 0], [.. counts, Count(1_000)]);

        int Count(int seconds)
        {
            _c.Advance(seconds);
            return f.TakeUpdates().Count(first.Equals);
        }
    }

    [Theory]
    [InlineData(TaskState.Failed, "task: non-zero exit (3)", null)]
    [InlineData(TaskState.Failed, "out of memory: it exceeded its memory limit", StatusReason.ReasonContainerLimitationMemory)]
    [InlineData(TaskState.Rejected, "no such image", StatusReason.ReasonContainerLaunchFailed)]
    public void Say_why_a_task_has_failed(TaskState state, string error, StatusReason? reason)
    {
        TestFramework f = Launched();

        _c.Report("t", state, error);

        StatusUpdate last = f.Hear()[^1];
        Assert.Equal((TaskFailed, error, reason), (last.State, last.Message, last.HasReason ? last.Reason : null));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Call_a_killed_task_killed_however_it_exits(bool knowsKilling)
    {
        TestFramework f = Running(knowsKilling ? [Capability.TaskKillingState] : []);

        f.Kill("t");
        Assert.Equal(TaskState.Shutdown, _c.TaskOf("t").DesiredState);
        Assert.Equal(knowsKilling ? [TaskKilling] : [], f.HearStates());
        _c.Report("t", TaskState.Failed);

        Assert.Equal([TaskKilled], f.HearStates());
    }

    [Fact]
    public void Keep_the_end_of_a_task_that_had_finished_before_the_kill()
    {
        TestFramework f = Running();
        _c.Report("t", TaskState.Complete);

        f.Kill("t");

        Assert.Equal([TaskFinished], f.HearStates());
    }

    [Fact]
    public void Fail_a_task_that_runs_beyond_its_max_completion_time_also_at_a_new_leader()
    {
        TestFramework f = _c.Subscribe();
        f.Launch("t", change: t => t.MaxCompletionTime = new() { Nanoseconds = 30_000_000_000 });
        _c.ElectLeader();
        f.Subscribe();

        _c.Advance(30);
        Assert.Equal(TaskState.Shutdown, _c.TaskOf("t").DesiredState);
        _c.Report("t", TaskState.Shutdown);

        Assert.Equal((TaskFailed, StatusReason.ReasonMaxCompletionTimeReached), f.Hear().Select(u => (u.State, u.Reason)).Single());
    }

    [Fact]
    public void Call_the_task_of_a_down_node_lost_and_stop_it_should_the_node_return()
    {
        TestFramework f = Running();

        SetNode(NodeStatus.Types.State.Down);
        Assert.Equal((TaskLost, false), f.Hear().Select(u => (u.State, u.HasUuid)).Single());
        SetNode(NodeStatus.Types.State.Ready);

        Assert.Equal((TaskState.Shutdown, 3), (_c.TaskOf("t").DesiredState, f.Offered("cpus")));
        Assert.Empty(f.Hear());
    }

    [Fact]
    public void Call_it_unreachable_running_again_and_gone_for_a_framework_that_knows_partitions()
    {
        TestFramework f = Running(Capability.PartitionAware);

        SetNode(NodeStatus.Types.State.Down);
        SetNode(NodeStatus.Types.State.Ready);
        Assert.Equal([TaskUnreachable, TaskRunning], f.HearStates());
        _c.Change(tx => tx.Remove<Node>("n1"));

        Assert.Equal(TaskGone, f.HearStates()[^1]);
    }

    [Fact]
    public async System.Threading.Tasks.Task Agree_with_why_about_an_unreachable_task()
    {
        Running(Capability.PartitionAware);
        SetNode(NodeStatus.Types.State.Down);

        V1.TaskExplanation why = (await _c.Why.WhyTask(new() { TaskId = _c.TaskOf("t").Id }, null!)).Task;

        Assert.Equal((false, V1.Reason.Types.Kind.NodeDown), (why.AsDesired, why.Reasons.Single().Kind));
    }

    [Fact]
    public void Tell_of_a_drained_node()
    {
        TestFramework f = Running();

        _c.ChangeNode("n1", n => n.Spec.Availability = NodeSpec.Types.Availability.Drain);
        Assert.Equal(TaskState.Shutdown, _c.TaskOf("t").DesiredState);
        _c.Report("t", TaskState.Shutdown);

        Assert.Equal((TaskKilled, StatusReason.ReasonAgentDraining), f.Hear().Select(u => (u.State, u.Reason)).Single());
    }

    [Fact]
    public void Tell_of_a_task_that_a_person_has_removed()
    {
        TestFramework f = Running();

        _c.Change(tx => tx.Remove<SwarmTask>(tx.List<SwarmTask>().Single().Id));

        Assert.Equal([TaskLost], f.HearStates());
        Assert.Equal(4, f.Offered("cpus"));
    }

    [Theory]
    [InlineData(true, new[] { TaskRunning, TaskGone, TaskUnknown, TaskUnknown })]
    [InlineData(false, new[] { TaskRunning, TaskLost, TaskLost, TaskLost })]
    public void Are_sent_in_response_to_RECONCILE(bool knowsPartitions, RunState[] expected)
    {
        TestFramework f = Running(knowsPartitions ? [Capability.PartitionAware] : []);

        List<StatusUpdate> answers = f.Reconcile(("t", null), ("other", "n1"), ("other", "n9"), ("other", null));

        Assert.Equal(expected, answers.Select(u => u.State));
        Assert.All(answers, u => Assert.Equal(
            (StatusReason.ReasonReconciliation, StatusSource.SourceMaster, false), (u.Reason, u.Source, u.HasUuid)));
    }

    [Fact]
    public void Once_acknowledged_leave_only_the_newest_ended_tasks_in_the_store()
    {
        TestFramework f = _c.Subscribe();

        for (int i = 0; i < TaskKeeper.KeptRetired + 5; i++)
        {
            f.Accept([.. f.Offers], 0, LaunchOf(Task(f.Offers[0], $"t{i}")));
            _c.Report($"t{i}", TaskState.Complete);
            f.Hear();
        }
        _c.ElectLeader();
        f.Subscribe();

        Assert.Equal((TaskKeeper.KeptRetired, null), (_c.Tasks.Count, _c.TaskOf("t4")));
        Assert.Empty(f.Hear());
    }

    private void SetNode(NodeStatus.Types.State state) => _c.ChangeNode("n1", n => n.Status.State = state);

    private TestFramework Launched(params Capability[] capabilities)
    {
        TestFramework f = _c.Subscribe(change: With(capabilities));
        f.Launch("t");
        return f;
    }

    private TestFramework Running(params Capability[] capabilities)
    {
        TestFramework f = Launched(capabilities);
        _c.Report("t", TaskState.Running);
        Assert.Equal([TaskStarting, TaskRunning], f.HearStates());
        return f;
    }
}
