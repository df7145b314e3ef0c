namespace Skep.Streams;

/// <summary>Every await in this project keeps its synchronization context, so that the simulation decides when each node runs.</summary>
internal static class Waits
{
    /// <summary>Awaits a task whose timeout or cancellation is expected, without throwing.</summary>
    public static System.Runtime.CompilerServices.ConfiguredTaskAwaitable Quietly(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>
    /// Awaits a response, which becomes null at a timeout or cancellation. Task.WaitAsync would continue on the thread pool for a source
    /// with asynchronous continuations.
    /// </summary>
    public static async Task<T?> OrNullAfterAsync<T>(
        this TaskCompletionSource<T?> response, TimeSpan timeout, TimeProvider time, CancellationToken ct = default)
        where T : class
    {
        static void GiveUp(object? source) => ((TaskCompletionSource<T?>)source!).TrySetResult(null);
        using ITimer timer = time.CreateTimer(GiveUp, response, timeout, Timeout.InfiniteTimeSpan);
        using CancellationTokenRegistration cancel = ct.Register(GiveUp, response);
        return await response.Task;
    }
}
