namespace Skep.Manager.Scheduling;

/// <summary>
/// Waits for a quiet period so that one round covers many changes, up to a maximum delay (50 ms and 1 s: moby/swarmkit
/// manager/scheduler/scheduler.go). The maximum is shorter while rounds are cheap, so that a steady stream of tasks is not delayed by 1 s.
/// An idle scheduler does not wait at all.
/// </summary>
internal sealed class Debounce(TimeProvider time)
{
    /// <summary>The quiet period.</summary>
    public static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum delay of the first change.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WaitPerUnplaced = TimeSpan.FromMicroseconds(500);
    private static readonly TimeSpan RestPerTask = TimeSpan.FromMilliseconds(2);

    private TimeSpan _rest;
    private long _first;
    private long _last;
    private long? _decidedAt;

    /// <summary>Whether something waits for the next round.</summary>
    public bool IsPending { get; private set; }

    /// <summary>How many tasks the last round could not place; each round tries them again.</summary>
    public int Unplaced { get; set; }

    /// <summary>The time until the next round; zero or less if it is due.</summary>
    public TimeSpan Left
    {
        get
        {
            if (Unplaced == 0)
            {
                return _decidedAt is { } decided ? _rest - time.GetElapsedTime(decided) : TimeSpan.Zero;
            }
            TimeSpan quiet = Gap - time.GetElapsedTime(_last);
            TimeSpan wait = Gap + (WaitPerUnplaced * Unplaced);
            TimeSpan bound = (wait < MaxWait ? wait : MaxWait) - time.GetElapsedTime(_first);
            return quiet < bound ? quiet : bound;
        }
    }

    /// <summary>Records a change that requires a round.</summary>
    public void Touch()
    {
        _last = time.GetTimestamp();
        if (!IsPending)
        {
            _first = _last;
            IsPending = true;
        }
    }

    /// <summary>Records a round that had tasks to place. Few tasks are no burst, so the next round follows sooner.</summary>
    public void NoteWork(int tasks) => (_decidedAt, _rest) = (time.GetTimestamp(), RestPerTask * tasks < Gap ? RestPerTask * tasks : Gap);

    /// <summary>Records the start of a round.</summary>
    public void Clear() => IsPending = false;
}
