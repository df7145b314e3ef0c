namespace Skep.Linux;

/// <summary>Exponential backoff: the delay doubles after each failure, up to a maximum.</summary>
public static class Backoff
{
    /// <summary>The delay after a number of consecutive failures.</summary>
    /// <param name="failures">1 for the first failure.</param>
    public static TimeSpan After(int failures, TimeSpan first, TimeSpan longest)
    {
        // Computed as a double: 30 doublings can overflow a TimeSpan.
        double ticks = first.Ticks * Math.Pow(2, Math.Max(0, failures - 1));
        return ticks < longest.Ticks ? TimeSpan.FromTicks((long)ticks) : longest;
    }

    /// <summary>The delay after the previous one.</summary>
    public static TimeSpan Next(TimeSpan wait, TimeSpan longest) => After(2, wait, longest);
}
