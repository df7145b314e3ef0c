using Skep.Streams.Brokers;
using Skep.Streams.Sending;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Runs all simulated processes on one thread, in simulated time. The seed decides everything.</summary>
internal sealed class Scheduler(int seed)
{
    private readonly PriorityQueue<(SimulatedProcess? Process, Action Action), (TimeSpan Time, long Order)> _events = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private long _order;
    private volatile bool _hasEscaped;

    public Random Random { get; } = new(seed);

    public TimeSpan Now { get; private set; }

    /// <summary>How many events were scheduled. Two runs of a seed have the same number.</summary>
    public long Events => _order;

    /// <summary>Runs an action later, within a process or outside all.</summary>
    public void After(TimeSpan delay, SimulatedProcess? process, Action action)
    {
        if (Environment.CurrentManagedThreadId != _thread)
        {
            _hasEscaped = true;
            return;
        }

        _events.Enqueue((process, action), (Now + delay, _order++));
    }

    public TimeSpan Between(double leastMs, double maxMs) =>
        TimeSpan.FromMilliseconds(leastMs + (Random.NextDouble() * (maxMs - leastMs)));

    public void Run(double seconds) => RunUntil(static () => false, seconds);

    /// <returns>Whether the condition, which is looked at every 50 ms, came true in time.</returns>
    public bool RunUntil(Func<bool> condition, double seconds)
    {
        for (TimeSpan end = Now + TimeSpan.FromSeconds(seconds); !condition();)
        {
            if (Now >= end)
            {
                return false;
            }

            TimeSpan next = Now + TimeSpan.FromMilliseconds(Math.Min(50, Math.Max(1, (end - Now).TotalMilliseconds)));
            while (_events.TryPeek(out (SimulatedProcess? Process, Action Action) due, out (TimeSpan Time, long) at) && at.Time <= next)
            {
                _events.Dequeue();
                Now = at.Time;
                Execute(due.Process, due.Action);
            }

            Now = next;
            Assert.False(_hasEscaped, "code ran on another thread, so the seed does not decide the run");
        }

        return true;
    }

    private static void Execute(SimulatedProcess? process, Action action)
    {
        if (process is null)
        {
            action();
            return;
        }

        process.Run(action);
        using var leftovers = Outgoing.Defer();
        Assert.True(Outgoing.IsEmpty || process.IsDead, $"{process.Machine} had something to send, and did not");
    }
}
