using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Manager.Metering;
using Skep.Manager.Tests.Support;
using Skep.Store;
using Skep.TestObjects;
using Skep.V1;
using By = Skep.V1.UsageTopRequest.Types.By;
using Of = Skep.V1.UsageSeriesRequest.Types.Of;

namespace Skep.Manager.Tests.Metering;

public sealed class Usage_at_the_leader : IAsyncLifetime
{
    private readonly FakeTimeProvider _clock = new();
    private readonly ClusterStore _store = new(TimeProvider.System);
    private readonly KeptUsage _kept;
    private readonly UsageService _usage;

    public Usage_at_the_leader()
    {
        _kept = new KeptUsage(_store, _clock);
        _usage = new UsageService(_store, () => _kept);
    }

    public async ValueTask InitializeAsync()
    {
        await _store.UpdateAsync(static tx =>
        {
            tx.Create(A.Node("n1"));
            tx.Create(A.Node("n2"));
            tx.Create(new Service { Id = "web", Spec = new() { Annotations = new() { Name = "web", Labels = { ["team"] = "shop" } } } });
            tx.Create(new Service { Id = "db", Spec = new() { Annotations = new() { Name = "db" } } });
            tx.Create(Running("web", 2, "n1").With(static t => t.Spec.Resources.Limits = new() { MemoryBytes = A.GiB }));
            tx.Create(Running("web", 10, "n2"));
            tx.Create(Running("db", 1, "n1"));
        });
        Report("n1", ("web2", 1), ("db1", 4));
        Report("n2", ("web10", 1));
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Leaves_out_the_tasks_of_a_node_that_is_down()
    {
        await _store.UpdateAsync(
            static tx => tx.Update(tx.Get<Node>("n1")!.With(static n => n.Status.State = NodeStatus.Types.State.Down)));

        Assert.Equal([("web", 1u), ("db", 0u)], Top(new()).Rows.Select(static r => (r.Name, r.Tasks)));
        Assert.Equal("web.10", Assert.Single(Top(new() { By = By.Task }).Rows).Name);
    }

    [Fact]
    public void Of_a_service_is_the_sum_of_its_tasks_beside_their_reservations()
    {
        UsageTopResponse top = Top(new());

        Assert.Equal([("db", 4.0, 0.5), ("web", 2, 1)], top.Rows.Select(static r => (r.Name, r.Used.CpuCores, r.Reserved.CpuCores)));
        Assert.False(top.Sum.Used.HasNetworkReceiveRate);
    }

    [Fact]
    public void Has_no_limit_if_one_task_has_none()
    {
        Assert.Equal(A.GiB, Top(new() { By = By.Task, Ids = { "web2" } }).Sum.Limit.MemoryBytes);
        Assert.Equal(0, Top(new() { Ids = { "web" } }).Sum.Limit.MemoryBytes);
    }

    [Fact]
    public void Of_the_cluster_is_the_sum_of_all_machines_whatever_the_page()
    {
        UsageTopResponse top = Top(new() { By = By.Node, Limit = 1 });
        Assert.Equal((2u, 4.0, 1.5, 8.0), (top.Total, top.Sum.Used.CpuCores, top.Sum.Reserved.CpuCores, top.Sum.Limit.CpuCores));

        Pass(1);
        Assert.Equal([4.0], Series(Of.Cluster).CpuCores);
    }

    [Theory]
    [InlineData("{}", "db.1 web.2 web.10")]
    [InlineData("""{"offset": 1, "limit": 1}""", "web.2")]
    [InlineData("""{"search": "WEB.1"}""", "web.10")]
    [InlineData("""{"nodeId": "n1", "serviceId": "web"}""", "web.2")]
    [InlineData("""{"ids": ["db1", "db1", "gone"]}""", "db.1")]
    [InlineData("""{"ids": ["db1", "web2"], "anyLabel": ["team=shop"]}""", "web.2")]
    public void Of_tasks_is_sorted_filtered_and_paged(string json, string names)
    {
        var request = new UsageTopRequest(UsageTopRequest.Parser.ParseJson(json)) { By = By.Task };
        Assert.Equal(names.Split(' '), Top(request).Rows.Select(static r => r.Name));
    }

    [Fact]
    public void Ignores_what_a_node_says_about_tasks_of_others()
    {
        Report("n2", ("db1", 64), ("unknown", 64));
        Assert.Equal(6, Top(new()).Sum.Used.CpuCores);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(double.NaN)]
    [InlineData(double.PositiveInfinity)]
    public void Takes_an_impossible_value_for_not_measured_and_ranks_it_last(double cores)
    {
        Report("n1", ("db1", cores));
        UsageRow last = Top(new()).Rows[^1];
        Assert.Equal(("db", null, 1u, 0u), (last.Name, last.Used, last.Tasks, last.MeasuredTasks));
    }

    [Fact]
    public void Of_a_silent_node_ends_after_30_seconds_and_stays_in_the_history()
    {
        Pass(5);
        Assert.Null(Top(new() { By = By.Node }).Sum.Used);
        Assert.Equal([4.0, 4, 4], Series(Of.Task, "db1").CpuCores);
    }

    [Fact]
    public void With_labels_tells_nothing_about_nodes_or_other_services()
    {
        Pass(1);

        Assert.Equal(2, Top(new() { AnyLabel = { "team=shop" } }).Sum.Used.CpuCores);
        Assert.Equal([2.0], Series(Of.Cluster, "", "team=shop").CpuCores);
        Assert.Equal([1.0], Series(Of.Task, "web2", "team=shop").CpuCores);
        Refused(StatusCode.PermissionDenied, () => Top(new() { By = By.Node, AnyLabel = { "team=shop" } }));
        Refused(StatusCode.PermissionDenied, () => Series(Of.Node, "n1", "team=shop"));
        Refused(StatusCode.NotFound, () => Series(Of.Service, "db", "team=shop"));
        Refused(StatusCode.NotFound, () => Series(Of.Task, "db1", "team=shop"));
    }

    [Fact]
    public async Task Of_a_task_that_ended_stays_until_too_many_have_ended_after_it()
    {
        Pass(1);
        await EndAsync(["db1"]);
        List<SwarmTask> later = [.. Enumerable.Range(2, UsageHistory.MaxEndedTasks).Select(static slot => Running("db", slot, "n1"))];
        await _store.BatchAsync(later, static (tx, task) => tx.Create(task));
        Report("n1", [.. later.Select(static task => (task.Id, 1.0))]);
        Pass(1);
        Assert.Equal([4.0], Series(Of.Task, "db1").CpuCores);

        await EndAsync(later.Select(static task => task.Id));
        Pass(1);
        Assert.Empty(Series(Of.Task, "db1").Times);
        Assert.Equal([1.0], Series(Of.Task, "db2").CpuCores);
    }

    [Fact]
    public async Task Lists_a_data_plane_while_its_node_reports_one()
    {
        using var call = Call.From("n2");
        await _usage.Report(new() { DataPlane = new() { Stats = new() { Services = { new ServiceStats { Name = "shop" } } } } }, call);
        Assert.Equal("host-n2", (await _usage.DataPlanes(new() { Search = "shop" }, call)).DataPlanes.Single().NodeName);

        Report("n2");
        Assert.Empty((await _usage.DataPlanes(new(), call)).DataPlanes);
    }

    [Fact]
    public void Refuses_requests_beyond_the_limits()
    {
        using var call = Call.From("n1");
        var large = new UsageReport { DataPlane = new() { Error = new string('x', UsageLimits.MaxDataPlaneBytes) } };

        Refused(StatusCode.InvalidArgument, () => _usage.Report(large, call));
        Refused(StatusCode.InvalidArgument, () => Report("n1", [.. Enumerable.Repeat(("db1", 1.0), UsageLimits.MaxTasks + 1)]));
        Refused(StatusCode.InvalidArgument, () => Top(new() { Ids = { Enumerable.Repeat("db", Paging.MaxLimit + 1) } }));
        Refused(StatusCode.InvalidArgument, () => Top(new() { By = (By)9 }));
        Refused(StatusCode.NotFound, () => Report("removed"));
    }

    private static SwarmTask Running(string service, int slot, string node) => A.Task($"{service}{slot}", service, node, TaskState.Running)
        .Reserving(nanoCpus: 500_000_000).With(t => (t.Slot, t.ServiceAnnotations) = ((ulong)slot, new() { Name = service }));

    private static void Refused(StatusCode code, Action call) => Assert.Equal(code, Assert.Throws<RpcException>(call).StatusCode);

    private Task EndAsync(IEnumerable<string> ids) =>
        _store.BatchAsync(ids, static (tx, id) => tx.Update(tx.Get<SwarmTask>(id)!.With(static t => t.Status.State = TaskState.Failed)));

    private void Report(string node, params (string Id, double Cores)[] tasks)
    {
        using var call = Call.From(node);
        IEnumerable<TaskUsage> used = tasks.Select(static t => new TaskUsage { TaskId = t.Id, Used = new() { CpuCores = t.Cores } });
        _usage.Report(new() { Machine = new() { CpuCores = 2 }, Tasks = { used } }, call).Wait();
    }

    private void Pass(int periods)
    {
        for (int i = 0; i < periods; i++)
        {
            _clock.Advance(TimeSpan.FromSeconds(UsageLimits.PeriodSeconds));
            _kept.TakeSample();
        }
    }

    private UsageTopResponse Top(UsageTopRequest request) => _kept.Ranking.Top(request);

    private UsageSeries Series(Of of, string id = "", params string[] labels) =>
        _kept.History.Series(new() { Of = of, Id = id, AnyLabel = { labels } });
}
