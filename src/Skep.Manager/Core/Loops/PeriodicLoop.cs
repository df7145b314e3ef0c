using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;

namespace Skep.Manager.Loops;

/// <summary>Repeats a step. A slow step runs less often, so that it takes a small share of a busy manager's time.</summary>
/// <param name="begin">Returns the step, with fresh state, each time the loop starts.</param>
internal sealed class PeriodicLoop(TimeSpan interval, Func<Func<CancellationToken, Task>> begin, TimeProvider time, ILogger logger)
    : ManagerLoop(time, logger)
{
    private const int PausePerWork = 20;

    private static readonly TimeSpan MaxExtraPause = TimeSpan.FromSeconds(10);

    public static TimeSpan ExtraPauseAfter(TimeSpan work) => work * PausePerWork < MaxExtraPause ? work * PausePerWork : MaxExtraPause;

    protected override async Task RunAsync(CancellationToken ct)
    {
        Func<CancellationToken, Task> step = begin();
        for (TimeSpan extra = TimeSpan.Zero; ;)
        {
            await Task.Delay(interval + extra, Time, ct);
            long started = Time.GetTimestamp();
            Task running = step(ct);
            extra = ExtraPauseAfter(Time.GetElapsedTime(started));
            await running;
        }
    }
}
