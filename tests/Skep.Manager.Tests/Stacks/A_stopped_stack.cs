using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Orchestration;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using RowState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Tests.Stacks;

public sealed class A_stopped_stack
{
    private readonly StackCluster _c = new();

    public A_stopped_stack() => _c.Manager.Write(FinalizedRelease.Write);

    [Fact]
    public void Stops_and_starts_in_order_through_changes_of_the_leader_and_runs_no_job_again()
    {
        _c.Succeed(Shop.Usual());
        ServiceSpec web = _c.Service("web")!.Spec;
        _c.Manager.OnCommit = _ => Assert.False(IsActive("web") && !IsActive("db"), "web runs without its database");

        Stop();
        Assert.Equal("waits for shop_web to stop", _c.Get().Pending.Single(static p => p.Service == "shop_db").Message);
        _c.Manager.Run(0.5);
        _c.ChangeLeader();
        UntilSettled();

        Assert.Equal(
            [RowState.Stopped, RowState.Stopped, RowState.Complete, RowState.Stopped], _c.Get().Services.Select(static s => s.State));
        Assert.Empty(_c.Why.Problems.FindListed());
        Assert.Equal(3u, Assert.Single(_c.List()).StoppedServices);

        Start();
        _c.Manager.Run(0.3);
        _c.ChangeLeader();
        _c.Manager.RunUntil(() => _c.Get().Services.Count(static s => s.State == RowState.Running) == 3, "all run");

        Assert.Equal((web, 1ul), (_c.Service("web")!.Spec, _c.RunsOf("migrate")));
        Assert.Empty(_c.Plan(Shop.Usual()).Actions());
    }

    [Fact]
    public void Has_no_tasks_of_global_or_replicated_services_and_no_runs_of_a_schedule()
    {
        _c.Succeed(Shop.Of(
            Shop.Service("agent").With(static spec => spec.Global = new()),
            Shop.Service("web").With(static spec => spec.Replicated.Replicas = 3),
            Shop.Job("report").With(static spec => spec.Annotations.Labels["skep.schedule"] = "* * * * *")));

        Stop();
        UntilSettled();
        ulong runs = _c.RunsOf("report");
        _c.Manager.Run(130);

        Assert.Equal((runs, 0), (_c.RunsOf("report"), _c.TaskIds("agent").Length + _c.TaskIds("web").Length));
        Assert.All(_c.Get().Services, static row => Assert.Equal(RowState.Stopped, row.State));
        Assert.Empty(_c.Why.Problems.FindListed());

        Start();
        _c.Manager.Run(70);

        Assert.Equal((3, 3), (_c.TaskIds("agent").Length, _c.TaskIds("web").Length));
        Assert.InRange(_c.RunsOf("report"), runs + 1, runs + 2);
    }

    [Fact]
    public void Is_started_by_a_deployment_whose_rollback_does_not_stop_it_again()
    {
        _c.Succeed(Shop.Usual());
        Stop();
        UntilSettled();

        _c.Succeed(Shop.Usual());

        Assert.Equal((1, 1ul), (_c.TaskIds("web").Length, _c.RunsOf("migrate")));
        Assert.Null(_c.Service("web")!.PreviousSpec.StopPhase());
    }

    [Fact]
    public void Starts_no_service_before_its_dependency_is_healthy_and_says_so()
    {
        _c.Succeed(Shop.Usual());
        Stop();
        UntilSettled();
        _c.Manager.FateOf = static task => task.Spec.Container.Image == "db:1" ? Fate.Rejected : Fate.Runs;

        Start();
        _c.Manager.Run(60);

        Assert.Empty(_c.TaskIds("web"));
        Assert.StartsWith("waits for shop_db to be healthy", Assert.Single(_c.Get().Pending).Message, StringComparison.Ordinal);
        Assert.Equal(2u, Assert.Single(_c.List()).ReadyServices);
    }

    [Fact]
    public void Starts_the_users_of_a_service_whose_canary_awaits_a_promotion()
    {
        static StackSpec With(string image) => Shop.Of(
            Shop.Service("api", image).With(static spec => spec.Annotations.Labels["skep.canary"] = "1"),
            Shop.Service("web").After("api", StackDependency.Types.Condition.Healthy));
        _c.Succeed(With("api:1"));
        _c.Start(With("api:2"));
        _c.Manager.RunUntil(() => _c.Service("api")!.AwaitsPromotion(), "the canary runs");
        Stop();
        UntilSettled();

        Start();

        _c.Manager.RunUntil(() => IsActive("web"), "web runs");
    }

    [Fact]
    public void Ends_its_deployment_which_then_starts_nothing()
    {
        _c.Start(Shop.Usual());
        _c.Manager.RunUntil(() => _c.Service("db") is not null, "the database exists");

        Assert.Contains("deployment 1 was in progress", Assert.Single(Stop().Warnings), StringComparison.Ordinal);
        _c.Manager.Run(30);

        Assert.Equal(Deployment.Types.State.Failed, _c.Deployment.State);
        Assert.Null(_c.Service("web"));
        Assert.Empty(_c.TaskIds("db"));
    }

    [Fact]
    public void Needs_force_if_data_is_deleted_with_a_task()
    {
        _c.Succeed(Shop.Usual());
        _c.Manager.Write(tx => ServiceData.Stored.Put(tx, _c.Service("cache")!.Id, new() { Image = "app:1", UnkeptPaths = { "/data" } }));

        Assert.Contains("/data of shop_cache", Assert.Throws<RpcException>(() => Stop()).Status.Detail, StringComparison.Ordinal);
        Assert.Empty(_c.Get().Pending);
        Assert.Contains("shop_cache", Stop(force: true).Services);
    }

    [Fact]
    public async Task Keeps_the_services_of_another_team_running()
    {
        _c.Succeed(Shop.Of(Shop.Service("a").With(static s => s.Annotations.Labels["team"] = "a"), Shop.Service("b")));

        StopStackResponse stopped = await _c.Stacks.Stop(new() { Name = Shop.Name, AnyLabel = { "team=a" } }, StackCluster.Call);
        UntilSettled();

        Assert.Equal(["shop_a"], stopped.Services);
        Assert.Equal((0, 1), (_c.TaskIds("a").Length, _c.TaskIds("b").Length));
    }

    private StopStackResponse Stop(bool force = false) =>
        _c.Stacks.Stop(new() { Name = Shop.Name, Force = force }, StackCluster.Call).GetAwaiter().GetResult();

    private void Start() => _c.Stacks.Start(new() { Name = Shop.Name }, StackCluster.Call).GetAwaiter().GetResult();

    private void UntilSettled() => _c.Manager.RunUntil(() => _c.Get().Pending.Count == 0, "nothing is pending");

    private bool IsActive(string name) =>
        _c.Manager.Tasks(_c.Service(name)!.Id).Exists(static task => task.Observed() == TaskState.Running);
}
