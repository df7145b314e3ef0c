using System.Diagnostics.CodeAnalysis;
using Grpc.Core;

namespace Skep.Manager.Dispatch.Sessions;

/// <summary>A session of a node, which starts with its registration. When it ends, so do its streams.</summary>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The source has no timer and its token outlives the session in the streams that end; the collector frees it.")]
internal sealed class NodeSession(string nodeId, string id, TimeSpan beganAt)
{
    private readonly CancellationTokenSource _ended = new();

    public string NodeId => nodeId;

    public string Id => id;

    /// <summary>By the dispatcher's clock; zero for a session of the previous leader.</summary>
    public TimeSpan BeganAt => beganAt;

    /// <summary>How many heartbeats this leader has received in the session.</summary>
    public long Heartbeats { get; set; }

    /// <summary>When the agent will have missed its next heartbeat by a whole period; null before it has a period.</summary>
    public TimeSpan? SilentAt { get; set; }

    /// <summary>Cancelled when the session ends.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>The status with which the session's streams end.</summary>
    public Status Reason { get; private set; } = Status.DefaultSuccess;

    /// <summary>Ends the session. Call it without holding a lock, because it may run the code of waiters.</summary>
    public void End(Status reason)
    {
        if (!_ended.IsCancellationRequested)
        {
            Reason = reason;
            _ended.Cancel();
        }
    }
}
