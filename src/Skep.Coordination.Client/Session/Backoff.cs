namespace Skep.Coordination.Client.Session;

/// <summary>How long to wait before trying the servers again. The wait is always short, because the session expires otherwise.</summary>
internal static class Backoff
{
    public const int MinMs = 50;
    public const int MaxMs = 1_000;

    /// <param name="round">How often all servers have failed in turn.</param>
    /// <param name="jitter">
    /// A random number from 0 to 1. It keeps clients that lost the same server from returning at the same moment.
    /// </param>
    public static TimeSpan Delay(int round, double jitter)
    {
        int wholeMs = Math.Min(MaxMs, MinMs << Math.Clamp(round - 1, 0, 10));
        return round == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(wholeMs * (0.5 + (jitter / 2)));
    }
}
