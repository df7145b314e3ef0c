using Docker.Swarmkit.V1;
using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Store;

namespace Skep.Manager.Tests.Orchestration;

/// <summary>A plan walks all tasks of its service, so a plan for each change would cost the square of their number.</summary>
public sealed class When_the_orchestrator_plans
{
    private readonly FakeTimeProvider _time = new();
    private readonly ClusterStore _store;
    private readonly StoreSubscription _commits;
    private readonly Orchestrator _orchestrator;

    public When_the_orchestrator_plans()
    {
        _store = new(_time);
        _commits = _store.Subscribe();
        _orchestrator = new(_store, _time, Ids.New, new());
    }

    [Theory]
    [InlineData(TaskState.Assigned, false)]
    [InlineData(TaskState.Running, false)]
    [InlineData(TaskState.Failed, true)]
    public async Task Without_an_update_a_task_needs_a_plan_only_when_it_ends(TaskState state, bool plans)
    {
        await CreateAsync(replicas: 3);
        await ReportAsync(slot: 1, state);
        Assert.Equal(plans, WantsToPlan());
    }

    [Theory]
    [InlineData(NodeStatus.Types.State.Unknown, false)]
    [InlineData(NodeStatus.Types.State.Down, true)]
    public async Task A_node_needs_a_plan_when_it_is_down_and_not_after_an_election(NodeStatus.Types.State state, bool plans)
    {
        await CreateAsync(replicas: 3);
        await ReportAsync(slot: 1, TaskState.Running);
        await _store.UpdateAsync(tx => tx.Update(new Node(tx.Get<Node>("n1")) { Status = { State = state } }));
        Assert.Equal(plans, WantsToPlan());
    }

    [Fact]
    public async Task A_large_service_rests_after_a_plan_and_then_serves_all_changes_together()
    {
        const int Replicas = Orchestrator.LargeService + 1;
        await CreateAsync(Replicas);
        await ReportAsync(slot: 1, TaskState.Failed);
        await ReportAsync(slot: 2, TaskState.Failed);
        await SettleAsync();
        Assert.Equal(Replicas, _store.Read(static v => v.Count<SwarmTask>()));

        _time.Advance(TimeSpan.FromMilliseconds(25));
        await SettleAsync();
        Assert.Equal(Replicas + 2, _store.Read(static v => v.Count<SwarmTask>()));
    }

    private async Task CreateAsync(ulong replicas)
    {
        await _store.UpdateAsync(tx =>
        {
            tx.Create(LittleManager.NewNode("n1"));
            tx.Create(new Service { Id = "web", Spec = new() { Task = new(), Replicated = new() { Replicas = replicas } } });
        });
        await SettleAsync();
    }

    private Task<ulong> ReportAsync(ulong slot, TaskState state) => _store.UpdateAsync(
        tx => tx.Update(new SwarmTask(tx.TasksBySlot("web", slot).Single()) { NodeId = "n1", Status = { State = state } }));

    private async Task SettleAsync()
    {
        while (WantsToPlan())
        {
            await _orchestrator.StepAsync(CancellationToken.None);
        }
    }

    private bool WantsToPlan()
    {
        while (_commits.Commits.TryRead(out StoreCommit? commit))
        {
            _orchestrator.Observe(commit);
        }
        return _orchestrator.NextWake <= _time.GetUtcNow();
    }
}
