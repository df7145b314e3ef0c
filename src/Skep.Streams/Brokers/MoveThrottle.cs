using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>How fast this broker copies partitions that move to it. Replicas that are in sync, and clients, have no such bound.</summary>
/// <param name="bytesPerSecond">The rate for all of them together.</param>
/// <param name="clock">The time since the broker's process began.</param>
/// <param name="room">Tells the room on the disk.</param>
internal sealed class MoveThrottle(long bytesPerSecond, Func<TimeSpan> clock, Func<DiskCapacity> room)
{
    // The managers soon find another broker for the copy.
    private static readonly TimeSpan FullPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private TimeSpan _free;

    /// <summary>Records of a partition that moves have come.</summary>
    public void Take(int bytes)
    {
        lock (_gate)
        {
            TimeSpan now = clock();
            _free = (_free > now ? _free : now) + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
        }
    }

    /// <summary>How long to wait before the next records are asked for; zero or less for not at all.</summary>
    public TimeSpan Wait()
    {
        if (room().IsLow)
        {
            return FullPause;
        }

        lock (_gate)
        {
            return _free - clock();
        }
    }
}
