using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Skep.Agent.Tasks;

/// <summary>Runs work that its caller does not await, and logs its failures.</summary>
internal sealed class BackgroundWork(ILogger logger, CancellationToken stopping)
{
    private readonly ConcurrentDictionary<Task, byte> _running = new();

    public IEnumerable<Task> Running => _running.Keys;

    public void Run(Func<Task> work) => _ = RunAsync(work);

    public Task RunAsync(Func<Task> work)
    {
        var task = Task.Run(() => LogFailureAsync(work), CancellationToken.None);
        _running[task] = 0;
        _ = task.ContinueWith(done => _running.TryRemove(done, out _), TaskScheduler.Default);
        return task;
    }

    private async Task LogFailureAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The node is stopping; the rest is done after its next start.
        }
        catch (Exception e)
        {
            TaskLog.BackgroundFailed(logger, e.Message);
        }
    }
}
