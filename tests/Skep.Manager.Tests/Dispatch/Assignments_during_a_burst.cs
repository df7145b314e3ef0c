using Docker.Swarmkit.V1;
using Skep.Manager.Dispatch.Feeds;
using Skep.Store;

namespace Skep.Manager.Tests.Dispatch;

/// <summary>One manager with 1,500 nodes, which get the tasks in turn.</summary>
public sealed class Assignments_during_a_burst
{
    private const int Nodes = 1_500;

    private readonly FeedRouter _router = new(FeedInterest.Tasks, batch: 100);
    private readonly NodeFeed[] _feeds;
    private TimeSpan _now;
    private int _assigned, _delivered, _messages;

    public Assignments_during_a_burst() => _feeds = [.. Enumerable.Range(0, Nodes).Select(i => _router.Open($"n{i}"))];

    [Fact]
    public void Share_messages_and_all_arrive_soon_after_its_end()
    {
        Run(seconds: 15, tasksPerSecond: 1_500);

        Assert.Null(_router.WakeDue(_now + TimeSpan.FromSeconds(1.5)));
        Deliver();
        Assert.Equal(_assigned, _delivered);
        Assert.InRange(_messages, 1, _assigned / 4);
    }

    [Fact]
    public void Reach_the_nodes_at_an_even_rate_within_the_longest_delay()
    {
        Run(seconds: 2, tasksPerSecond: 1_500);
        int early = _messages;

        Run((int)AssignmentPacer.MaxDelay.TotalSeconds / 3, tasksPerSecond: 1_500);

        Assert.Equal(Nodes / 3, _messages - early);
    }

    [Fact]
    public void Are_not_delayed_once_the_rate_has_fallen()
    {
        Run(seconds: 5, tasksPerSecond: 1_500);
        Run(seconds: 10, AssignmentPacer.BurstTasksPerSecond * 9 / 10);

        Assert.Equal(_assigned, _delivered);
    }

    [Fact]
    public void Are_not_delayed_by_an_earlier_burst()
    {
        Run(seconds: 5, tasksPerSecond: 3_000);
        Run(seconds: 2, tasksPerSecond: 0);
        Run(seconds: 1, AssignmentPacer.BurstTasksPerSecond * 9 / 10);

        Assert.Equal(_assigned, _delivered);
    }

    [Fact]
    public void Delay_neither_a_small_service_nor_a_stop()
    {
        Run(seconds: 1, tasksPerSecond: 1_500);
        var running = new SwarmTask { Id = "old", NodeId = "n9", ServiceId = "large", Status = new() { State = TaskState.Running } };
        var stop = new StoreChange(StoreChangeKind.Update, new SwarmTask(running) { DesiredState = TaskState.Shutdown }, running);
        int before = _messages;

        _router.Route(new(1, [.. Assign("small", 3), .. Assign("large", 100), stop]), _now);
        Deliver();

        Assert.Equal(before + 4, _messages);
    }

    private void Run(int seconds, int tasksPerSecond)
    {
        for (int commit = 0; commit < 10 * seconds; commit++)
        {
            _now += TimeSpan.FromMilliseconds(100);
            _router.Route(new(1, Assign("large", tasksPerSecond / 10)), _now);
            _router.WakeDue(_now);
            Deliver();
        }
    }

    private List<StoreChange> Assign(string service, int tasks)
    {
        List<StoreChange> changes = [];
        for (; changes.Count < tasks; _assigned++)
        {
            var pending = new SwarmTask { Id = $"t{_assigned}", ServiceId = service, Status = new() { State = TaskState.Pending } };
            var assigned = new SwarmTask(pending) { NodeId = $"n{_assigned % Nodes}", Status = new() { State = TaskState.Assigned } };
            changes.Add(new(StoreChangeKind.Update, assigned, pending));
        }
        return changes;
    }

    private void Deliver()
    {
        foreach (NodeFeed feed in _feeds.Where(static feed => feed.Changed.Reset()))
        {
            (_messages, _delivered) = (_messages + 1, _delivered + feed.Take(out _).Count);
        }
    }
}
