using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Tests.Orchestration;
using Result = Skep.V1.JobRun.Types.State;

namespace Skep.Manager.Tests.Jobs;

public sealed class A_scheduled_job
{
    private const string EveryMinute = "* * * * *";

    private readonly JobCluster _job = new();

    private LittleManager Manager => _job.Manager;

    private IEnumerable<Result> Results => _job.State.Runs.Reverse().Select(static run => run.State);

    [Fact]
    [Needs("tzdata")]
    public void Does_not_run_at_create_update_or_rollback_and_is_healthy_meanwhile()
    {
        _job.Create("0 3 * * *", static s => s.Annotations.Labels["skep.time-zone"] = "Europe/Berlin");
        _job.Update(LittleManager.Image("job:2"));
        _job.Update(static _ => { }, UpdateServiceRequest.Types.Rollback.Previous);
        Manager.Run(5);

        Assert.Empty(_job.Tasks);
        Assert.Equal("its next run is at 2026-11-24 02:00:00 UTC", Assert.Single(_job.Why.Reasons).Summary);
        Assert.Equal((1U, 0UL), (_job.Status.ServicesConverged, _job.Status.TasksWanted));
    }

    [Fact]
    public void Runs_all_its_tasks_at_each_time_and_stays_healthy()
    {
        _job.Create(EveryMinute, static s => s.ReplicatedJob.TotalCompletions = 3);
        Manager.OnQuiet = () => Assert.Empty(_job.Status.WaitingServices);
        Manager.Run(130);

        Assert.Equal([Result.Complete, Result.Complete], Results);
        Assert.All(_job.State.Runs, static run => Assert.Equal(run.ScheduledAt, run.StartedAt));
        Assert.Equal(6, _job.Tasks.Count);
    }

    [Fact]
    public void Skips_times_while_a_run_lasts_and_says_so()
    {
        Manager.FateOf = static _ => Fate.CompletesAfter(130);
        _job.Create(EveryMinute);
        Manager.Run(185);

        Assert.Equal("2 scheduled times skipped, because run 1 is still in progress", Assert.Single(_job.Status.WaitingServices).Summary);
        Assert.Equal(["job report: scheduled times are skipped until run 1 ends"], _job.Warnings);
        Manager.Run(30);
        Assert.Equal([Result.Complete], Results);
        Assert.Empty(_job.Status.WaitingServices);
    }

    [Fact]
    public void Retries_three_times_in_each_run_and_is_failing_until_a_run_completes()
    {
        List<ulong> attempts = [];
        Manager.OnCommit = commit => attempts.AddRange(commit.Changes.Where(static c => c.Kind == Skep.Store.StoreChangeKind.Create)
            .Select(static c => c.Object).OfType<SwarmTask>().Select(JobTasks.IterationOf));
        _job.Create(EveryMinute, LittleManager.Image("crash"));
        Manager.Run(170);

        Assert.Equal([1UL, 1, 1, 1, 2, 2, 2, 2], attempts);
        Assert.StartsWith("run 2 failed: the task failed", Assert.Single(_job.Status.WaitingServices).Summary);
        Assert.StartsWith("job report: run 2 failed", _job.Warnings[^1]);
        Assert.DoesNotContain("--force", _job.Why.ToString());
        _job.Update(LittleManager.Image("job:2"));
        Manager.Run(20);
        Assert.Equal([Result.Failed, Result.Failed, Result.Complete], Results);
        Assert.True(_job.Why.Converged);
    }

    [Fact]
    public void Fails_if_its_tasks_are_rejected()
    {
        _job.Create(EveryMinute, LittleManager.Image("missing"));
        Manager.Run(110);

        Assert.Equal([Result.Failed], Results);
        Assert.Equal(4, _job.Tasks.Count);
    }

    [Fact]
    public void Names_a_task_that_has_no_node()
    {
        _job.Create(EveryMinute, static s => s.Task.Placement = new() { Constraints = { "node.labels.x==y" } });
        Manager.Run(65);

        Assert.Contains("node.labels.x", Assert.Single(_job.Status.WaitingServices).Summary);
    }

    [Fact]
    public void Runs_once_for_all_times_that_passed_without_a_leader()
    {
        _job.Create("@hourly");
        Manager.Time.Advance(TimeSpan.FromDays(3));
        _job.ChangeLeader();
        Manager.Run(10);

        Assert.Equal([Result.Complete], Results);
        Assert.Contains("covers all times missed since", Assert.Single(_job.Warnings));
    }

    [Fact]
    public void Does_not_catch_up_on_times_before_a_change_of_its_schedule()
    {
        _job.Create("@yearly");
        _job.Step(TimeSpan.FromDays(2));
        _job.Update(static s => s.Annotations.Labels["skep.schedule"] = "@hourly");

        Assert.Empty(Results);
    }

    [Fact]
    public void Completes_a_pending_run_once_its_constraint_is_corrected()
    {
        _job.Create("@yearly", static s => s.Task.Placement = new() { Constraints = { "node.hostname==none" } });
        _job.RunNow();
        Manager.Run(5);

        _job.Update(static s => s.Task.Placement = null);
        Manager.Run(30);

        Assert.Equal([Result.Complete], Results);
    }

    [Fact]
    public void Repeats_no_time_after_the_clock_steps_back()
    {
        _job.Create(EveryMinute);
        Manager.Run(65);
        _job.Step(TimeSpan.FromSeconds(-30));
        Manager.Run(60);

        Assert.Single(Results);
    }

    [Fact]
    public void Continues_after_a_clock_that_was_years_ahead_is_corrected()
    {
        _job.Create(EveryMinute, LittleManager.Image("crash"));
        _job.Step(TimeSpan.FromDays(3650));
        Manager.Run(100);
        _job.Step(TimeSpan.FromDays(-3650));
        Manager.Run(60);

        Assert.Equal([Result.Failed, Result.Failed, Result.Failed], Results);
        Assert.Contains(_job.Warnings, static line => line.Contains("the clock has stepped back", StringComparison.Ordinal));
    }

    [Fact]
    public void Runs_on_request_and_replaces_a_run_only_if_asked_and_after_it_has_stopped()
    {
        Manager.FateOf = static _ => Fate.Runs;
        _job.Create("@daily");
        Manager.OnQuiet = () => Assert.InRange(_job.Tasks.Count(static t => !t.HasEnded()), 0, 1);
        _job.RunNow();
        Manager.Run(2);

        Assert.Contains("run 1 of report is in progress", Assert.Throws<RpcException>(() => _job.RunNow()).Message);
        _job.RunNow(replace: true);
        Manager.Run(5);
        Assert.Equal([Result.Stopped, Result.Running], Results);
        Assert.Equal(2UL, Assert.Single(_job.Tasks).JobIteration.Index);
    }

    [Fact]
    public void Is_stopped_and_suspended_by_scaling_to_zero()
    {
        Manager.FateOf = static _ => Fate.Runs;
        _job.Create(EveryMinute);
        Manager.Run(65);
        _job.Update(static s => s.ReplicatedJob.TotalCompletions = 0);
        Manager.Run(120);

        Assert.True(_job.Why.Converged);
        _job.Update(static s => s.ReplicatedJob.TotalCompletions = 1);
        Assert.Equal(TaskState.Shutdown, Assert.Single(_job.Tasks).Observed());
        Manager.Run(60);
        Assert.Equal([Result.Stopped, Result.Running], Results);
    }

    [Fact]
    public void Is_not_blocked_by_a_lost_task_that_may_not_be_restarted()
    {
        _job.Create(EveryMinute, static s => s.Task.Restart = new());
        Manager.Run(61);
        Manager.Set(_job.Tasks[0].NodeId, NodeStatus.Types.State.Down);
        Manager.Run(65);

        Assert.Equal([Result.Failed, Result.Complete], Results);
        Assert.Contains("node is down", _job.State.Runs[1].Error);
    }

    [Fact]
    public void That_is_global_runs_on_a_new_node_only_at_the_next_time_and_forgets_removed_nodes()
    {
        _job.Create(EveryMinute, static s => s.GlobalJob = new());
        Manager.Run(65);
        Manager.Write(static tx => tx.Create(LittleManager.NewNode("n4")));
        Manager.Write(static tx => tx.Remove<Node>("n1"));
        Manager.Run(5);

        Assert.Equal(["n2", "n3"], _job.Tasks.Select(static t => t.NodeId).Order());
        Assert.True(_job.Why.Converged);
        Manager.Run(60);
        Assert.Equal([Result.Complete, Result.Complete], Results);
        Assert.Equal(5, _job.Tasks.Count);
    }

    [Fact]
    public void Finishes_the_run_that_it_had_as_an_ordinary_job()
    {
        _job.Create("", static s => s.Annotations.Labels.Clear());
        _job.Update(static s => s.Annotations.Labels["skep.schedule"] = "@daily");
        Manager.Run(5);

        Assert.Equal([Result.Complete], Results);
        Assert.Single(_job.Tasks);
    }

    [Fact]
    public void Is_rejected_while_a_manager_would_ignore_the_schedule()
    {
        Manager.Change("n1", static n =>
        {
            n.Role = NodeRole.Manager;
            n.Description.Engine.Labels[LabelLevel.EngineLabel] = "1";
        });

        Assert.Contains("Skep 0.3 or later on all managers", Assert.Throws<RpcException>(() => _job.Create("@daily")).Message);
    }

    [Fact]
    public void Names_a_schedule_that_an_update_by_an_earlier_release_has_put_out_of_effect()
    {
        _job.Create("@daily");
        _job.Overwrite(static s => s.SpecVersion = new() { Index = 7 });

        Assert.Contains("label skep.schedule has no effect", _job.Why.ToString());
    }

    [Fact]
    [Needs("tzdata")]
    public void Is_rejected_with_an_unknown_zone_or_another_mode()
    {
        string ErrorOf(Action<ServiceSpec> change) => Assert.Throws<RpcException>(() => _job.Create("@daily", change)).Message;

        Assert.Contains("unknown time zone", ErrorOf(static s => s.Annotations.Labels["skep.time-zone"] = "Europe/Atlantis"));
        Assert.Contains("only jobs can have a schedule", ErrorOf(static s => s.Replicated = new()));
    }

    [Fact]
    public void Names_a_zone_that_the_current_leader_lacks()
    {
        _job.Create("@daily");
        _job.Overwrite(static s => s.Spec.Annotations.Labels["skep.time-zone"] = "Europe/Atlantis");

        Assert.Contains("cannot evaluate its schedule", Assert.Single(_job.Status.WaitingServices).Summary);
        Assert.Contains("is not triggered", Assert.Single(_job.Warnings));
    }

    [Fact]
    [Needs("tzdata")]
    public void Has_a_bounded_history_after_a_year_and_leaves_nothing_when_it_is_removed()
    {
        _job.Create("30 2 * * *", static s => s.Annotations.Labels["skep.time-zone"] = "Europe/Berlin");
        for (DateTimeOffset end = Manager.Now.AddYears(1); _job.State.NextAt.ToDateTimeOffset() < end;)
        {
            _job.Step(_job.State.NextAt.ToDateTimeOffset() - Manager.Now);
        }

        Assert.Equal((365UL, 10, 5), (_job.State.TotalRuns, _job.State.Runs.Count, _job.Tasks.Count));
        string id = _job.Service.Id;
        Manager.Remove(id);
        Manager.Run(1);
        Assert.Empty(_job.Tasks);
        Manager.Write(tx => ServiceRevisions.Remove(tx, id));
        Assert.Empty(Manager.Store.CaptureLists().List<Resource>());
    }
}
