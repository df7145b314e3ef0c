using Docker.Swarmkit.V1;
using Skep.Manager.Health;
using Skep.Manager.Tests.Support;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Health;

public sealed class What_nodes_say_of_their_machines
{
    private readonly ClusterStore _store = new(TimeProvider.System);
    private readonly NodeHealthService _health;

    public What_nodes_say_of_their_machines()
    {
        _health = new NodeHealthService(_store, TimeProvider.System);
        Create("n1", "web-1", NodeStatus.Types.State.Ready);
    }

    [Fact]
    public async Task Is_shown_until_they_say_something_else()
    {
        Assert.False((await ShowAsync("n1")).Reported);

        await ReportAsync("n1", "no engine");
        Assert.Equal("no engine", (await ShowAsync("n1")).Findings.Single().Text);

        await ReportAsync("n1");
        ShowNodeHealthResponse mended = await ShowAsync("n1");
        Assert.True(mended.Reported);
        Assert.Empty(mended.Findings);
    }

    [Theory]
    [InlineData(TaskState.Running, "engine")]
    [InlineData(TaskState.Failed, null)]
    public async Task Is_joined_by_an_engine_that_their_tasks_report_as_unresponsive(TaskState state, string? finding)
    {
        await ReportAsync("n1");
        string error = Skep.Api.TaskErrors.EngineUnresponsive("/run/docker.sock", "no response within 10 s");

        await _store.UpdateAsync(
            tx => tx.Create(new SwarmTask { Id = "t", NodeId = "n1", Status = new() { State = state, Err = error } }));

        Assert.Equal(finding, (await ShowAsync("n1")).Findings.SingleOrDefault()?.Name);
    }

    [Fact]
    public async Task Is_truncated_if_it_is_long()
    {
        await ReportAsync("n1", [.. Enumerable.Repeat(new string('x', 5000), 100)]);
        ShowNodeHealthResponse shown = await ShowAsync("n1");

        Assert.Equal(32, shown.Findings.Count);
        Assert.All(shown.Findings, static finding => Assert.Equal(1001, finding.Text.Length));
    }

    [Fact]
    public async Task Is_forgotten_with_the_node_and_by_a_new_leader()
    {
        await ReportAsync("gone", "no engine");
        await ReportAsync("n1", "no engine");
        Assert.False((await ShowAsync("gone")).Reported);

        _health.Clear();
        Assert.False((await ShowAsync("n1")).Reported);
    }

    [Fact]
    public async Task Is_joined_by_the_former_node_of_the_same_name()
    {
        Create("n0", "web-1", NodeStatus.Types.State.Down);
        Create("n2", "web-2", NodeStatus.Types.State.Down);

        CheckFinding finding = Assert.Single((await ShowAsync("n1")).Findings);
        Assert.Equal(
            "warn  name: a node named web-1 already exists and is down. Remove it: swarmctl node remove n0",
            Skep.Api.CheckLine.Of(finding));
        Assert.Empty((await ShowAsync("n2")).Findings);
    }

    [Fact]
    public async Task Lists_the_full_disks_of_ready_nodes_up_to_a_limit()
    {
        await ReportAsync("n1", "no engine");
        for (int i = 10; i < 35; i++)
        {
            Create($"f{i}", $"full-{i}", i == 10 ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready);
            using var node = Call.From($"f{i}");
            await _health.Report(new() { Findings = { new CheckFinding { Name = Skep.Api.CheckLine.FullDisk, Text = "95 %" } } }, node);
        }

        using var call = Call.From("manager");
        FullDisks full = await _health.ListFullDisks(new(), call);

        Assert.Equal((24u, 20), (full.Total, full.Disks.Count));
        Assert.Equal(new FullDisk { NodeId = "f11", Hostname = "full-11", Text = "95 %" }, full.Disks[0]);
    }

    private void Create(string id, string hostname, NodeStatus.Types.State state) => _store.UpdateAsync(tx => tx.Create(new Node
    {
        Id = id,
        Spec = new() { Annotations = new() },
        Description = new() { Hostname = hostname },
        Status = new() { State = state },
    })).Wait();

    private async Task ReportAsync(string node, params string[] texts)
    {
        using var call = Call.From(node);
        await _health.Report(new() { Findings = { texts.Select(static text => new CheckFinding { Name = "check", Text = text }) } }, call);
    }

    private async Task<ShowNodeHealthResponse> ShowAsync(string node)
    {
        using var call = Call.From("manager");
        return await _health.Show(new() { NodeId = node }, call);
    }
}
