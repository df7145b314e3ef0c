using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Logs;
using Skep.Manager.Tests.Orchestration;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Tests.Logs;

public sealed class A_search_of_logs
{
    private readonly LittleManager _m = new(nodes: 3);
    private readonly string _node;

    public A_search_of_logs()
    {
        foreach (string id in _m.Store.CaptureLists().List<Node>().Select(static node => node.Id))
        {
            _m.Change(id, static node =>
            {
                (node.Description ??= new()).Engine ??= new();
                node.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version;
            });
        }
        _m.Start(new LogNodeRecorder(_m.Store, _m.Time));
        _m.Create(static spec =>
        {
            spec.Replicated.Replicas = 1;
            spec.Annotations.Labels.Add(new Dictionary<string, string> { ["team"] = "first", [StackLabels.Namespace] = "shop" });
        });
        _m.RunUntilRunning(1);
        _node = _m.Running()[0].NodeId;
    }

    [Fact]
    public void Asks_the_node_of_a_removed_task_and_no_other()
    {
        _m.Update(static spec => spec.Replicated.Replicas = 0);
        _m.RunUntil(() => _m.Tasks().Count == 0, "the task is removed");
        _m.Run(1);

        SearchedNode asked = Assert.Single(SearchPlan.Of(_m.Store, new() { ServiceIds = { LittleManager.Web } }).Nodes);

        Assert.Equal((_node, 0), (asked.Node.Id, asked.Tasks.Count));
    }

    [Fact]
    public void Of_a_removed_service_is_for_those_who_could_read_it_last()
    {
        _m.Update(static spec => spec.Annotations.Labels["team"] = "last");
        string name = _m.Service().Spec.Annotations.Name;
        _m.Remove();
        _m.Run(5);

        foreach (SearchLogsRequest request in (SearchLogsRequest[])
            [new() { ServiceIds = { LittleManager.Web } }, new() { RemovedNames = { name } }, new() { RemovedStack = "shop" }])
        {
            Assert.Equal(_node, Assert.Single(SearchPlan.Of(_m.Store, new(request) { AnyLabel = { "team=last" } }).Nodes).Node.Id);
            RpcException hidden = Assert.Throws<RpcException>(() => SearchPlan.Of(_m.Store, new(request) { AnyLabel = { "team=first" } }));
            Assert.Equal(StatusCode.NotFound, hidden.StatusCode);
        }
    }

    [Fact]
    public void Of_a_task_needs_the_role_for_its_service()
    {
        var request = new SearchLogsRequest { TaskIds = { _m.Running()[0].Id } };

        Assert.Single(SearchPlan.Of(_m.Store, new(request) { AnyLabel = { "team=first" } }).Nodes);
        Assert.Throws<RpcException>(() => SearchPlan.Of(_m.Store, new(request) { AnyLabel = { "team=other" } }));
        Assert.Throws<RpcException>(() => SearchPlan.Of(_m.Store, new()));
    }

    [Fact]
    public void Forgets_a_removed_service_once_no_node_can_have_its_logs()
    {
        _m.Remove();
        _m.Run(5);

        _m.Time.Advance(TimeSpan.FromDays(30));
        _m.Run(1);
        Assert.Single(LogNodeRecorder.Stored.All(_m.Store.CaptureLists()));
        _m.Time.Advance(TimeSpan.FromDays(5));
        _m.Run(1);
        Assert.Empty(LogNodeRecorder.Stored.All(_m.Store.CaptureLists()));
    }

    [Theory]
    [InlineData("(", "invalid pattern")]
    [InlineData(@"(a)\1", "pattern")]
    [InlineData("(a{1000}){1000}", "repeats too much")]
    public void Refuses_a_pattern_that_is_invalid_or_not_linear(string pattern, string error) =>
        Assert.Contains(
            error, Assert.Throws<FormatException>(() => new LogFilter(new() { Pattern = pattern })).Message, StringComparison.Ordinal);

    [Fact]
    public void Matches_without_backtracking() =>
        Assert.False(new LogFilter(new() { Pattern = "^(a+)+$" }).Matches([.. Enumerable.Repeat((byte)'a', 100_000), (byte)'!']));
}
