using Skep.DataPlane.Native;
using Skep.DataPlane.Workers;

namespace Skep.DataPlane.Engine;

/// <summary>A worker with its thread.</summary>
internal sealed class WorkerThread : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Thread _thread;

    /// <param name="number">The number in the thread's name.</param>
    /// <param name="core">The core for the thread; null for any.</param>
    public WorkerThread(IBalancerWorker worker, int number, int? core)
    {
        Worker = worker;
        _thread = new Thread(() => Work(core)) { Name = $"worker {number}", IsBackground = true };
    }

    public IBalancerWorker Worker { get; }

    /// <summary>Completes when the thread has ended; fails with the exception that ended it.</summary>
    public Task Ended => _ended.Task;

    public void Start() => _thread.Start();

    public void Stop()
    {
        _stop.Cancel();
        if (_thread.IsAlive)
        {
            _thread.Join();
        }
    }

    /// <summary>Stops the thread and frees the worker's memory. All other workers must have stopped, because they read its flows.</summary>
    public void Dispose()
    {
        Stop();
        Worker.Dispose();
        _stop.Dispose();
    }

    private void Work(int? core)
    {
        try
        {
            if (core is { } one)
            {
                Affinity.PinTo(one);
            }
            Worker.Run(_stop.Token);
            _ended.TrySetResult();
        }
        catch (Exception e)
        {
            _ended.TrySetException(e);
        }
    }
}
