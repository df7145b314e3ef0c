using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Balancing.Neighbors;

/// <summary>
/// A host in one of the own subnets, with its Ethernet address if it is known. Workers and configurations share these objects.
/// </summary>
public sealed class Neighbor(IpAddr address, int port)
{
    private const int ProbesUntilSilent = 10;

    private int _unansweredProbes;
    private long _mac;
    private long _confirmedMs = long.MinValue;
    private long _probedMs = long.MinValue;

    public IpAddr Address { get; } = address;

    /// <summary>The port that leads to it.</summary>
    public int Port { get; } = port;

    /// <summary>Its Ethernet address; 0 if it is unknown.</summary>
    public MacAddress Mac => new((ulong)Volatile.Read(ref _mac));

    internal bool IsKnown => Volatile.Read(ref _mac) != 0;

    /// <summary>Whether it has stopped replying. Its address stays in use, because an overloaded port loses replies too.</summary>
    internal bool IsSilent => Volatile.Read(ref _unansweredProbes) >= ProbesUntilSilent;

    internal void Learn(MacAddress mac, long nowMs)
    {
        Volatile.Write(ref _unansweredProbes, 0);
        Volatile.Write(ref _mac, (long)mac.Value);
        Volatile.Write(ref _confirmedMs, nowMs);
    }

    /// <summary>
    /// Whether to resolve its Ethernet address now: every second while it is unknown, and otherwise in time to confirm it within
    /// <paramref name="confirmEveryMs"/>.
    /// </summary>
    internal bool ShouldProbe(long nowMs, long probeEveryMs, long confirmEveryMs)
    {
        long confirmed = Volatile.Read(ref _confirmedMs), asked = Volatile.Read(ref _probedMs);
        bool stale = confirmed == long.MinValue || nowMs - confirmed >= confirmEveryMs;
        if (!stale || (asked != long.MinValue && nowMs - asked < probeEveryMs))
        {
            return false;
        }
        Volatile.Write(ref _probedMs, nowMs);
        Interlocked.Increment(ref _unansweredProbes);
        return true;
    }
}
