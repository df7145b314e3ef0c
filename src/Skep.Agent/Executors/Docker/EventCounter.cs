namespace Skep.Agent.Executors.Docker;

/// <summary>Counts events; waiters read the new state themselves.</summary>
internal sealed class EventCounter
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public void Increment()
    {
        TaskCompletionSource next;
        lock (_gate)
        {
            _count++;
            (next, _next) = (_next, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        next.SetResult();
    }

    /// <summary>Waits until the count differs from <paramref name="seen"/>, or the time has passed.</summary>
    public async Task NextAsync(int seen, TimeSpan atMost, TimeProvider time, CancellationToken ct)
    {
        Task next;
        lock (_gate)
        {
            if (_count != seen)
            {
                return;
            }

            next = _next.Task;
        }

        try
        {
            await next.WaitAsync(atMost, time, ct);
        }
        catch (TimeoutException)
        {
            // Returning without an event costs little; missing a lost event would cost much.
        }
    }
}
