using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Skep.Testing;

/// <summary>Waits for a condition that no event announces. A timeout names what did not happen.</summary>
public static class Poll
{
    private const int MaxIntervalMs = 200;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public static async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            ThrowIfTimedOut(waited, what);

            // Short waits end promptly, and long ones leave the CPU to what they wait for.
            int intervalMs = (int)Math.Clamp(waited.ElapsedMilliseconds / 10, 1, MaxIntervalMs);
            await Task.Delay(intervalMs, TestContext.Current.CancellationToken);
        }
    }

    public static Task UntilAsync(string what, Func<bool> condition) =>
        UntilAsync(what, () => Task.FromResult(condition()));

    public static Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        UntilAsync(what, condition);

    /// <summary>Spins on this thread, for a condition that does the work itself, such as receiving from a port.</summary>
    public static void Until(string what, Func<bool> condition)
    {
        var waited = Stopwatch.StartNew();
        while (!condition())
        {
            ThrowIfTimedOut(waited, what);
            Thread.Yield();
        }
    }

    private static void ThrowIfTimedOut(Stopwatch waited, string what)
    {
        if (waited.Elapsed > Timeout)
        {
            throw new TimeoutException($"timed out after {Timeout.TotalSeconds:0} s: {what}");
        }
    }
}
