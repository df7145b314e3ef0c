using System.Runtime.CompilerServices;

namespace Skep.Raft;

/// <summary>
/// Runs work in turns, one at a time. A caller with input requests a turn on the thread pool, or runs it on its own thread to save a thread
/// switch. A request during a turn causes another turn.
/// </summary>
/// <param name="turn">Does all pending work; false if this was the last turn.</param>
internal sealed class SerialWork(Func<ValueTask<bool>> turn) : IThreadPoolWorkItem
{
    private const int Idle = 0;
    private const int Taken = 1;
    private const int Requested = 2;

    /// <summary>The most consecutive turns on a caller's thread, which has other work.</summary>
    private const int MaxLent = 4;

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _state;

    // Whether a turn is waiting for a thread, and the continuation of one that is. The first thread to take either runs it.
    private bool _isQueued;
    private Action? _continuation;

    /// <summary>Completes with the last turn.</summary>
    public Task Ended => _ended.Task;

    /// <summary>
    /// How many entries this turn may apply on the thread that it runs on; more are applied on a thread of the pool, and the turn resets
    /// this there. Read and written in turns only.
    /// </summary>
    public int MaxApplied { get; set; }

    /// <summary>Requests a turn that begins after this call.</summary>
    public void Request()
    {
        if (Interlocked.Exchange(ref _state, Requested) == Idle)
        {
            // This thread checks that queue first, and is awake.
            Queue(preferLocal: true);
        }
    }

    /// <summary>As <see cref="Request"/>, on this thread unless another has a turn.</summary>
    /// <param name="maxApplied">See <see cref="MaxApplied"/>.</param>
    public void RunHere(int maxApplied)
    {
        if (Interlocked.Exchange(ref _state, Requested) == Idle)
        {
            _ = RunAsync(MaxLent, maxApplied);
        }
    }

    /// <summary>Runs work that is waiting for the thread pool on this thread, if there is any.</summary>
    public void RunQueued() => RunQueued(MaxLent);

    /// <summary>Awaited in a turn, to release the current thread and continue on the thread pool.</summary>
    public ThreadChange ChangeThread() => new(this);

    void IThreadPoolWorkItem.Execute() => RunQueued(int.MaxValue);

    private void Queue(bool preferLocal)
    {
        Volatile.Write(ref _isQueued, true);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal);
    }

    private void RunQueued(int turns)
    {
        if (Interlocked.Exchange(ref _isQueued, false))
        {
            _ = RunAsync(turns, int.MaxValue);
        }
        else
        {
            Interlocked.Exchange(ref _continuation, null)?.Invoke();
        }
    }

    private async Task RunAsync(int turns, int maxApplied)
    {
        MaxApplied = maxApplied;
        for (; turns > 0; turns--)
        {
            Interlocked.Exchange(ref _state, Taken);
            if (!await turn())
            {
                // It stays taken.
                _ended.TrySetResult();
                return;
            }

            if (Interlocked.CompareExchange(ref _state, Idle, Taken) == Taken)
            {
                return;
            }
        }

        Queue(preferLocal: false);
    }

    /// <summary>As <see cref="Task.Yield"/>, but <see cref="RunQueued()"/> can continue it, too.</summary>
    internal readonly struct ThreadChange(SerialWork work) : INotifyCompletion
    {
#pragma warning disable CA1822 // await calls these on the instance
        public bool IsCompleted => false;

        public void GetResult()
        {
        }
#pragma warning restore CA1822

        public ThreadChange GetAwaiter() => this;

        public void OnCompleted(Action continuation)
        {
            Volatile.Write(ref work._continuation, continuation);
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
        }
    }
}
