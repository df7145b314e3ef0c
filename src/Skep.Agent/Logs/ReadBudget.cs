namespace Skep.Agent.Logs;

/// <summary>A token bucket for one task's log. Reading a log costs the engine more than writing it did. Pure.</summary>
internal sealed class ReadBudget
{
    public const int BytesPerSecond = 2 << 20;

    // More than the 30 MiB that an engine keeps by default.
    private const int BurstBytes = 64 << 20;

    private const int LineCostBytes = 64;

    private double _bytes = BurstBytes;
    private TimeSpan _at;

    /// <param name="now">Since the first line.</param>
    /// <returns>False if the task logs too fast.</returns>
    public bool TrySpend(int lineBytes, TimeSpan now)
    {
        _bytes = Math.Min(BurstBytes, _bytes + ((now - _at).TotalSeconds * BytesPerSecond)) - lineBytes - LineCostBytes;
        _at = now;
        return _bytes >= 0;
    }
}
