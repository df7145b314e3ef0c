namespace Swarmctl.Coordination;

/// <summary>
/// Limits how many requests are in progress at the same time. If one fails, the next call of <see cref="AddAsync"/> or <see
/// cref="EndAsync"/> throws its exception.
/// </summary>
internal sealed class RequestWindow(int max)
{
    private readonly Queue<Task> _underWay = [];

    public async Task AddAsync(Task request)
    {
        _underWay.Enqueue(request);
        if (_underWay.Count >= max)
        {
            await _underWay.Dequeue();
        }
    }

    public async Task EndAsync()
    {
        while (_underWay.TryDequeue(out Task? request))
        {
            await request;
        }
    }
}
