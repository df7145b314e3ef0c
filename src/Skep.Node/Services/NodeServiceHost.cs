namespace Skep.Node.Services;

/// <summary>Runs the services of one node: starts them in order, and stops them in reverse order.</summary>
internal sealed class NodeServiceHost : IAsyncDisposable
{
    private readonly Stack<INodeService> _started = [];
    private readonly TaskCompletionSource _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Faults when one of the services does.</summary>
    public Task Failure => _failure.Task;

    /// <param name="newConnector">Called once per service, so that one's failed connections do not affect another's.</param>
    /// <exception cref="NodeStartException">A service cannot start. The remaining ones are not started.</exception>
    public async Task StartAsync(IEnumerable<INodeService> services, Func<ConnectManager> newConnector, CancellationToken ct)
    {
        foreach (INodeService service in services)
        {
            _started.Push(service);
            await service.StartAsync(newConnector(), ct);
            Failures.Forward(service.Failure, _failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        while (_started.TryPop(out INodeService? service))
        {
            await service.DisposeAsync();
        }
    }
}
