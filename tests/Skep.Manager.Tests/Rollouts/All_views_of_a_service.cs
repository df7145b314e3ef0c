using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Stacks;
using Skep.Specs.Convergence;
using Skep.V1;
using Restart = Docker.Swarmkit.V1.RestartPolicy.Types.RestartCondition;
using RevisionState = Skep.V1.Revision.Types.State;
using State = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Tests.Rollouts;

/// <summary>
/// One table of situations for the lists and their metrics, <c>why</c>, the status, alerts, <c>stack deploy</c>, <c>--detach=false</c> and
/// revisions. Each situation has lasted for two minutes.
/// </summary>
public sealed class All_views_of_a_service
{
    private static readonly Dictionary<string, Situation> Situations = new()
    {
        ["runs"] = new(State.Running, "app"),
        ["runs on each node"] = new(State.Running, "app", static s => s.Global = new()),
        ["is an init service"] = new(State.Complete, "exit", static s => s.Task.Restart = Policy(Restart.None)),
        ["exits with 0 under on-failure"] = new(State.Complete, "exit", static s => s.Task.Restart = Policy(Restart.OnFailure)),
        ["is a job that completes"] = new(State.Complete, "exit", AsJob),
        ["is a job that fails"] = new(State.Failing, "crash", AsJob, ProblemSeverity.Warning),
        ["exits with 0 although it has a port"] = new(State.Failing, "exit", WithPortAndNoRestart, ProblemSeverity.Critical),
        ["has replicas that exit with 0 one after another"] = new(State.Complete, "exit-in-turn", TwoWithoutRestart),
        ["has a replica that exits with 0 beside one that runs"] =
            new(State.Failing, "exit-once", TwoWithoutRestart, ProblemSeverity.Warning),
        ["exits with 0 until its attempts run out"] =
            new(State.Failing, "exit", static s => s.Task.Restart = Policy(Restart.Any, attempts: 1), ProblemSeverity.Critical),
        ["fails and is not restarted"] =
            new(State.Failing, "crash", static s => s.Task.Restart = Policy(Restart.None), ProblemSeverity.Critical),
        ["fails on each node and is not restarted"] = new(State.Failing, "crash", GlobalWithoutRestart, ProblemSeverity.Critical),
        ["is in a crash loop"] = new(State.Unstable, "crash", Severity: ProblemSeverity.Critical),
        ["has an image that cannot be pulled"] = new(State.Failing, "missing", Severity: ProblemSeverity.Critical),
        ["fits on no node"] = new(State.Waiting, "app", Nowhere, ProblemSeverity.Critical),
        ["is global and fits on no node"] = new(State.Waiting, "app", Nowhere + (static s => s.Global = new()), ProblemSeverity.Critical),
        ["has a container that differs"] = new(State.Failing, "app", Severity: ProblemSeverity.Warning) { Error = TaskReplacement.Advise },
        ["has an engine that does not respond"] =
            new(State.Failing, "app", Severity: ProblemSeverity.Warning) { Error = static _ => "the engine is not responding" },
        ["has exited behind a stopped engine"] = new(State.Failing, "app", Severity: ProblemSeverity.Critical)
        {
            Error = static _ => $"{TaskErrors.EngineUnresponsive("/run/docker.sock", "refused")}; {TaskErrors.ProcessExited}",
        },
    };

    public static TheoryData<string> Names => [.. Situations.Keys];

    private static Action<ServiceSpec> Nowhere => static spec => spec.Task.Placement = new() { Constraints = { "node.id==none" } };

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Agree_if_it(string name)
    {
        Situation situation = Situations[name];
        var c = new RolloutCluster();
        c.Manager.FateOf = FateOf;
        c.Stacks.Start(Shop.Of(Shop.Service("it", situation.Image).With(situation.Change ?? (static _ => { }))));
        c.Manager.RunUntil(() => c.Stacks.Service("it") is not null, "the service exists");
        Service requested = c.Stacks.Service("it")!;

        Outcome waited = FollowFor(seconds: 120, c, requested, situation);

        bool isWell = situation.Severity is null;
        Assert.Equal(situation.State, Assert.Single(c.Stacks.Get().Services).State);
        Assert.Equal(isWell, (await c.Stacks.Why.WhyService(new() { Service = requested.Id }, StackCluster.Call)).Service.Converged);
        Assert.Equal(situation.Severity, c.Status.Problems.SingleOrDefault(problem => problem.SubjectId == requested.Id)?.Severity);
        Assert.Equal(situation.Severity, c.Incidents.SingleOrDefault(i => i.SubjectId == requested.Id && i.EndedAt is null)?.Severity);
        Assert.Equal(isWell ? Outcome.Converged : Outcome.Failed, waited);
        Assert.Equal(isWell, c.Stacks.Deployment.State == Deployment.Types.State.Succeeded);
        Assert.Equal(isWell, c.Stacks.Troubled().Count == 0);
        Assert.Equal(isWell, c.Stacks.Why.Digest.Snapshot().RevisionsOf(requested).All[0].State == RevisionState.Healthy);
    }

    [Theory]
    [InlineData("0.3.0", 60, State.Complete, true)]
    [InlineData("0.3.0", 1_000, State.Failing, true)]
    [InlineData("0.4.0", 1_000, State.Complete, false)]
    public async Task Doubt_an_exit_on_a_node_that_cannot_tell_it_from_a_stop(string release, int seconds, State state, bool isDoubted)
    {
        var c = new RolloutCluster();
        c.Manager.FateOf = _ => Fate.CompletesAfter(seconds);
        foreach (string id in (string[])["n1", "n2", "n3"])
        {
            c.Manager.Change(id, node => node.Description.Engine.Labels[SkepMark.EngineLabel] = release);
        }
        c.Stacks.Start(Shop.Of(Shop.Service("it").With(static spec => spec.Task.Restart = Policy(Restart.OnFailure))));

        c.Run(seconds + 5);

        ServiceExplanation why = (await c.Stacks.Why.WhyService(new() { Service = "shop_it" }, StackCluster.Call)).Service;
        Assert.Equal(state, Assert.Single(c.Stacks.Get().Services).State);
        Assert.Equal(isDoubted, why.Reasons.Any(static reason => reason.Summary.Contains("cannot tell", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("4.3.1", false, State.Failing)]
    [InlineData("4.3.1", true, State.Complete)]
    [InlineData("5.4.2", false, State.Complete)]
    public async Task Doubt_the_late_exit_of_a_server_on_Podman_4(string version, bool isJob, State state)
    {
        var c = new RolloutCluster();
        c.Manager.FateOf = static _ => Fate.CompletesAfter(1_000);
        foreach (string id in (string[])["n1", "n2", "n3"])
        {
            c.Manager.Change(id, node => node.Description.Engine.EngineVersion = version);
            c.Manager.Change(id, static node => node.Description.Engine.Labels[NodeTraits.PodmanLabel] = "true");
            c.Manager.Change(id, static node => node.Description.Engine.Labels[SkepMark.EngineLabel] = "0.4.0");
        }
        c.Stacks.Start(Shop.Of(isJob ? Shop.Job("it") : Shop.Service("it").With(static s => s.Task.Restart = Policy(Restart.OnFailure))));

        c.Run(1_005);

        ServiceExplanation why = (await c.Stacks.Why.WhyService(new() { Service = "shop_it" }, StackCluster.Call)).Service;
        Assert.Equal(state, Assert.Single(c.Stacks.Get().Services).State);
        Assert.Equal(state == State.Failing, why.Reasons.Any(static r => r.Summary.EndsWith("podman stop", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("0.3.0", true)]
    [InlineData("0.4.0", false)]
    public async Task Say_that_the_node_of_a_complete_job_cannot_tell_it_from_a_stopped_one(string release, bool isDoubted)
    {
        var c = new RolloutCluster();
        foreach (string id in (string[])["n1", "n2", "n3"])
        {
            c.Manager.Change(id, node => node.Description.Engine.Labels[SkepMark.EngineLabel] = release);
        }

        c.Stacks.Succeed(Shop.Of(Shop.Job("it")));

        ServiceExplanation why = (await c.Stacks.Why.WhyService(new() { Service = "shop_it" }, StackCluster.Call)).Service;
        Assert.Equal(isDoubted, why.Reasons.Any(static reason => reason.Summary.Contains("cannot tell", StringComparison.Ordinal)));
        Assert.Equal(isDoubted, c.Stacks.Deployment.Step("it").Message.Contains("cannot tell", StringComparison.Ordinal));
    }

    [Fact]
    public void Stop_a_deployment_at_a_job_whose_exit_the_leader_has_found_uncertain()
    {
        var c = new StackCluster();
        c.Manager.FateOf = static _ => Fate.Runs;
        c.Start(Shop.Usual());
        c.Manager.RunUntil(() => c.Service("migrate") is { } job && c.Manager.Running(job.Id).Count == 1, "the migration runs");
        SwarmTask task = c.Manager.Running(c.Service("migrate")!.Id)[0].Clone();

        (task.Status.State, task.Status.Message) = (TaskState.Complete, TaskErrors.UncertainExit);
        c.Manager.Write(tx => tx.Update(task));

        Assert.StartsWith("the job may have been interrupted", c.Finish().Step("migrate").Message, StringComparison.Ordinal);
        Assert.Null(c.Service("web"));
        c.Manager.FateOf = StackCluster.FateOf;
        c.Succeed(Shop.Usual());
        Assert.Equal(2UL, c.RunsOf("migrate"));
    }

    [Theory]
    [InlineData(false, "--restart-condition any")]
    [InlineData(true, "--force")]
    public void Warn_about_an_exit_that_the_leader_has_found_uncertain(bool isJob, string advice)
    {
        var c = new RolloutCluster();
        c.Manager.FateOf = static _ => Fate.CompletesAfter(1);
        c.Stacks.Start(Shop.Of(Shop.Service("it").With(spec =>
        {
            spec.Task.Restart = Policy(Restart.OnFailure);
            if (isJob)
            {
                spec.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 };
            }
        })));
        c.Run(10);
        SwarmTask task = Assert.Single(c.Manager.Tasks(c.Stacks.Service("it")!.Id)).Clone();
        Assert.DoesNotContain(c.Status.Problems, problem => problem.SubjectId == task.ServiceId);

        task.Status.Message = TaskErrors.UncertainExit;
        c.Manager.Write(tx => tx.Update(task));
        c.Run(10);

        Assert.Contains(advice, c.Status.Problems.Single(problem => problem.SubjectId == task.ServiceId).Fix, StringComparison.Ordinal);
        Assert.Contains(c.Incidents, incident => incident.SubjectId == task.ServiceId && incident.EndedAt is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Count_the_node_on_which_a_global_service_has_ended_for_good(bool hasFailed)
    {
        var c = new RolloutCluster();
        Fate end = hasFailed ? Fate.FailsAfter(2) : Fate.CompletesAfter(2);
        c.Manager.FateOf = task => task.NodeId == "n1" ? end : Fate.Runs;
        c.Stacks.Start(Shop.Of(Shop.Service("it").With(GlobalWithoutRestart)));

        c.Run(10);

        ServiceExplanation why = (await c.Stacks.Why.WhyService(new() { Service = "shop_it" }, StackCluster.Call)).Service;
        Assert.Equal((2UL, 3UL), (why.RunningTasks, why.WantedTasks));
        Assert.Equal(3UL, c.Stacks.Why.Digest.Snapshot().CountOf(c.Stacks.Service("it")!).Nodes);
    }

    [Fact]
    public async Task Name_the_shutdown_of_a_node_whose_engine_is_frozen()
    {
        var c = new RolloutCluster();
        ReportErrors(c, c.Id, static _ => TaskErrors.EngineUnresponsive("/run/docker.sock", "no response"));
        foreach (string id in (string[])["n1", "n2", "n3"])
        {
            c.Manager.Change(id, static node => node.Description.Engine.Labels[NodeTraits.ShutdownLabel] = "true");
        }

        ShowNodeHealthResponse ofNode = await new Skep.Manager.Health.NodeHealthService(c.Stacks.Store, c.Manager.Time)
            .Show(new() { NodeId = "n1" }, StackCluster.Call);

        Assert.Contains("is shutting down", c.Why.Headline, StringComparison.Ordinal);
        Assert.Contains("is shutting down", c.Why.Reasons[0].Summary, StringComparison.Ordinal);
        Assert.Equal(["shutdown", "engine"], ofNode.Findings.Select(static finding => finding.Name));
    }

    [Theory]
    [InlineData(0, "Stopped by its engine or machine")]
    [InlineData(1, "Failed 2 times with different causes. The last: Stopped by its engine or machine")]
    public void Do_not_call_a_stop_a_crash_nor_give_all_failures_one_cause(int earlierCrashes, string headline)
    {
        var c = new RolloutCluster();
        c.Manager.Running(c.Id).Take(earlierCrashes).ToList().ForEach(c.Kill);
        c.Run(1);
        SwarmTask task = c.Manager.Running(c.Id)[^1].Clone();

        (task.Status.State, task.Status.Err) = (TaskState.Failed, TaskErrors.StoppedThroughEngine);
        task.Status.Timestamp = task.Status.AppliedAt = c.Manager.Now.ToTimestamp();
        c.Manager.Write(tx => tx.Update(task));

        Assert.Equal(headline, c.Why.Headline);
    }

    [Theory]
    [InlineData(Restart.None)]
    [InlineData(Restart.OnFailure)]
    public void Accept_a_changed_script_that_finishes_as_the_one_before(Restart condition)
    {
        var c = new RolloutCluster();
        c.Manager.FateOf = FateOf;
        foreach (Restart next in (Restart[])[Restart.OnFailure, condition])
        {
            string argument = $"{c.Manager.Now}";
            c.Stacks.Start(Shop.Of(Shop.Service("it", "exit").With(spec =>
            {
                spec.Task.Restart = Policy(next);
                spec.Task.Container.Args.Add(argument);
            })));

            c.Run(20);

            Assert.Equal(Deployment.Types.State.Succeeded, c.Stacks.Deployment.State);
            Assert.Equal(State.Complete, Assert.Single(c.Stacks.Get().Services).State);
        }
    }

    private static Fate FateOf(SwarmTask task) => (task.Spec.Container.Image, task.Slot) switch
    {
        ("exit", _) or ("exit-once" or "exit-in-turn", 1) => Fate.CompletesAfter(1),
        ("exit-in-turn", _) => Fate.CompletesAfter(20),
        _ => StackCluster.FateOf(task),
    };

    private static void TwoWithoutRestart(ServiceSpec spec) => (spec.Replicated.Replicas, spec.Task.Restart) = (2, Policy(Restart.None));

    private static RestartPolicy Policy(Restart condition, ulong attempts = 0) => new() { Condition = condition, MaxAttempts = attempts };

    private static void AsJob(ServiceSpec spec) =>
        (spec.ReplicatedJob, spec.Task.Restart) = (new() { MaxConcurrent = 1, TotalCompletions = 1 }, Policy(Restart.None));

    private static void GlobalWithoutRestart(ServiceSpec spec) => (spec.Global, spec.Task.Restart) = (new(), Policy(Restart.None));

    private static void WithPortAndNoRestart(ServiceSpec spec)
    {
        spec.Task.Restart = Policy(Restart.None);
        spec.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80, PublishMode = PortConfig.Types.PublishMode.Host } } };
    }

    // As swarmctl does, from SwarmKit's API alone. It stops at the first outcome.
    private static Outcome FollowFor(int seconds, RolloutCluster c, Service requested, Situation situation)
    {
        ServiceVerdict? verdict = null;
        for (int second = 0; second < seconds; second++)
        {
            c.Run(1);
            ReportErrors(c, requested.Id, situation.Error);
            Service service = c.Manager.Service(requested.Id);
            var check = new DirtyCheck(service);
            Specs.Convergence.ServiceSnapshot snapshot = HealthInputs.Capture(
                service,
                c.Manager.Tasks(service.Id),
                task => c.Stacks.Store.Read(view => view.Get<Node>(task.NodeId)),
                (task, node) => !check.IsDirty(task, node));
            if (verdict is null or { Outcome: Outcome.Open })
            {
                verdict = ServiceVerdict.Of(requested, snapshot, c.Manager.Now, verdict);
            }
        }
        return verdict!.Outcome;
    }

    private static void ReportErrors(RolloutCluster c, string serviceId, Func<SwarmTask, string>? error)
    {
        foreach (SwarmTask task in c.Manager.Running(serviceId).Where(task => error is not null && task.Status.Err.Length == 0))
        {
            c.Manager.Write(tx => tx.Update(new SwarmTask(tx.Get<SwarmTask>(task.Id)!) { Status = { Err = error!(task) } }));
        }
    }

    /// <param name="Severity">Of its problem; null if all is well.</param>
    private sealed record Situation(State State, string Image, Action<ServiceSpec>? Change = null, ProblemSeverity? Severity = null)
    {
        /// <summary>What the node reports of each running task.</summary>
        public Func<SwarmTask, string>? Error { get; init; }
    }
}
