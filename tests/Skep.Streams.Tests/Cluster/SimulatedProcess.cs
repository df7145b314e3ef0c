namespace Skep.Streams.Tests.Cluster;

/// <summary>One run of a daemon. Its awaits and timers continue through the scheduler, so it can be frozen and killed.</summary>
internal sealed class SimulatedProcess : SynchronizationContext
{
    private static readonly DateTimeOffset Epoch = DateTimeOffset.FromUnixTimeMilliseconds(Brokers.Batches.NowMs);

    private readonly Scheduler _scheduler;
    private readonly List<Action> _deferred = [];

    public SimulatedProcess(Scheduler scheduler, string machine) => (_scheduler, Machine, Time) = (scheduler, machine, new Clock(this));

    public string Machine { get; }

    public TimeProvider Time { get; }

    public bool IsFrozen { get; private set; }

    public bool IsDead { get; private set; }

    /// <summary>Whether it died with its machine, so that nobody closes its connections.</summary>
    public bool DiedSilently { get; private set; }

    public bool Runs => !IsDead && !IsFrozen;

    public override void Post(SendOrPostCallback d, object? state) => _scheduler.After(TimeSpan.Zero, this, () => d(state));

    /// <summary>Runs an action in this process: now, when it thaws, or never.</summary>
    public void Run(Action action)
    {
        if (IsFrozen)
        {
            _deferred.Add(action);
        }
        else if (!IsDead)
        {
            SynchronizationContext? outer = Current;
            SetSynchronizationContext(this);
            try
            {
                action();
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        }
    }

    public void Freeze() => IsFrozen = !IsDead;

    public void Thaw()
    {
        IsFrozen = false;
        _deferred.ForEach(action => _scheduler.After(TimeSpan.Zero, this, action));
        _deferred.Clear();
    }

    public void Kill(bool isSilent) => (IsDead, IsFrozen, DiedSilently) = (true, false, isSilent);

    private sealed class Clock(SimulatedProcess process) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => process._scheduler.Now.Ticks;

        public override DateTimeOffset GetUtcNow() => Epoch + process._scheduler.Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new Timer(process, () => callback(state));
            timer.Change(dueTime, period);
            return timer;
        }
    }

    private sealed class Timer(SimulatedProcess process, Action callback) : ITimer
    {
        private int _generation;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            int generation = ++_generation;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                process._scheduler.After(dueTime, process, () =>
                {
                    if (generation == _generation)
                    {
                        Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                        callback();
                    }
                });
            }

            return true;
        }

        public void Dispose() => _generation++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
