using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Condition = Docker.Swarmkit.V1.RestartPolicy.Types.RestartCondition;

namespace Skep.Manager.Tests.Orchestration;

public sealed class JobTests
{
    private readonly LittleManager _manager = new() { FateOf = static _ => Fate.CompletesAfter(2) };

    [Fact]
    public void A_replicated_job_runs_so_many_tasks_at_a_time_until_so_many_are_complete()
    {
        Create(total: 5, concurrent: 2);
        int max = 0;
        _manager.OnQuiet = () => max = Math.Max(max, _manager.Tasks().Count(t => t.IsWanted() && !t.HasEnded()));
        Assert.All(_manager.Tasks(), t => Assert.Equal(TaskState.Complete, t.DesiredState));
        _manager.RunUntil(() => Complete() == 5, "all are complete");
        _manager.Run(30);
        Assert.Equal(2, max);
        Assert.Equal([0ul, 1ul, 2ul, 3ul, 4ul], _manager.Tasks().Select(t => t.Slot).Order().ToArray());
    }

    [Fact]
    public void A_job_s_task_that_fails_is_tried_again_in_its_slot()
    {
        bool failed = false;
        _manager.FateOf = t => t.Slot == 1 && !failed ? Fate.FailsAfter(1) : Fate.CompletesAfter(2);
        Create(total: 3, concurrent: 3);
        _manager.RunUntil(() => _manager.Tasks().Count == 4, "the failed one is replaced");
        failed = true;
        _manager.RunUntil(() => Complete() == 3, "all are complete");
        Assert.Equal(TaskState.Complete, _manager.Tasks().Last(t => t.Slot == 1).Status.State);
    }

    [Fact]
    public void A_job_without_restarts_abandons_failed_tasks()
    {
        _manager.FateOf = t => t.Slot == 1 ? Fate.FailsAfter(1) : Fate.CompletesAfter(2);
        Create(total: 3, concurrent: 1, Condition.None);
        _manager.RunUntil(() => Complete() == 2, "the others are complete");
        _manager.Run(60);
        Assert.Equal(3, _manager.Tasks().Count);
    }

    [Fact]
    public void A_new_iteration_starts_again_and_removes_tasks_of_the_previous_one()
    {
        _manager.FateOf = t => t.JobIteration?.Index is null or 0 && t.Slot == 2 ? Fate.Runs : Fate.CompletesAfter(2);
        Create(total: 3, concurrent: 3);
        _manager.RunUntil(() => Complete() == 2, "two are complete");
        _manager.Update(s => s.Task.ForceUpdate++);
        Assert.Equal(TaskState.Remove, _manager.Tasks().Single(t => t.Slot == 2 && t.JobIteration.Index == 0).DesiredState);
        _manager.RunUntil(
            () => _manager.Tasks().Count(t => t.JobIteration.Index == 1 && t.Status.State == TaskState.Complete) == 3,
            "all are complete again");
    }

    [Fact]
    public void A_job_that_is_done_is_not_run_again_by_the_next_leader_nor_when_history_is_short()
    {
        _manager.Write(tx =>
        {
            Cluster cluster = tx.List<Cluster>().Single().Clone();
            cluster.Spec.Orchestration.TaskHistoryRetentionLimit = 0;
            tx.Update(cluster);
        });
        Create(total: 3, concurrent: 3);
        _manager.RunUntil(() => Complete() == 3, "all are complete");
        _manager.StartManager();
        _manager.Run(30);
        Assert.Equal(3, _manager.Tasks().Count);
    }

    [Fact]
    public void A_global_job_runs_once_on_every_node_and_on_those_that_come_later()
    {
        _manager.Create(s => s.GlobalJob = new());
        _manager.RunUntil(() => Complete() == 3, "all are complete");
        _manager.Run(20);
        Assert.Equal(["n1", "n2", "n3"], _manager.Tasks().Select(t => t.NodeId).Order());
        _manager.Write(tx => tx.Create(LittleManager.NewNode("n4")));
        _manager.RunUntil(() => Complete() == 4, "the new node's is complete");
        _manager.Update(s => s.Task.ForceUpdate++);
        _manager.RunUntil(
            () => _manager.Tasks().Count(t => t.JobIteration.Index == 1 && t.Status.State == TaskState.Complete) == 4,
            "all are complete again");
    }

    [Fact]
    public void The_task_of_a_job_moves_away_from_a_drained_node_at_the_deadline()
    {
        _manager.FateOf = _ => Fate.CompletesAfter(10);
        Create(total: 1, concurrent: 1);
        _manager.RunUntil(() => _manager.Running().Count == 1, "it runs");
        string node = _manager.Running()[0].NodeId;
        _manager.Drain(node, deadlineSeconds: 5);
        _manager.RunUntil(() => Complete() == 1, "it is complete");
        Assert.NotEqual(node, _manager.Tasks().Single(t => t.Status.State == TaskState.Complete).NodeId);
    }

    [Fact]
    public void A_task_that_still_completes_on_a_drained_node_needs_no_successor()
    {
        _manager.FateOf = _ => Fate.CompletesAfter(10);
        _manager.StopsFor = TimeSpan.FromHours(1);
        Create(total: 1, concurrent: 1);
        _manager.RunUntil(() => _manager.Running().Count == 1, "it runs");
        SwarmTask old = _manager.Running()[0];
        _manager.Drain(old.NodeId, deadlineSeconds: 0);
        Assert.NotEqual(old.Id, Assert.Single(_manager.Wanted()).Id);
        _manager.Write(tx =>
        {
            SwarmTask complete = tx.Get<SwarmTask>(old.Id)!.Clone();
            complete.Status.State = TaskState.Complete;
            tx.Update(complete);
        });
        Assert.Empty(_manager.Wanted());
        _manager.Run(30);
        Assert.Equal(2, _manager.Tasks().Count);
    }

    private int Complete() => _manager.Tasks().Count(t => t.Status.State == TaskState.Complete);

    private void Create(ulong total, ulong concurrent, Condition condition = Condition.OnFailure) => _manager.Create(s =>
    {
        s.Task.Restart.Condition = condition;
        s.ReplicatedJob = new() { TotalCompletions = total, MaxConcurrent = concurrent };
    });
}
