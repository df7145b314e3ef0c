namespace Skep.Agent.Logs;

/// <summary>How long a node keeps the logs of tasks, and in how much space. Pure.</summary>
/// <param name="Age">Zero keeps none.</param>
/// <param name="SizeBytes">Null for the default share of the disk.</param>
public sealed record LogRetention(TimeSpan Age, long? SizeBytes = null)
{
    public const long MinBytes = 1 << 20;

    private const long MaxDefaultBytes = 10L << 30;
    private const long MaxReserveBytes = 2L << 30;

    // The log that explains why the disk is full must still fit.
    private const long FloorBytes = 8 << 20;

    public static LogRetention Default { get; } = new(TimeSpan.FromDays(7));

    /// <summary>The managers remember a node's logs only that long.</summary>
    public static TimeSpan MaxAge { get; } = TimeSpan.FromDays(30);

    /// <summary>The space that logs may take now. They give way to other data before the disk is full.</summary>
    /// <param name="usedBytes">By the logs.</param>
    public long BudgetBytes(long diskBytes, long freeBytes, long usedBytes)
    {
        long wanted = SizeBytes ?? Math.Min(diskBytes / 20, MaxDefaultBytes);
        long available = usedBytes + freeBytes - Math.Min(diskBytes / 10, MaxReserveBytes);
        return Math.Min(wanted, Math.Max(available, FloorBytes));
    }
}
