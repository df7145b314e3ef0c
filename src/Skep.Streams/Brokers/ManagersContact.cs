namespace Skep.Streams.Brokers;

/// <summary>
/// Decides whether a broker has current news from the managers. One thread records their messages, and any thread may ask.
/// </summary>
/// <param name="maxSilence">The longest normal gap between two messages.</param>
internal sealed class ManagersContact(TimeSpan maxSilence)
{
    private const long Never = -1;

    private long _heard = Never;
    private long _staleUntil;

    /// <summary>When the last message came; null before the first.</summary>
    public TimeSpan? LastHeard => Volatile.Read(ref _heard) is not Never and var ticks ? TimeSpan.FromTicks(ticks) : null;

    /// <summary>Records a message from the managers.</summary>
    public void Hear(TimeSpan now)
    {
        // A broker that was frozen first reads the heartbeats that waited in its socket. Only later ones show that it was not fenced.
        if (_heard != Never && now.Ticks - _heard > maxSilence.Ticks)
        {
            Volatile.Write(ref _staleUntil, (now + maxSilence).Ticks);
        }

        Volatile.Write(ref _heard, now.Ticks);
    }

    /// <summary>Whether the last message is recent, and was not delayed.</summary>
    public bool IsCurrent(TimeSpan now)
    {
        long heard = Volatile.Read(ref _heard);
        return heard >= Volatile.Read(ref _staleUntil) && now.Ticks - heard <= maxSilence.Ticks;
    }
}
