namespace Skep.Streams.Mirrors;

/// <summary>Keeps one task running for each of a changing set of keys. Not thread-safe.</summary>
/// <param name="run">Runs until it is canceled.</param>
/// <param name="onUnexpected">Gets the exception of a task that has failed. The next <see cref="Keep"/> restarts it.</param>
internal sealed class Workers<TKey>(Func<TKey, CancellationToken, Task> run, Action<Exception> onUnexpected) : IAsyncDisposable
    where TKey : notnull
{
    private readonly Dictionary<TKey, (Task Task, CancellationTokenSource Stop)> _running = [];

    /// <summary>Starts the tasks that are missing, and cancels those of other keys.</summary>
    public void Keep(IReadOnlyCollection<TKey> wanted)
    {
        foreach ((TKey key, (Task task, CancellationTokenSource stop)) in _running)
        {
            if (task.IsCompleted)
            {
                _running.Remove(key);
                stop.Dispose();
            }
            else if (!wanted.Contains(key))
            {
                stop.Cancel();
            }
        }

        foreach (TKey key in wanted.Where(k => !_running.ContainsKey(k)))
        {
            var stop = new CancellationTokenSource();
            _running[key] = (RunAsync(key, stop.Token), stop);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Keep([]);
        foreach ((Task task, CancellationTokenSource stop) in _running.Values)
        {
            await task;
            stop.Dispose();
        }

        _running.Clear();
    }

    private async Task RunAsync(TKey key, CancellationToken ct)
    {
        try
        {
            // The caller's other keys do not wait for a task that finds its data ready.
            await Task.Yield();
            await run(key, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // It is no longer wanted.
        }
        catch (Exception e)
        {
            onUnexpected(e);
        }
    }
}
