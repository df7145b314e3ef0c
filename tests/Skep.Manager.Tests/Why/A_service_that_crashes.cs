using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Support;
using Skep.Manager.Why;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;
using State = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Tests.Why;

public sealed class A_service_that_crashes : WatchedCluster
{
    private readonly HashSet<string> _failed = [];

    public A_service_that_crashes()
    {
        Cluster.RecordFailures();
        Cluster.OnCommit = commit =>
            _failed.UnionWith(commit.Changes.Select(c => c.Object).OfType<SwarmTask>().Where(ServiceFailures.IsFailure).Select(t => t.Id));
    }

    private ServiceRow Row => Rows.Services(new() { ServiceId = "web" }, null!).Result.Rows.Single();

    private ServiceExplanation Why => Explainer.WhyService(new() { Service = "web" }, null!).Result.Service;

    [Fact]
    public async Task Is_unstable_from_the_third_crash_on_also_while_its_task_runs()
    {
        CrashLoop(crashes: 2);
        Assert.Equal((State.Running, 0UL, 2UL), (Row.State, Row.Crashes, Row.Failures));

        RunUntilCrashed(3);

        Assert.Equal((State.Unstable, 1UL, 3UL), (Row.State, Row.RunningTasks, Row.Crashes));
        Assert.False(Why.Converged);
        Reason reason = Assert.Single(Why.Reasons);
        Assert.Equal((Kind.Unstable, Cluster.Tasks()[^2].Id), (reason.Kind, reason.FailedTaskId));
        Assert.StartsWith("unstable: 3 crashes in 1 minute; last crash: it failed on n", reason.Summary, StringComparison.Ordinal);
        ClusterStatusResponse status = await Explainer.ClusterStatus(new(), null!);
        Assert.Equal((0u, "unstable"), (status.ServicesConverged, Assert.Single(status.WaitingServices).State));
        Assert.Equal(1u, (await Rows.Services(new() { OnlyTroubled = true, Search = "unstable" }, null!)).Total);

        Cluster.RunUntil(() => Cluster.Running().Count == 0, "the next crash");
        Assert.Equal(State.Unstable, Row.State);
    }

    [Fact]
    public async Task Keeps_its_count_beyond_the_task_history_and_through_changes_of_leader()
    {
        CrashLoop(crashes: 8);
        Assert.True(Cluster.Tasks().Count < 8);

        // The ninth crash happens while no manager counts.
        Cluster.StartManager();
        RunUntilCrashed(9);
        Cluster.RecordFailures();
        Cluster.StartManager();
        Cluster.RecordFailures();

        ServiceRow row = (await StartManager().Rows.Services(new(), null!)).Rows.Single();
        Assert.Equal((State.Unstable, 9UL, 9UL), (row.State, row.Crashes, row.Failures));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Is_running_again_after_a_quiet_period(bool withNewLeader)
    {
        CrashLoop(crashes: 3);
        Cluster.FateOf = _ => Fate.Runs;
        Cluster.Time.Advance(ServiceFailures.QuietPeriod - TimeSpan.FromSeconds(30));
        if (withNewLeader)
        {
            Cluster.StartManager();
            Cluster.RecordFailures();
        }
        Cluster.Run(1);
        Assert.Equal(State.Unstable, Row.State);

        Cluster.Run(30);

        Assert.Equal((State.Running, 0UL, 3UL), (Row.State, Row.Crashes, Row.Failures));
    }

    [Fact]
    public void Gets_a_fresh_start_with_a_new_task_spec_but_not_with_more_replicas()
    {
        CrashLoop(crashes: 3);
        Cluster.Update(Scale(2));
        Cluster.Run(2);
        Assert.Equal(State.Unstable, Row.State);

        Cluster.FateOf = t => t.Spec.Container.Image == "fixed" ? Fate.Runs : Fate.FailsAfter(10);
        Cluster.Update(LittleManager.Image("fixed"));

        Cluster.RunUntil(() => Row.State == State.Running, "the update is complete");
    }

    [Fact]
    public async Task Names_the_loss_of_its_only_node_instead_of_its_earlier_crashes()
    {
        Cluster.FateOf = _ => Fate.FailsAfter(10);
        Deploy(Scale(1) + (spec => spec.Task.Placement = new() { Constraints = { "node.id==n1" } }));
        RunUntilCrashed(3);
        Cluster.FateOf = _ => Fate.Runs;

        Cluster.Set("n1", NodeStatus.Types.State.Down);
        Cluster.Run(10);

        Assert.Equal(State.Waiting, Row.State);
        Assert.DoesNotContain("crash", $"{Assert.Single((await Explainer.ClusterStatus(new(), null!)).WaitingServices)}");
    }

    [Fact]
    public void Is_not_unstable_when_many_tasks_die_once()
    {
        Deploy(Scale(6));
        HashSet<string> first = [.. Cluster.Tasks().Select(t => t.Id)];
        Cluster.FateOf = t => first.Contains(t.Id) ? Fate.FailsAfter(5 * t.Slot) : Fate.Runs;

        Cluster.Run(40);

        Assert.Equal((State.Running, 6UL), (Row.State, Row.Failures));
    }

    [Fact]
    public void Is_failing_once_its_restart_policy_is_exhausted()
    {
        Cluster.FateOf = _ => Fate.FailsAfter(1);
        Deploy(Scale(1) + (s => s.Task.Restart.MaxAttempts = 3));
        Cluster.Run(60);
        Assert.Equal((State.Failing, 4UL), (Row.State, Row.Crashes));
    }

    [Fact]
    public void Rejected_tasks_are_failures_but_no_crashes()
    {
        Reject("redis:1");
        Deploy(Scale(1));
        Cluster.RunUntil(() => Row.Failures >= 4, "four tasks are rejected");
        Assert.Equal(0UL, Row.Crashes);
    }

    [Fact]
    public void Leaves_nothing_in_the_store_when_it_is_removed()
    {
        CrashLoop(crashes: 1);
        Assert.Single(Cluster.Store.Read(ServiceFailures.Stored.All));
        Cluster.Remove();
        Cluster.Run(2);
        Assert.Empty(Cluster.Store.Read(ServiceFailures.Stored.All));
    }

    [Fact]
    public async Task Stays_at_the_top_of_the_history()
    {
        CrashLoop(crashes: 1);
        Deploy(Scale(0), "later");
        RunUntilCrashed(2);

        HistoryRow first = (await Rows.History(new(), null!)).Rows[0];

        Assert.Equal((HistoryRow.Types.Kind.TasksFailed, 2u), (first.Kind, first.Count));
    }

    [Fact]
    public async Task For_lack_of_memory_is_offered_a_higher_limit()
    {
        Deploy(Scale(1) + (s => s.Task.Resources = new() { Limits = new() { MemoryBytes = 512 << 20 } }));
        Fail("task: non-zero exit (137): out of memory");

        Assert.Contains(Why.Reasons, r => r.Mend == "Raise its memory limit of 512 MiB: swarmctl service update web --memory-limit 1GiB");
        Fix fix = Assert.Single((await Explainer.Fixes(new() { ServiceId = "web" }, null!)).Fixes);
        Assert.Equal(("Raise the memory limit to 1 GiB", "swarmctl service update web --memory-limit 1GiB"), (fix.Title, fix.Command));
        Assert.Equal(1L << 30, fix.UpdateService.Spec.Task.Resources.Limits.MemoryBytes);
    }

    [Fact]
    public async Task For_lack_of_memory_without_a_limit_is_told_to_reserve_it()
    {
        Deploy(Scale(1));
        Fail("task: non-zero exit (137): out of memory");

        Assert.Contains(Why.Reasons, r => r.Mend.Contains("--memory-reservation", StringComparison.Ordinal));
        Assert.Empty((await Explainer.Fixes(new() { ServiceId = "web" }, null!)).Fixes);
    }

    [Fact]
    public void Has_a_problem_that_also_names_why_another_task_has_no_node()
    {
        Cluster.FateOf = _ => Fate.FailsAfter(10);
        Deploy(Scale(2) + (spec => spec.Task.Placement = new() { Constraints = { "node.id==n1" }, MaxReplicas = 1 }));
        RunUntilCrashed(5);

        string summary = Assert.Single(ServiceProblems.Find(Explainer.Digest)).Describe().Summary;

        Assert.Matches(@"^Crashed \d times.*\. A task also waits: .*replica", summary);
    }

    private void CrashLoop(int crashes)
    {
        Cluster.FateOf = _ => Fate.FailsAfter(10);
        Deploy(Scale(1));
        RunUntilCrashed(crashes);
    }

    private void RunUntilCrashed(int crashes)
    {
        Cluster.RunUntil(() => _failed.Count == crashes && Cluster.Running().Count == 1, $"a task runs after {crashes} crashes", 600);
        Cluster.Run(1);
    }

    private void Fail(string error) => Cluster.Write(tx =>
    {
        SwarmTask task = tx.TasksByService("web").Single(t => t.IsWanted()).Clone();
        task.Status = new() { State = TaskState.Failed, Err = error, AppliedAt = Cluster.Now.ToTimestamp() };
        tx.Update(task);
    });
}
