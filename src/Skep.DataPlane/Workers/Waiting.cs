namespace Skep.DataPlane.Workers;

/// <summary>What a worker does when no port had a packet. A value type, so that the compiler makes a separate loop for each.</summary>
public interface IWaitStrategy
{
    /// <summary>Called after a round without packets.</summary>
    /// <param name="idleRounds">The number of consecutive rounds without packets, including this one.</param>
    /// <returns>
    /// Whether the worker should sleep until a port's descriptor is readable. Ports without a descriptor are polled every two milliseconds.
    /// </returns>
    bool Wait(long idleRounds);
}

/// <summary>Polls again immediately: the shortest delay, but it always uses a whole core.</summary>
public readonly struct BusyWait : IWaitStrategy
{
    public bool Wait(long idleRounds)
    {
        Thread.SpinWait(1);
        return false;
    }
}

/// <summary>Yields the core to other threads; uses a whole core if no other thread needs it.</summary>
public readonly struct YieldWait : IWaitStrategy
{
    public bool Wait(long idleRounds)
    {
        Thread.Yield();
        return false;
    }
}

/// <summary>Polls again for some rounds, and then sleeps: uses almost no processor time without traffic.</summary>
public readonly struct AdaptiveSleep : IWaitStrategy
{
    private const int SpinRounds = 200;

    public bool Wait(long idleRounds)
    {
        if (idleRounds > SpinRounds)
        {
            return true;
        }
        Thread.SpinWait(8);
        return false;
    }
}
