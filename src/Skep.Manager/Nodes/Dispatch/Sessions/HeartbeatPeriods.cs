namespace Skep.Manager.Dispatch.Sessions;

/// <summary>Chooses the time until a node's next heartbeat.</summary>
internal static class HeartbeatPeriods
{
    /// <summary>The period grows with the cluster, so that the leader receives no more heartbeats than this.</summary>
    public const int MaxPerSecond = 250;

    /// <summary>The mean period in a cluster with this many nodes.</summary>
    public static TimeSpan Mean(TimeSpan configured, int nodes) =>
        TimeSpan.FromTicks(Math.Max(configured.Ticks, TimeSpan.TicksPerSecond * nodes / MaxPerSecond));

    /// <summary>
    /// The mean plus or minus a random time of at most epsilon. That is limited to a tenth of the mean: <see cref="NodeLiveness"/> needs
    /// all nodes of a partition to be late before the first of them is overdue.
    /// </summary>
    public static TimeSpan Around(TimeSpan mean, TimeSpan epsilon, Random random) =>
        mean + ((epsilon < mean / 10 ? epsilon : mean / 10) * ((2 * random.NextDouble()) - 1));
}
