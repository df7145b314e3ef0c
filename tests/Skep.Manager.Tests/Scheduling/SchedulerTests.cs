using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Scheduling;
using Skep.Store;
using Skep.TestObjects;

namespace Skep.Manager.Tests.Scheduling;

public sealed class SchedulerTests : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private readonly FakeTimeProvider _time = new();
    private readonly ClusterStore _store;
    private readonly Scheduler _scheduler;
    private readonly StoreSubscription _watch;

    public SchedulerTests()
    {
        _store = new(_time);
        _scheduler = new(_store, new(), _time, NullLogger<Scheduler>.Instance);
        _watch = _store.Subscribe();
    }

    [Fact]
    public async Task Tasks_there_at_the_start_are_placed_immediately()
    {
        await HaveAsync(A.Node("a"));
        await HaveAsync(A.Task("t"));

        _scheduler.Start();

        Assert.Equal("a", (await SeenAsync(t => t.Status.State == TaskState.Assigned, "placing")).NodeId);
    }

    [Fact]
    public async Task A_new_task_is_placed_when_it_has_been_quiet_for_50_ms()
    {
        await HaveAsync(A.Node("a"));
        await HaveAsync(A.Task("t1"));
        _scheduler.Start();
        await SeenAsync(t => t.Id == "t1" && t.Status.State == TaskState.Assigned, "the first round");

        await HaveAsync(A.Task("t2"));

        Assert.Equal("a", (await SeenAsync(t => t.Id == "t2" && t.Status.State == TaskState.Assigned, "the second round")).NodeId);
    }

    [Fact]
    public async Task A_backlog_is_placed_one_window_at_a_time()
    {
        const int Window = 40;
        await using var scheduler = new Scheduler(_store, new(), _time, NullLogger<Scheduler>.Instance, Window);
        await HaveAsync(A.Node("a"));
        await _store.BatchAsync(Enumerable.Range(0, 3 * Window), static (tx, i) => tx.Create(A.Task($"t{i}")));

        scheduler.Start();

        for (int round = 0; round < 3; round++)
        {
            SwarmTask first = await SeenAsync(t => t.Status.State == TaskState.Assigned, $"round {round}");
            List<SwarmTask> placed = _store.Read(v => v.List<SwarmTask>().Where(t => t.Meta.Version.Equals(first.Meta.Version)).ToList());
            Assert.Equal(Window, placed.Count);
            await _store.BatchAsync(placed, static (tx, t) => tx.Update(new SwarmTask(t) { Status = new() { State = TaskState.Running } }));
        }
    }

    [Fact]
    public async Task A_task_without_place_says_why_and_goes_to_a_node_that_joins()
    {
        await HaveAsync(A.Task("t"));
        _scheduler.Start();
        SwarmTask waiting = await SeenAsync(t => t.Status.Err.Length > 0, "explaining");
        Assert.Equal("no suitable node", waiting.Status.Err);
        Assert.Equal(TaskState.Pending, waiting.Status.State);

        await HaveAsync(A.Node("a"));

        SwarmTask placed = await SeenAsync(t => t.Status.State == TaskState.Assigned, "placing");
        Assert.Equal("a", placed.NodeId);
        Assert.Equal("", placed.Status.Err);
    }

    [Fact]
    public async Task The_first_of_several_nodes_that_return_gets_pending_tasks_only_after_a_heartbeat_period()
    {
        await HaveAsync(A.Node("a").With(static n => n.Status.State = NodeStatus.Types.State.Down));
        await HaveAsync(A.Node("b").With(static n => n.Status.State = NodeStatus.Types.State.Down));
        await HaveAsync(A.Task("t"));
        _scheduler.Start();
        await SeenAsync(t => t.Status.Err.Length > 0, "explaining");
        DateTimeOffset returned = _time.GetUtcNow();

        await _store.UpdateAsync(
            static tx => tx.Update(tx.Get<Node>("a")!.With(static n => n.Status.State = NodeStatus.Types.State.Ready)));

        SwarmTask placed = await SeenAsync(t => t.Status.State == TaskState.Assigned, "placing");
        Assert.True(placed.Status.Timestamp.ToDateTimeOffset() - returned >= ReturningNodes.MaxDelay);
    }

    [Fact]
    public void A_change_does_not_wait_if_the_scheduler_is_idle()
    {
        var debounce = new Debounce(_time);
        debounce.NoteWork(tasks: 100);
        _time.Advance(Debounce.Gap);
        debounce.Touch();

        Assert.Equal(TimeSpan.Zero, debounce.Left);
    }

    [Theory]
    [InlineData(0, 50)]
    [InlineData(100, 100)]
    [InlineData(100_000, 1_000)]
    public void Steady_changes_wait_longer_the_more_tasks_have_no_place_and_at_most_one_second(int unplaced, int waitMs)
    {
        var debounce = new Debounce(_time) { Unplaced = unplaced };
        TimeSpan waited = TimeSpan.Zero;
        debounce.NoteWork(tasks: 100);
        debounce.Touch();
        while (debounce.Left > TimeSpan.Zero)
        {
            _time.Advance(TimeSpan.FromMilliseconds(10));
            waited += TimeSpan.FromMilliseconds(10);
            debounce.Touch();
        }

        Assert.Equal(waitMs, waited.TotalMilliseconds);
    }

    public async ValueTask DisposeAsync()
    {
        await _scheduler.DisposeAsync();
        _watch.Dispose();
        _store.Dispose();
    }

    private Task<ulong> HaveAsync(Node node) => _store.UpdateAsync(tx => tx.Create(node));

    private Task<ulong> HaveAsync(SwarmTask task) => _store.UpdateAsync(tx => tx.Create(task));

    // Reads what is written, and lets the clock run while nothing is.
    private async Task<SwarmTask> SeenAsync(Func<SwarmTask, bool> wanted, string phase)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            while (_watch.Commits.TryRead(out StoreCommit? commit))
            {
                foreach (StoreChange change in commit.Changes)
                {
                    if (change.Object is SwarmTask task && wanted(task))
                    {
                        return task;
                    }
                }
            }
            Assert.False(timeout.IsCancellationRequested, $"timed out while waiting for {phase}");
            _time.Advance(TimeSpan.FromMilliseconds(10));
            await Task.Yield();
        }
    }
}
