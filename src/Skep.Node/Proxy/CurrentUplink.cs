namespace Skep.Node.Proxy;

/// <summary>The uplink to the current leader. One writer; any thread may read it.</summary>
internal sealed class CurrentUplink
{
    private volatile TaskCompletionSource<Uplink?> _current = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether this manager cannot serve agents, and forwards each of their calls instead.</summary>
    public bool IsBypassed => _current.Task is { IsCompleted: true, Result: null };

    /// <summary>Waits for an uplink; null if the proxy is bypassed.</summary>
    public Task<Uplink?> Next => _current.Task;

    /// <summary>Makes callers wait.</summary>
    public void Reset()
    {
        if (_current.Task.IsCompleted)
        {
            _current = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public void Set(Uplink? uplink)
    {
        Reset();
        _current.SetResult(uplink);
    }
}
