using Skep.Manager.Dispatch;
using Skep.Manager.Dispatch.Sessions;

namespace Skep.Manager.Tests.Dispatch;

/// <summary>Nodes send heartbeats when they are told to, and retry every second. Times are in seconds.</summary>
public sealed class Nodes_that_fall_silent_together
{
    private const double Cut = 30;

    private readonly Dictionary<int, double> _downAt = [];
    private readonly HashSet<int> _everHeld = [];
    private NodeSessions _sessions = new(new DispatcherOptions(), new Random(1));

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(1, 2, 1)]
    [InlineData(3, 4, 2)]
    [InlineData(3, 1_000, 500)]
    public void Are_down_after_the_grace_period_if_they_are_one_or_at_most_half_of_the_workers(int managers, int workers, int dead)
    {
        Run(managers, workers, seconds: 60, (node, at) => at < Cut || node < managers || node >= managers + dead);

        Assert.Equal(dead, _downAt.Count);
        Assert.All(_downAt.Values, static at => Assert.InRange(at, Cut + 8, Cut + 17));
        Assert.Empty(_everHeld);
    }

    [Theory]
    [InlineData(1, 2, 5)]
    [InlineData(3, 2, 5)]
    [InlineData(3, 7, 5)]
    [InlineData(1, 3, 1)]
    [InlineData(1, 3, 12)]
    public void Are_all_held_if_they_are_most_workers_whatever_the_phases_of_their_heartbeats(int managers, int workers, double period)
    {
        for (int seed = 0; seed < 200; seed++)
        {
            _sessions = new(new DispatcherOptions { HeartbeatPeriod = TimeSpan.FromSeconds(period) }, new Random(seed));
            _everHeld.Clear();
            double cut = Cut + (seed * period / 200);

            Run(managers, workers, seconds: 120, (node, at) => node < managers || at < cut || at >= cut + 60);

            Assert.Empty(_downAt);
            Assert.Equal(workers, _everHeld.Count);
            Assert.Empty(_sessions.Held(TimeSpan.FromSeconds(120)).NodeIds);
        }
    }

    [Fact]
    public void Are_held_if_they_are_the_only_manager_and_its_only_worker()
    {
        Run(managers: 1, workers: 1, seconds: 120, static (_, at) => at < Cut);

        Assert.Empty(_downAt);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(13)]
    [InlineData(60)]
    public void Are_not_down_if_they_return_many_seconds_apart(double partition)
    {
        Run(managers: 1, workers: 7, seconds: 250, (node, at) => node == 0 || at < Cut || at >= ReturnOf(node));

        double ReturnOf(int node) => Cut + partition + (node > 4 ? node * 4 : 0);

        Assert.Empty(_downAt);
    }

    [Fact]
    public void Are_not_down_if_thousands_return_slowly()
    {
        Run(managers: 0, workers: 5_000, seconds: 400, static (node, at) => at < Cut || at >= 100 + (node / 20));

        Assert.Empty(_downAt);
    }

    [Fact]
    public void Delay_a_dead_node_until_30_seconds_after_the_last_of_the_others_is_back()
    {
        Run(managers: 1, workers: 5, seconds: 200, static (node, at) => node == 0 || at < Cut || (node > 1 && at >= 90));

        Assert.Equal(1, Assert.Single(_downAt).Key);
        Assert.InRange(_downAt[1], 120, 122);
    }

    [Fact]
    public void Do_not_delay_a_node_that_dies_after_their_return()
    {
        Run(managers: 1, workers: 5, seconds: 200, static (node, at) => node == 0 || at < Cut || (at >= 90 && (node > 1 || at < 100)));

        Assert.InRange(Assert.Single(_downAt).Value, 100 + 8, 100 + 17);
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(1_200, 3)]
    public void Go_down_at_a_limited_rate_after_ten_minutes(int workers, int perSecond)
    {
        Run(managers: 1, workers, seconds: 1_700, static (node, at) => node == 0 || at < Cut);

        Assert.Equal(workers, _downAt.Count);
        Assert.InRange(_downAt.Values.Min(), Cut + 600 + 8, Cut + 600 + 17);
        Assert.Equal(perSecond, _downAt.Values.CountBy(static at => (int)at).Max(static second => second.Value));
    }

    [Fact]
    public void Hide_a_dead_node_no_longer_than_the_timeout_if_they_come_and_go()
    {
        _sessions.Configure(TimeSpan.Zero, TimeSpan.FromMinutes(2));

        Run(managers: 0, workers: 10, seconds: 400, static (node, at) => at < Cut || (node > 0 && at % 25 < 5));

        Assert.Equal(0, Assert.Single(_downAt).Key);
        Assert.InRange(_downAt[0], Cut + 120, Cut + 120 + 17);
    }

    [Theory]
    [InlineData(1_000, 5)]
    [InlineData(5_000, 20)]
    public void Get_a_heartbeat_period_that_grows_with_their_number(int nodes, double period)
    {
        Run(managers: 0, nodes, seconds: 1, static (_, _) => true);

        Assert.InRange(_sessions.Heartbeat("0", "session", TimeSpan.FromSeconds(1)).TotalSeconds, period - 0.5, period + 0.5);
    }

    private void Run(int managers, int workers, int seconds, Func<int, double, bool> isHeard)
    {
        string[] ids = [.. Enumerable.Range(0, managers + workers).Select(static n => $"{n}")];
        HashSet<string> managerIds = [.. ids.Take(managers)];
        Array.ForEach(ids, id => _sessions.Begin(id, "session", TimeSpan.Zero));
        double[] due = [.. ids.Select((id, node) => _sessions.Heartbeat(id, "session", TimeSpan.Zero).TotalSeconds * (node * 0.41 % 1))];
        for (double now = 0.5; now <= seconds; now += 0.5)
        {
            for (int node = 0; node < ids.Length; node++)
            {
                while (due[node] <= now && !_downAt.ContainsKey(node))
                {
                    var at = TimeSpan.FromSeconds(due[node]);
                    due[node] += isHeard(node, due[node]) ? _sessions.Heartbeat(ids[node], "session", at).TotalSeconds : 1;
                }
            }
            SilenceCheck check = _sessions.Tick(TimeSpan.FromSeconds(now), hasBacklog: false, managerIds);
            _everHeld.UnionWith(check.Changed.Select(int.Parse));
            foreach ((string id, _) in check.Down)
            {
                _downAt[int.Parse(id)] = now;
            }
        }
    }
}
