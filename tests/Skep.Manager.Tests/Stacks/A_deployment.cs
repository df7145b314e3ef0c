using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Orchestration;
using Skep.Specs.Stacks;
using Skep.V1;
using Condition = Skep.V1.StackDependency.Types.Condition;
using Result = Skep.V1.Deployment.Types.State;

namespace Skep.Manager.Tests.Stacks;

public sealed class A_deployment
{
    private readonly StackCluster _cluster = new();

    private LittleManager Manager => _cluster.Manager;

    [Fact]
    public void Fails_on_a_running_task_that_differs_from_its_spec_and_starts_nothing_that_needs_it()
    {
        var cluster = new StackCluster();
        cluster.Succeed(Shop.Of(Shop.Service("db")));
        SwarmTask task = cluster.Manager.Wanted(cluster.Service("db")!.Id)[0];
        string error = $"network back: the container is not connected to it. {TaskReplacement.Advise(task)}";
        cluster.Manager.Write(tx => tx.Update(new SwarmTask(task) { Status = { Err = error } }));

        Deployment failed = cluster.Deploy(Shop.Of(Shop.Service("db"), Shop.Service("web").After("db")));

        Assert.Equal(["Failed db", "Skipped web"], failed.States());
        Assert.EndsWith("Replace the task: swarmctl service update shop_db --force", failed.Message);
    }

    [Fact]
    public void Neither_runs_a_scheduled_job_nor_waits_for_it()
    {
        static StackSpec Stack(string image, Condition condition = Condition.Started) => Shop.Of(
            Shop.Service("web", image).After("report", condition),
            Shop.Job("report", image).With(static s => (s.Annotations.Labels["skep.schedule"], s.Task.Restart) = ("@daily", null)));
        _cluster.Succeed(Stack("app:1"));
        _cluster.Succeed(Stack("app:2"));

        Assert.Empty(Manager.Tasks(_cluster.Service("report")!.Id));
        Assert.Empty(_cluster.Plan(Stack("app:2")).Actions());
        Assert.Contains("does not run a scheduled job", Assert.Single(_cluster.Plan(Stack("app:2", Condition.Completed)).AllErrors()));
    }

    [Fact]
    public void Starts_independent_services_together_and_the_others_when_their_conditions_are_met()
    {
        _cluster.Start(Shop.Usual());
        Manager.Run(0.1);

        Assert.Equal(["shop_cache", "shop_db"], _cluster.Names<Service>());
        Assert.Equal("waits for shop_db to be healthy", _cluster.Deployment.Step("migrate").Message);
        Assert.Equal("waits for shop_migrate to complete", _cluster.Deployment.Step("web").Message);
        Manager.RunUntil(() => _cluster.Service("migrate") is not null, "the job is created");
        Assert.Single(Manager.Running(_cluster.Service("db")!.Id));
        Manager.RunUntil(() => _cluster.Service("web") is not null, "web is created");
        Assert.Equal(TaskState.Complete, Assert.Single(Manager.Tasks(_cluster.Service("migrate")!.Id)).Status.State);
        Assert.Equal(["Done db", "Done migrate", "Done web", "Done cache"], _cluster.Finish().States());
        StackRow row = Assert.Single(_cluster.List());
        Assert.Equal(("shop", 4U, 4U, Result.Succeeded), (row.Name, row.Services, row.ReadyServices, row.Deployment.State));
    }

    [Fact]
    public void Waits_for_the_new_tasks_of_a_dependency_and_through_unchanged_services()
    {
        static StackSpec Stack(string image) => Shop.Of(
            Shop.Service("db", image), Shop.Service("api").After("db", Condition.Healthy), Shop.Service("web", image).After("api"));
        _cluster.Succeed(Stack("app:1"));

        _cluster.Start(Stack("app:2"));
        Manager.RunUntil(() => _cluster.Service("web")!.Spec.Task.Container.Image == "app:2", "web is updated");

        Assert.Equal(UpdateStatus.Types.UpdateState.Completed, _cluster.Service("db")!.UpdateStatus.State);
    }

    [Fact]
    public void Of_the_same_spec_changes_nothing()
    {
        StackSpec stack = Shop.Usual().WithNetwork().WithSecret("one").WithConfig("text");
        stack.Services[0].Spec.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80 } } };
        stack.Services[0].KeepsReplicas = true;
        StackSpec withLogin = stack.Clone();
        withLogin.Services[0].Spec.Task.Container.PullOptions = new() { RegistryAuth = "login" };
        _cluster.Succeed(withLogin);
        Manager.Update(static spec => (spec.Replicated.Replicas, spec.Task.ForceUpdate) = (3, 7), _cluster.Service("web")!.Id);
        Manager.Run(30);
        List<object> changed = [];
        Manager.OnCommit = commit => changed.AddRange(commit.Changes.Select(static c => c.Object).Where(static o => o is not Resource));

        Assert.Empty(_cluster.Plan(stack).Actions());
        _cluster.Succeed(stack);

        Assert.Empty(changed);
        Assert.Equal(2UL, _cluster.Deployment.Number);
    }

    [Fact]
    public void Stores_a_new_registry_login_without_restarting_tasks_or_running_jobs()
    {
        _cluster.Succeed(Shop.Usual());
        string[] tasks = _cluster.TaskIds("web");
        StackSpec stack = Shop.Usual();
        Assert.All(stack.Services, static s => s.Spec.Task.Container.PullOptions = new() { RegistryAuth = "new" });

        _cluster.Succeed(stack);

        Assert.Equal("new", _cluster.Service("web")!.Spec.Task.Container.PullOptions.RegistryAuth);
        Assert.Equal(tasks, _cluster.TaskIds("web"));
        Assert.Equal(1UL, _cluster.RunsOf("migrate"));
    }

    [Fact]
    public void Runs_a_job_again_only_if_it_changed_or_a_service_that_waits_for_it_gets_new_tasks()
    {
        _cluster.Succeed(Shop.Usual());
        StackSpec scaled = Shop.Usual(db: "db:2");
        scaled.Services[0].Spec.Replicated.Replicas = 2;

        _cluster.Succeed(scaled);
        Assert.Equal(1UL, _cluster.RunsOf("migrate"));
        Assert.Equal(["Run migrate", "Update web"], _cluster.Plan(Shop.Usual(web: "web:2", db: "db:2")).Actions());
        _cluster.Succeed(Shop.Usual(web: "web:2"));
        Assert.Equal(2UL, _cluster.RunsOf("migrate"));
        string[] tasks = _cluster.TaskIds("web");
        _cluster.Succeed(Shop.Usual(web: "web:2", migrate: "migrate:2"));
        Assert.Equal(3UL, _cluster.RunsOf("migrate"));
        Assert.Equal(tasks, _cluster.TaskIds("web"));
    }

    [Fact]
    public async Task Whose_migration_fails_gets_no_advice_to_run_the_earlier_one()
    {
        _cluster.Succeed(Shop.Usual());
        Manager.FateOf = static task => task.JobIteration is null ? Fate.Runs : Fate.FailsAfter(1);

        _cluster.Deploy(Shop.Usual(migrate: "migrate:2"));
        Manager.Run(30);

        FixesResponse response = await _cluster.Why.Fixes(new() { ServiceId = _cluster.Service("migrate")!.Id }, StackCluster.Call);
        Assert.Equal("Try again", Assert.Single(response.Fixes).Title);
    }

    [Fact]
    public void Fails_with_its_job_skips_the_dependents_and_runs_the_job_again_next_time()
    {
        Manager.FateOf = static task => task.JobIteration is null ? Fate.Runs : Fate.FailsAfter(1);

        Deployment failed = _cluster.Deploy(Shop.Usual());

        Assert.Equal(["Done db", "Failed migrate", "Skipped web", "Done cache"], failed.States());
        Assert.StartsWith("shop_migrate: the job failed: ", failed.Message);
        Assert.Null(_cluster.Service("web"));
        Assert.Equal(new StackBrief { Name = "shop", State = "failed", Message = failed.Message }, Assert.Single(_cluster.Troubled()));
        Assert.Equal(_cluster.Troubled(), _cluster.Stacks.DeploymentStates());
        Assert.Equal($"deployment 1 of stack shop failed: {failed.Message}", Assert.Single(_cluster.Warnings));

        Manager.FateOf = StackCluster.FateOf;
        _cluster.Succeed(Shop.Of(Shop.Usual().Services.Skip(1)));
        Assert.Equal(2UL, _cluster.RunsOf("migrate"));
        Assert.Empty(_cluster.Troubled());
    }

    [Theory]
    [InlineData("crash", false)]
    [InlineData("missing", false)]
    [InlineData("crash", true)]
    public void Fails_when_tasks_keep_failing(string image, bool isJob)
    {
        StackService service = isJob
            ? Shop.Job("web", image).With(static s => s.Task.Restart.Condition = RestartPolicy.Types.RestartCondition.OnFailure)
            : Shop.Service("web", image);

        Assert.StartsWith("shop_web: 3 tasks failed in a row: ", _cluster.Deploy(Shop.Of(service)).Message);
    }

    [Theory]
    [InlineData(RestartPolicy.Types.RestartCondition.None, 1UL)]
    [InlineData(RestartPolicy.Types.RestartCondition.OnFailure, 1UL)]
    [InlineData(RestartPolicy.Types.RestartCondition.None, 2UL)]
    public void Replaces_the_tasks_of_a_service_whose_restarts_are_exhausted(RestartPolicy.Types.RestartCondition restart, ulong replicas)
    {
        StackSpec stack = Shop.Of(Shop.Service("web").With(s => (s.Task.Restart.Condition, s.Task.Restart.MaxAttempts) = (restart, 1)));
        Manager.FateOf = static _ => Fate.FailsAfter(1);
        Assert.Contains("is not restarted", _cluster.Deploy(stack).Message);
        Manager.FateOf = StackCluster.FateOf;
        stack.Services[0].Spec.Replicated.Replicas = replicas;

        StackPlan plan = _cluster.Plan(stack);
        _cluster.Start(new DeployStackRequest { Stack = stack, Fingerprint = plan.Fingerprint });

        Assert.Equal(["Update web"], plan.Actions());
        Assert.Equal(["Done web"], _cluster.Finish().States());
        Assert.Equal((int)replicas, Manager.Running(_cluster.Service("web")!.Id).Count);
        Assert.Empty(_cluster.Plan(stack).Actions());
    }

    [Fact]
    public void Leaves_a_service_alone_that_has_exited_with_0()
    {
        StackSpec stack =
            Shop.Of(Shop.Service("web").With(static s => s.Task.Restart.Condition = RestartPolicy.Types.RestartCondition.None));
        Manager.FateOf = static _ => Fate.CompletesAfter(1);
        _cluster.Succeed(stack);

        Assert.Empty(_cluster.Plan(stack).Actions());
    }

    [Fact]
    public async Task Is_planned_off_the_callers_thread_behind_a_bounded_queue()
    {
        using var finish = new ManualResetEventSlim();
        var request = new DeployStackRequest { Stack = Shop.Usual() };
        _cluster.Plan(request);
        _cluster.OnWrite = () => Assert.True(finish.Wait(TimeSpan.FromMinutes(1)));

        Task running = _cluster.Stacks.Deploy(request, StackCluster.Call);
        Task[] waiting = [.. Enumerable.Range(1, StacksService.MaxPlans - 1).Select(_ => _cluster.Stacks.Plan(request, StackCluster.Call))];
        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => _cluster.Stacks.Plan(request, StackCluster.Call));

        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        Assert.DoesNotContain(waiting, static call => call.IsCompleted);
        finish.Set();
        await Task.WhenAll([running, .. waiting]);
        Assert.Empty(_cluster.Plan(request).AllErrors());
    }

    [Fact]
    public void Finds_a_crash_loop_without_a_task_history()
    {
        Manager.Write(static tx =>
        {
            Cluster cluster = tx.Get<Cluster>("cluster")!.Clone();
            cluster.Spec.Orchestration.TaskHistoryRetentionLimit = 0;
            tx.Update(cluster);
        });

        Assert.StartsWith("shop_web: unstable: 3 crashes", _cluster.Deploy(Shop.Of(Shop.Service("web", "crash"))).Message);
    }

    [Theory]
    [InlineData(UpdateConfig.Types.FailureAction.Pause, "shop_db: update paused due to failure")]
    [InlineData(UpdateConfig.Types.FailureAction.Rollback, "shop_db: the update was rolled back: ")]
    public void Fails_with_an_update_and_succeeds_when_the_change_is_reverted(UpdateConfig.Types.FailureAction action, string message)
    {
        StackSpec Stack(string db, string web) => Shop.Of(
            Shop.Service("db", db).With(s => s.Update = new() { FailureAction = action }),
            Shop.Service("web", web).After("db", Condition.Healthy));
        _cluster.Succeed(Stack("db:1", "web:1"));

        Assert.StartsWith(message, _cluster.Deploy(Stack("crash", "web:2")).Message);
        Assert.Equal("web:1", _cluster.Service("web")!.Spec.Task.Container.Image);
        _cluster.Succeed(Stack("db:1", "web:2"));
    }

    [Fact]
    public void Resumes_a_paused_update_and_keeps_the_spec_for_a_rollback()
    {
        static StackSpec Stack(string image) => Shop.Of(Shop.Service("web", image).With(static s => s.Replicated.Replicas = 2));
        _cluster.Succeed(Stack("web:1"));
        Manager.FateOf = static task => task.Spec.Container.Image == "web:2" ? Fate.Rejected : Fate.Runs;
        Assert.Equal(Result.Failed, _cluster.Deploy(Stack("web:2")).State);
        Manager.FateOf = StackCluster.FateOf;

        _cluster.Succeed(Stack("web:2"));

        Assert.Equal("web:1", _cluster.Service("web")!.PreviousSpec.Task.Container.Image);
    }

    [Fact]
    public void Is_stuck_while_a_task_has_no_node_and_fails_at_the_timeout()
    {
        StackSpec stack = Shop.Of(Shop.Service("db").With(static s => s.Task.Placement = new() { Constraints = { "node.labels.ssd==1" } }));
        _cluster.Start(new DeployStackRequest { Stack = stack, Timeout = LittleManager.Seconds(60) });

        Manager.Run(20);
        Assert.Empty(_cluster.Troubled());
        Manager.Run(20);
        Assert.Equal("stuck", Assert.Single(_cluster.Troubled()).State);
        Assert.Contains("node.labels.ssd", _cluster.Deployment.Message);
        Assert.Contains("is stuck: shop_db", Assert.Single(_cluster.Warnings));
        Assert.Matches("^shop_db: not ready after 1m0s: 0 of 1 task running: .*node.labels.ssd", _cluster.Finish().Message);
    }

    [Fact]
    public void That_is_stuck_names_the_current_cause()
    {
        _cluster.Start(Shop.Of(Shop.Service("db").With(static spec =>
        {
            spec.Task.Placement = new() { Constraints = { "node.labels.ssd==1" } };
            spec.Task.Resources = new() { Reservations = new() { MemoryBytes = 1L << 50 } };
        })));
        Manager.Run(40);
        Assert.Contains("requires 1 PiB of memory", Assert.Single(_cluster.Troubled()).Message);

        Manager.Change("n1", static node => node.Description.Resources = new() { MemoryBytes = 1L << 51 });
        Manager.Run(5);

        Assert.Contains("node.labels.ssd", Assert.Single(_cluster.Troubled()).Message);
        Assert.Equal($"shop_db: {_cluster.Deployment.Step("db").Message}", _cluster.Deployment.Message);
    }

    [Fact]
    public void Continues_without_an_optional_dependency()
    {
        Deployment deployment =
            _cluster.Deploy(Shop.Of(Shop.Job("seed", "crash"), Shop.Service("web").After("seed", Condition.Completed, optional: true)));

        Assert.Equal(["Failed seed", "Done web"], deployment.States());
    }

    [Fact]
    public async Task Creates_no_more_services_once_one_has_been_removed()
    {
        Manager.FateOf = static _ => Fate.CompletesAfter(1000);
        _cluster.Start(Shop.Of(Shop.Job("seed", "slow"), Shop.Service("web").After("seed", Condition.Completed, optional: true)));
        Manager.Run(2);

        string id = _cluster.Service("seed")!.Id;
        await _cluster.Store.UpdateAsync(tx => tx.Remove<Service>(id));

        Assert.Equal(["Failed seed", "Skipped web"], _cluster.Finish().States());
        Assert.Null(_cluster.Service("web"));
    }

    [Fact]
    public void Accepts_a_service_that_exits_with_0_and_is_not_restarted()
    {
        Manager.FateOf = static _ => Fate.CompletesAfter(1);

        _cluster.Succeed(
            Shop.Of(Shop.Service("init").With(static s => s.Task.Restart.Condition = RestartPolicy.Types.RestartCondition.None)));
    }

    [Fact]
    public void Leaves_a_service_alone_that_someone_else_has_changed()
    {
        _cluster.Succeed(Shop.Usual());
        _cluster.Start(Shop.Usual(web: "web:2"));

        Manager.Update(LittleManager.Image("hotfix"), _cluster.Service("web")!.Id);

        Assert.StartsWith("shop_web: the service was changed by someone else", _cluster.Finish().Message);
        Assert.Equal("hotfix", _cluster.Service("web")!.Spec.Task.Container.Image);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Must_be_repeated_if_the_update_of_the_deployment_before_it_is_rolled_back_meanwhile(bool prunes)
    {
        static StackSpec Stack(string job, string web) => Shop.Of(
            Shop.Job("migrate", job),
            Shop.Service("web", web).After("migrate", Condition.Completed)
                .With(static s => s.Update = new() { FailureAction = UpdateConfig.Types.FailureAction.Rollback }));
        _cluster.Succeed(Stack("app:1", "web:1"));
        _cluster.Start(Stack("app:1", "crash"));
        Manager.RunUntil(() => _cluster.Service("web")!.Spec.Task.Container.Image == "crash", "the update starts");
        Manager.FateOf = static task => task.Spec.Container.Image == "app:2" ? Fate.CompletesAfter(60) : StackCluster.FateOf(task);

        StackSpec fix = prunes ? Shop.Of(Shop.Job("migrate", "app:2")) : Stack("app:2", "web:2");
        _cluster.Start(fix, prunes);
        Manager.RunUntil(() => _cluster.Service("web")!.Spec.Task.Container.Image == "web:1", "it is rolled back");

        Assert.StartsWith("shop_web: another update of the service was rolled back", _cluster.Finish().Message);
        _cluster.Succeed(fix, prunes);
        Assert.Equal(prunes ? null : "web:2", _cluster.Service("web")?.Spec.Task.Container.Image);
    }

    [Fact]
    public void Starts_only_for_the_specs_of_its_plan()
    {
        _cluster.Succeed(Shop.Usual());
        var request = new DeployStackRequest { Stack = Shop.Usual(web: "web:2") };
        request.Fingerprint = _cluster.Plan(request).Fingerprint;
        Manager.Update(LittleManager.Image("hotfix"), _cluster.Service("db")!.Id);

        Assert.Equal(StatusCode.Aborted, Assert.Throws<RpcException>(() => _cluster.Start(request)).StatusCode);
        request.Fingerprint = _cluster.Plan(request).Fingerprint;
        Manager.Run(20);
        Assert.Equal(2UL, _cluster.Start(request).Deployment.Number);
    }

    [Fact]
    public void That_supersedes_another_waits_for_its_running_job()
    {
        _cluster.Start(Shop.Usual());
        Manager.RunUntil(() => _cluster.Service("migrate") is not null, "the job starts");

        _cluster.Succeed(Shop.Usual(web: "web:2"));

        Assert.Equal(1UL, _cluster.RunsOf("migrate"));
        Assert.Equal(("web:2", null), (_cluster.Service("web")!.Spec.Task.Container.Image, _cluster.Service("web")!.PreviousSpec));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Restarts_a_service_with_its_dependency_even_if_it_is_superseded(bool isSuperseded)
    {
        static StackSpec Stack(string db) =>
            Shop.Of(Shop.Service("db", db), Shop.Service("web").After("db", Condition.Healthy, restart: true));
        _cluster.Succeed(Stack("db:1"));
        string[] tasks = _cluster.TaskIds("web");

        Assert.True(_cluster.Start(Stack("db:2")).Plan.Of("web").ReplacesTasks);
        Manager.Run(1);
        Assert.Equal(Result.Succeeded, (isSuperseded ? _cluster.Deploy(Stack("db:2")) : _cluster.Finish()).State);

        Assert.NotEqual(tasks, _cluster.TaskIds("web"));
        Assert.Empty(_cluster.Plan(Stack("db:2")).Actions());
    }

    [Fact]
    public void Prunes_last_only_after_success_and_spares_inactive_services()
    {
        _cluster.Succeed(Shop.Of(Shop.Service("old"), Shop.Service("debug"), Shop.Service("web")).WithSecret("one"));
        static StackSpec Stack(string image) => new(Shop.Of(Shop.Service("web", image))) { InactiveServices = { "shop_debug" } };

        Assert.Equal(["Update web", "Keep old"], _cluster.Plan(Stack("web:2")).Actions());
        Assert.Equal(["Failed web", "Skipped old"], _cluster.Deploy(Stack("crash"), prune: true).States());
        Assert.Equal(["Update web", "Remove old", "Remove key"], _cluster.Start(Stack("web:2"), prune: true).Plan.Actions());
        Manager.Run(2);
        Assert.NotNull(_cluster.Service("old"));
        Assert.Equal(["Done web", "Done old"], _cluster.Finish().States());
        Manager.Run(5);
        Assert.Equal(["shop_debug", "shop_web"], _cluster.Names<Service>());
        Assert.Empty(_cluster.Names<Secret>());
    }

    [Fact]
    public void That_loses_its_leader_before_the_commit_leaves_nothing_behind()
    {
        StackSpec stack = Shop.Usual().WithNetwork().WithSecret("one");
        for (int i = 0; i < 3; i++)
        {
            stack.WithConfig(new string('x', 1_000_000), $"large{i}");
        }

        for (int writes = 0; writes < 3; writes++)
        {
            RpcException error = Assert.Throws<RpcException>(() => _cluster.Start(new DeployStackRequest { Stack = stack }, writes));
            Assert.Equal((StatusCode.Unavailable, writes), (error.StatusCode, _cluster.Names<Config>().Length));
            _cluster.ChangeLeader();
            Assert.Empty(_cluster.Records().Concat(_cluster.Names<Config>()).Concat(_cluster.Names<Secret>()));
            Assert.Empty(_cluster.List());
        }
        _cluster.Succeed(stack);
    }

    [Fact]
    public void Of_more_services_than_a_transaction_holds_succeeds()
    {
        _cluster.Succeed(Shop.Of(Enumerable.Range(0, 250).Select(static i => Shop.Service($"s{i}")
            .With(static s => s.Task.Container.Env.Add("A=" + new string('x', 10_000))))));

        Assert.Equal(250, _cluster.Get().Services.Count);
        Assert.Equal(["skep.deployment.v1"], _cluster.Records());
    }
}
