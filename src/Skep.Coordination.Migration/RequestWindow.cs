namespace Skep.Coordination.Migration;

/// <summary>
/// Limits how many requests are in flight. If one fails, the next call of <see cref="AddAsync"/> or <see cref="EndAsync"/> throws its
/// exception.
/// </summary>
public sealed class RequestWindow(int max)
{
    private readonly Queue<Task> _inFlight = [];

    public async Task AddAsync(Task request)
    {
        _inFlight.Enqueue(request);
        if (_inFlight.Count >= max)
        {
            await _inFlight.Dequeue();
        }
    }

    public async Task EndAsync()
    {
        while (_inFlight.TryDequeue(out Task? request))
        {
            await request;
        }
    }
}
