using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Manager.Dispatch.Sessions;
using Skep.V1;

namespace Skep.Manager.Dispatch;

/// <content>Tells a machine that has rebooted from a copy of one that is still running.</content>
public sealed partial class NodeDispatcher
{
    // One heartbeat may have been in flight since before a reboot. An agent sends the next only after the response.
    private const int HeartbeatsOfLiveMachine = 2;

    /// <summary>Waits until the session of the node's earlier boot has either gone silent, or shown that it is alive.</summary>
    /// <exception cref="RpcException">The caller is a clone.</exception>
    private async Task RefuseCloneAsync(string nodeId, NodeDescription? description, string? address, CancellationToken ct)
    {
        // The copy loses its session to the original, and is refused when it registers again.
        if (Store.Read(view => ClonedNodes.IsOriginal(view, nodeId, description)))
        {
            return;
        }
        long? before = null;
        while (Store.Read(view => view.Get<Node>(nodeId)) is { } node && ClonedNodes.IsOtherBoot(node, description))
        {
            EnsureRunning();
            if (Sessions.CountHeartbeatsIfAlive(nodeId, Now) is not { } heartbeats)
            {
                return;
            }
            before = Math.Min(before ?? heartbeats, heartbeats);
            if (heartbeats - before >= HeartbeatsOfLiveMachine)
            {
                StoredClone clone = ClonedNodes.Describe(node, description!, address, Time.GetUtcNow());
                await WriteAsync([tx => ClonedNodes.Put(tx, clone)], ct);
                LogClone(Logger, ClonedNodes.SummaryOf(clone), ClonedNodes.Advice);
                throw new RpcException(Refusals.Cloned(ClonedNodes.SummaryOf(clone)));
            }
            await Task.Delay(ListeningClock.Interval, Time, ct);
        }
    }

    [LoggerMessage(EventId = 5019, Level = LogLevel.Error, Message = "{Summary}. {Advice}")]
    private static partial void LogClone(ILogger logger, string summary, string advice);
}
