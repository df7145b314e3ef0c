namespace Skep.TestCluster;

/// <summary>Waits for what a cluster will come to, and names what it waited for when it does not.</summary>
internal static class Wait
{
    private const int MinIntervalMs = 100;
    private const int MaxIntervalMs = 500;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    /// <param name="phase">What is waited for, as it is told when it does not come.</param>
    /// <param name="isSo">Whether it has come; an exception counts as not yet.</param>
    /// <param name="state">What there is instead, for the message.</param>
    public static async Task Until(string phase, Func<Task<bool>> isSo, Func<Task<string>>? state = null, TimeSpan? timeout = null)
    {
        TimeSpan limit = timeout ?? Timeout;
        Exception? last = null;
        long start = TimeProvider.System.GetTimestamp();
        do
        {
            try
            {
                if (await isSo())
                {
                    return;
                }
                last = null;
            }
            catch (Exception e) when (e is not Xunit.Sdk.XunitException && !e.GetType().Name.Contains("Skip", StringComparison.Ordinal))
            {
                last = e;
            }

            // Most checks start a process, so long waits poll less often and leave the CPU to the daemons.
            double waitedMs = TimeProvider.System.GetElapsedTime(start).TotalMilliseconds;
            await Task.Delay((int)Math.Clamp(waitedMs / 10, MinIntervalMs, MaxIntervalMs), TestContext.Current.CancellationToken);
        }
        while (TimeProvider.System.GetElapsedTime(start) < limit);
        string instead = state is null ? "" : "; instead:\n" + await state();
        throw new TimeoutException($"timed out after {limit.TotalSeconds:0} s: {phase}{instead}", last);
    }

    public static Task Until(string phase, Func<bool> isSo) => Until(phase, () => Task.FromResult(isSo()));
}
