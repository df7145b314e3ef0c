using Grpc.Core;

namespace Skep.Agent.Channels;

/// <summary>The connection of one session with a manager.</summary>
/// <param name="Ended">Canceled when the session ends, which includes a manager or a leader that has stopped responding.</param>
public sealed record SessionChannel(CallInvoker Calls, CancellationToken Ended);

/// <summary>Lets work that outlives a session use the current one, whose heartbeats detect a silent leader.</summary>
public sealed class AgentSessions
{
    private readonly TaskCompletionSource _removed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource<SessionChannel> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a manager has refused a session because the node was removed from the cluster.</summary>
    public Task Removed => _removed.Task;

    /// <summary>Whether the agent has a session.</summary>
    public bool IsConnected => _next.Task.IsCompleted;

    /// <summary>Returns the current session, or waits for the next one.</summary>
    public Task<SessionChannel> CurrentAsync(CancellationToken ct) => _next.Task.WaitAsync(ct);

    /// <summary>Offers a session until it ends.</summary>
    public async Task RunAsync(CallInvoker calls, CancellationToken ended)
    {
        _next.SetResult(new(calls, ended));
        try
        {
            await Task.Delay(Timeout.Infinite, ended);
        }
        finally
        {
            _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public void NoteRemoved() => _removed.TrySetResult();
}
