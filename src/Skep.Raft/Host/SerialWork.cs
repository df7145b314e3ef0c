using System.Runtime.CompilerServices;

namespace Skep.Raft;

/// <summary>
/// Runs a piece of work in turns, one at a time. Whoever has something for it requests a turn: on a thread of the pool, or on its own
/// thread, which saves a change of threads. A request during a turn is followed by another turn.
/// </summary>
/// <param name="turn">Does all there is to do; false when there is to be no further turn.</param>
internal sealed class SerialWork(Func<ValueTask<bool>> turn) : IThreadPoolWorkItem
{
    private const int AtRest = 0;
    private const int Taken = 1;
    private const int Asked = 2;

    /// <summary>So many turns in a row run on a caller's own thread, which has other things to do as well.</summary>
    private const int MaxLent = 4;

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _state;

    // Whether a turn waits for a thread, and the rest of a turn that does. Whoever takes either first runs it.
    private bool _isQueued;
    private Action? _rest;

    /// <summary>Completes with the last turn.</summary>
    public Task Ended => _ended.Task;

    /// <summary>
    /// How many entries this turn may apply on the thread that it runs on; more are applied on a thread of the pool, and the turn sets this
    /// anew there. Read and written in turns only.
    /// </summary>
    public int MaxApplied { get; set; }

    /// <summary>Requests a turn that begins after this call.</summary>
    public void Request()
    {
        if (Interlocked.Exchange(ref _state, Asked) == AtRest)
        {
            // This thread will look there first, and is awake.
            Queue(preferLocal: true);
        }
    }

    /// <summary>As <see cref="Request"/>, on this thread unless another has a turn.</summary>
    /// <param name="maxApplied">See <see cref="MaxApplied"/>.</param>
    public void RunHere(int maxApplied)
    {
        if (Interlocked.Exchange(ref _state, Asked) == AtRest)
        {
            _ = RunAsync(MaxLent, maxApplied);
        }
    }

    /// <summary>Runs on this thread what waits for a thread of the pool, if anything does.</summary>
    public void RunQueued() => RunQueued(MaxLent);

    /// <summary>Awaited in a turn, which then gives its thread back and waits for one of the pool.</summary>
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
            Interlocked.Exchange(ref _rest, null)?.Invoke();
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

            if (Interlocked.CompareExchange(ref _state, AtRest, Taken) == Taken)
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
            Volatile.Write(ref work._rest, continuation);
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
        }
    }
}
