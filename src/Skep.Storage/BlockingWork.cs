namespace Skep.Storage;

/// <summary>Runs long file I/O on a thread of its own, so that the thread pool stays free for heartbeats.</summary>
public static class BlockingWork
{
    public static Task RunAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
