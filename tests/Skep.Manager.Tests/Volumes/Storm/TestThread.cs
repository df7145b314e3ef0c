using System.Collections.Concurrent;
using System.Diagnostics;

namespace Skep.Manager.Tests.Volumes;

/// <summary>
/// Agents run on the thread pool, as in the daemon. Whatever they ask of an engine or a manager is done on the test's own
/// thread, and simulated time advances only while they have nothing to do. So a seed fixes the actions and the faults, but
/// not the order of what agents do within one tick.
/// </summary>
internal sealed class TestThread
{
    private readonly ConcurrentQueue<Action> _requests = new();

    /// <summary>If something else occupies the pool, agents are merely late, as they may be in reality.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs a test on a thread outside the pool.</summary>
    public static Task StartAsync(Action test) =>
        Task.Factory.StartNew(test, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public Task<T> RunAsync<T>(Func<T> request)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _requests.Enqueue(() =>
        {
            try
            {
                done.SetResult(request());
            }
            catch (Exception e) when (e is not Xunit.Sdk.XunitException)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }

    public Task RunAsync(Action request) => RunAsync(() =>
    {
        request();
        return true;
    });

    /// <summary>Serves requests until the agents wait for time to pass.</summary>
    public void Serve()
    {
        for (WaitForPool(); !_requests.IsEmpty; WaitForPool())
        {
            while (_requests.TryDequeue(out Action? request))
            {
                request();
            }
        }
    }

    private void WaitForPool()
    {
        long started = Stopwatch.GetTimestamp();
        while (!IsPoolIdle() && Stopwatch.GetElapsedTime(started) < MaxWait)
        {
            Thread.Yield();
        }
    }

    private static bool IsPoolIdle()
    {
        ThreadPool.GetMaxThreads(out int all, out _);
        ThreadPool.GetAvailableThreads(out int idle, out _);
        return idle == all && ThreadPool.PendingWorkItemCount == 0;
    }
}
