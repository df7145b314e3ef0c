using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Dispatch.Feeds;
using Skep.Manager.Dispatch.Sessions;
using Skep.Manager.Dispatch.Writing;

namespace Skep.Manager.Dispatch;

/// <content>After an election, the managers resume their agents' sessions. All other nodes are UNKNOWN until they register.</content>
public sealed partial class NodeDispatcher
{
    private const int QuietTicks = 2;

    private string[] _awaited = [];
    private int _ticksSinceResume;

    /// <summary>Returns the session that a node specifies, which may be one of the previous leader.</summary>
    /// <exception cref="RpcException">This manager is not the leader, or the node has no such session.</exception>
    internal NodeSession SessionOf(string nodeId, string sessionId)
    {
        CancellationToken leading = EnsureRunning();
        if (Sessions.TryResume(nodeId, sessionId))
        {
            Volatile.Write(ref _ticksSinceResume, 0);
            _ = StoreStandingAsync([nodeId], leading);
        }
        try
        {
            return Sessions.Get(nodeId, sessionId);
        }
        catch (RpcException) when (leading.IsCancellationRequested)
        {
            // The next leader will accept the session.
            throw new RpcException(Refusals.Stopped);
        }
    }

    private async Task TakeOverAsync(CancellationToken ct)
    {
        Sessions.Clear();
        SetFacts(Store.Read(ClusterFacts.Read));
        (_isHolding, _lastPause) = (false, null);
        ILookup<bool, Node> byIsDown =
            Store.Read(view => view.List<Node>().ToLookup(static n => n.Status?.State == NodeStatus.Types.State.Down));
        foreach (Node node in byIsDown[true])
        {
            Sessions.SetDown(node.Id, Now);
        }
        (_awaited, _ticksSinceResume) = ([.. byIsDown[false].Select(static n => n.Id)], 0);

        // No session survives the restart of the only manager. A silent node may still have an open stream, which must not make it ready.
        IEnumerable<Node> resumable = Feeds.Router.IsEmpty && _facts.Managers.Length <= 1
            ? []
            : byIsDown[false].Where(static n => !NodeMessages.IsHeld(n));
        Sessions.Inherit(_awaited, resumable.Select(static n => n.Id), Now);

        // A manager has probably failed, and should get no tasks. All are marked, so that the scheduler waits for the others to return.
        // A manager without agents has just started, and the stored states may be of any age.
        await Store.BatchAsync(
            Feeds.Router.IsEmpty ? _awaited : _awaited.Where(_facts.ManagerIds.Contains),
            static (tx, nodeId) => StatusChanges.Mark(tx, nodeId, NodeStatus.Types.State.Unknown, NodeMessages.NewLeader),
            ct);
    }

    // Returns the inherited nodes once, when sessions have stopped arriving.
    private string[] TakeAwaited(SilenceCheck check) =>
        _awaited.Length > 0 && check.Skipped == TimeSpan.Zero && Interlocked.Increment(ref _ticksSinceResume) > QuietTicks
            ? Interlocked.Exchange(ref _awaited, [])
            : [];
}
