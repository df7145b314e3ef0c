namespace Skep.Manager.Dispatch.Sessions;

/// <summary>
/// The time in which this manager could have heard its nodes. It stops while the process is suspended, gets no CPU, or has a backlog of
/// calls, since silence then says nothing about the nodes. The caller passes the time of a monotonic clock. Not thread-safe.
/// </summary>
internal sealed class ListeningClock
{
    /// <summary>How often <see cref="Tick"/> is called.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan MaxInterval = Interval * 1.5;

    private TimeSpan _lastTick;
    private TimeSpan _listened;

    /// <summary>For how long the manager has not been listening; zero if it listened until the last tick.</summary>
    public TimeSpan Pause { get; private set; }

    /// <summary>Starts the ticks, or continues them after the dispatcher did not run.</summary>
    public void Start(TimeSpan now) => (_lastTick, Pause) = (now, TimeSpan.Zero);

    /// <summary>The listening time at a moment after the last tick.</summary>
    public TimeSpan At(TimeSpan now) => _listened + (now - _lastTick < MaxInterval ? now - _lastTick : MaxInterval);

    /// <summary>Counts the time since the last tick, unless this one is late or calls are waiting.</summary>
    /// <returns>The time that was not counted.</returns>
    public TimeSpan Tick(TimeSpan now, bool hasBacklog)
    {
        TimeSpan elapsed = now - _lastTick;
        _lastTick = now;
        if (hasBacklog || elapsed > MaxInterval)
        {
            Pause += elapsed;
            return elapsed;
        }
        _listened += elapsed;
        Pause = TimeSpan.Zero;
        return TimeSpan.Zero;
    }
}
