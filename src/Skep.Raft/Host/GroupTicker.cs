using Skep.Raft.Transport;

namespace Skep.Raft;

/// <summary>
/// Ticks the groups of a process with one timer. Groups that are due at the same moment are ticked one after another on one thread. So
/// their messages to a peer leave in one write, and an idle machine wakes up once for all of them.
/// </summary>
/// <remarks>
/// Timers and turns wait in the thread pool's queue, which is seconds long when thousands of nodes connect together. So a standby thread
/// runs what is left waiting. Otherwise each new leader would fall silent under that load, and be replaced.
/// </remarks>
internal sealed class GroupTicker : IDisposable
{
    private const long Never = long.MaxValue;

    /// <summary>When one group has used the thread for this long, the others get threads of their own.</summary>
    private const int TimeSliceMs = 5;

    /// <summary>The standby thread's polling period: several times per election timeout.</summary>
    private const int StandbyPeriodMs = 100;

    private readonly TimeProvider _time;
    private readonly RaftTransport _transport;
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private readonly long _startTimestamp;
    private Ticked[] _groups = [];
    private long _armedMs = Never;
    private volatile bool _isDisposed;

    public GroupTicker(TimeProvider time, RaftTransport transport)
    {
        (_time, _transport, _startTimestamp) = (time, transport, time.GetTimestamp());
        _timer = time.CreateTimer(static me => ((GroupTicker)me!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        // Other clocks fire their timers themselves.
        if (time == TimeProvider.System)
        {
            new Thread(StandBy) { IsBackground = true, Name = "raft standby" }.Start();
        }
    }

    /// <summary>The clock by which groups are due.</summary>
    public long NowMs => (long)_time.GetElapsedTime(_startTimestamp).TotalMilliseconds;

    /// <summary>Adds a group, which is ticked at the time that it sets.</summary>
    /// <param name="tick">Gets whether it may use this thread.</param>
    /// <param name="work">The group's turns.</param>
    public Ticked Add(Action<bool> tick, SerialWork? work = null)
    {
        var added = new Ticked(this, tick, work);
        lock (_gate)
        {
            _groups = [.. _groups, added];
        }

        return added;
    }

    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private void StandBy()
    {
        while (!_isDisposed)
        {
            if (Volatile.Read(ref _armedMs) < NowMs - TimeSliceMs)
            {
                Tick();
            }
            foreach (Ticked group in Volatile.Read(ref _groups))
            {
                group.Work?.RunQueued();
            }
            Thread.Sleep(StandbyPeriodMs);
        }
    }

    private void Remove(Ticked group)
    {
        lock (_gate)
        {
            _groups = [.. _groups.Where(g => g != group)];
        }
    }

    private void Due(Ticked group, long atMs)
    {
        lock (_gate)
        {
            // A tick that is due already is in progress.
            if (group.DueMs > NowMs)
            {
                group.DueMs = atMs;
                if (atMs < _armedMs)
                {
                    Arm(atMs);
                }
            }
        }
    }

    private void Tick()
    {
        Ticked[] due;
        long now = NowMs;
        lock (_gate)
        {
            due = [.. _groups.Where(g => g.DueMs <= now)];
            foreach (Ticked group in due)
            {
                group.DueMs = Never;
            }

            Arm(_groups.Select(static g => g.DueMs).DefaultIfEmpty(Never).Min());
        }

        using DelayedFlush together = _transport.DelayFlush();
        foreach (Ticked group in due)
        {
            group.Tick(NowMs - now < TimeSliceMs);
        }
    }

    private void Arm(long atMs)
    {
        _armedMs = atMs;
        _timer.Change(
            atMs == Never ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(Math.Max(1, atMs - NowMs)), Timeout.InfiniteTimeSpan);
    }

    /// <summary>A group that is ticked until this is disposed of.</summary>
    internal sealed class Ticked(GroupTicker ticker, Action<bool> tick, SerialWork? work) : IDisposable
    {
        private long _dueMs = Never;

        /// <summary>When it is ticked next.</summary>
        public long DueMs
        {
            get => Volatile.Read(ref _dueMs);
            set => Volatile.Write(ref _dueMs, value);
        }

        /// <summary>Whether it was ticked and has not set the time of its next tick.</summary>
        public bool IsSpent => DueMs == Never;

        public Action<bool> Tick => tick;

        public SerialWork? Work => work;

        /// <summary>Sets the time of its next tick, in place of the one set before.</summary>
        public void Due(long atMs) => ticker.Due(this, atMs);

        public void Dispose() => ticker.Remove(this);
    }
}
