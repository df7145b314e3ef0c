namespace Skep.Manager.Scheduling;

/// <summary>
/// Waits until changes come no more for a while, so that one round serves many of them, but never longer than a bound
/// (50 ms and 1 s: moby/swarmkit manager/scheduler/scheduler.go). The bound is shorter while rounds are cheap, so that tasks
/// in a steady stream do not wait for a second.
/// </summary>
internal sealed class Debounce(TimeProvider time)
{
    /// <summary>How long it must be quiet.</summary>
    public static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the first change waits at most.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WaitPerUnplaced = TimeSpan.FromMicroseconds(500);

    private long _first;
    private long _last;

    /// <summary>Whether something waits for the next round.</summary>
    public bool IsPending { get; private set; }

    /// <summary>How many tasks the last round could not place; each round tries them again.</summary>
    public int Unplaced { get; set; }

    /// <summary>How long until the round is due; not above zero when it is due now.</summary>
    public TimeSpan Left
    {
        get
        {
            TimeSpan quiet = Gap - time.GetElapsedTime(_last);
            TimeSpan wait = Gap + (WaitPerUnplaced * Unplaced);
            TimeSpan bound = (wait < MaxWait ? wait : MaxWait) - time.GetElapsedTime(_first);
            return quiet < bound ? quiet : bound;
        }
    }

    /// <summary>A change that calls for a round.</summary>
    public void Touch()
    {
        _last = time.GetTimestamp();
        if (!IsPending)
        {
            _first = _last;
            IsPending = true;
        }
    }

    /// <summary>The round has begun.</summary>
    public void Clear() => IsPending = false;
}
