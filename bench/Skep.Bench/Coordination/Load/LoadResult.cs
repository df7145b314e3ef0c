namespace Skep.Bench.Coordination;

/// <summary>One result line of a load client. Fields that a mode does not report are 0.</summary>
/// <param name="Count">Successful responses.</param>
/// <param name="Seconds">The duration.</param>
/// <param name="Errors">Error responses, or lost sessions.</param>
/// <param name="GapMs">The longest time between two responses.</param>
/// <param name="CpuSeconds">The client's own CPU time.</param>
/// <param name="Histogram">A histogram of latencies in microseconds.</param>
internal sealed record LoadResult(long Count, double Seconds, long Errors, double GapMs, double CpuSeconds, long[][]? Histogram)
{
    public double PerSecond => Count / Seconds;

    /// <summary>Merges the results of concurrent clients.</summary>
    public static LoadResult Together(IReadOnlyCollection<LoadResult> results) => new(
        results.Sum(static r => r.Count),
        results.Max(static r => r.Seconds),
        results.Sum(static r => r.Errors),
        results.Min(static r => r.GapMs),
        results.Sum(static r => r.CpuSeconds),
        [.. results.SelectMany(static r => r.Histogram!).GroupBy(static b => b[0], static b => b[1]).OrderBy(static g => g.Key).Select(
            static g => (long[])[g.Key, g.Sum()])]);

    public double PercentileMs(double part)
    {
        double left = part * Count;
        foreach (long[] bucket in Histogram!)
        {
            left -= bucket[1];
            if (left <= 0)
            {
                return bucket[0] / 1000.0;
            }
        }
        return 0;
    }
}

/// <summary>The result of opening many sessions.</summary>
/// <param name="Open">How many are open.</param>
/// <param name="Seconds">How long it took to open them.</param>
/// <param name="Errors">How many were lost.</param>
internal sealed record SessionResult(int Open, double Seconds, int Errors);

/// <summary>The number of watches that a write fired, and the delay until the last event.</summary>
internal sealed record WatchResult(int Count, double IssueToLastUs, double AnswerToLastUs);
