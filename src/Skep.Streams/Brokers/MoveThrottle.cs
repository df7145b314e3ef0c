using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>
/// Limits the rate at which this broker copies partitions that move to it. In-sync replicas and clients are not throttled.
/// </summary>
/// <param name="bytesPerSecond">The rate for all of them together.</param>
/// <param name="clock">The time since the broker's process began.</param>
/// <param name="capacity">Returns the disk's capacity.</param>
internal sealed class MoveThrottle(long bytesPerSecond, Func<TimeSpan> clock, Func<DiskCapacity> capacity)
{
    // The managers soon find another broker for the replica.
    private static readonly TimeSpan FullPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private TimeSpan _free;

    /// <summary>Counts received bytes of a moving partition.</summary>
    public void Take(int bytes)
    {
        lock (_gate)
        {
            TimeSpan now = clock();
            _free = (_free > now ? _free : now) + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
        }
    }

    /// <summary>How long to wait before the next fetch; zero or less for no wait.</summary>
    public TimeSpan Wait()
    {
        if (capacity().IsLow)
        {
            return FullPause;
        }

        lock (_gate)
        {
            return _free - clock();
        }
    }
}
