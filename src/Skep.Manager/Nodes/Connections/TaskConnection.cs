using System.IO.Pipelines;
using Grpc.Core;
using Skep.V1;

namespace Skep.Manager.Connections;

/// <summary>The state that the client's call and the agent's call share for one connection to a task.</summary>
internal sealed class TaskConnection : IDisposable
{
    private readonly TaskCompletionSource<PipeWriter> _agent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closing = new();

    public TaskConnection(ConnectionRequest request, string nodeId, PipeWriter toClient, DateTimeOffset since)
    {
        (Request, NodeId, ToClient, Since) = (request, nodeId, toClient, since);

        // The agent may use it after the client's call has ended.
        Closing = _closing.Token;
    }

    /// <summary>The request for the agent.</summary>
    public ConnectionRequest Request { get; }

    public string NodeId { get; }

    /// <summary>When the client requested the connection.</summary>
    public DateTimeOffset Since { get; }

    /// <summary>Where the task's frames go.</summary>
    public PipeWriter ToClient { get; }

    /// <summary>Completes with the stream to the agent once it has called.</summary>
    public Task<PipeWriter> Agent => _agent.Task;

    /// <summary>Completes when the agent has sent its last frame; fails if the stream broke.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Cancelled when the client's call ends.</summary>
    public CancellationToken Closing { get; }

    /// <returns>False if another call is already serving it.</returns>
    public bool Attach(PipeWriter toAgent) => _agent.TrySetResult(toAgent);

    public void End() => _ended.TrySetResult();

    public void Break(string why) => _ended.TrySetException(new RpcException(new Status(StatusCode.Unavailable, why)));

    public void Close() => _closing.Cancel();

    public void Dispose() => _closing.Dispose();
}
