using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Dispatch.Assignments;
using Skep.Manager.Dispatch.Feeds;
using Skep.Manager.Dispatch.Sessions;

namespace Skep.Manager.Dispatch;

/// <content>The streams: they end when their session ends, and read the store again whenever they are woken.</content>
public sealed partial class DispatcherService
{
    /// <summary>The weight that SwarmKit gives to every manager.</summary>
    private const int ManagerWeight = 10;

    /// <summary>
    /// How long an engine on the same machine as this manager waits for its keys. Once it has them, it binds the port that this manager
    /// held on its behalf.
    /// </summary>
    private static readonly TimeSpan PortPause = TimeSpan.FromMilliseconds(500);

    public override async Task Session(
        SessionRequest request, IServerStreamWriter<SessionMessage> responseStream, ServerCallContext context)
    {
        dispatcher.EnsureRunning();
        await DescribeAsync(await OpenSessionAsync(request, Caller(context), context.CancellationToken), responseStream, context);
    }

    /// <summary>Continues the stream of a registered session. A manager calls it for its agent, so it is no heartbeat.</summary>
    public Task ResumeSessionAsync(SessionRequest request, IServerStreamWriter<SessionMessage> responseStream, ServerCallContext context) =>
        DescribeAsync(dispatcher.SessionOf(Caller(context).NodeId, request.SessionId), responseStream, context);

    /// <summary>The leader's part of a <see cref="SessionGuard"/>: confirms a session with an empty message, and ends with it.</summary>
    public Task HoldSessionAsync(
        AssignmentsRequest request, IServerStreamWriter<AssignmentsMessage> responseStream, ServerCallContext context) =>
        WhileSessionLasts(dispatcher.SessionOf(Caller(context).NodeId, request.SessionId), context, async ct =>
        {
            await responseStream.WriteAsync(new(), ct);
            await Task.Delay(Timeout.Infinite, ct);
        });

    public override async Task Assignments(
        AssignmentsRequest request, IServerStreamWriter<AssignmentsMessage> responseStream, ServerCallContext context)
    {
        string nodeId = Caller(context).NodeId;
        await GuardAsync(request.SessionId, context, async ct =>
        {
            using NodeFeed feed = dispatcher.Feeds.Router.Open(nodeId);
            var set = new AssignmentSet(nodeId);
            Read(set.Resync);
            await responseStream.WriteAsync(set.Take(AssignmentsMessage.Types.Type.Complete), ct);
            TimeSpan sent = dispatcher.Now;
            while (true)
            {
                await NextAsync(feed, sent, ct);
                TakeUp(feed, set.Resync, set.Apply);
                if (set.HasChanges)
                {
                    await responseStream.WriteAsync(set.Take(AssignmentsMessage.Types.Type.Incremental), ct);
                    sent = dispatcher.Now;
                }
            }
        });
    }

    [Obsolete("For agents of version 1.12, which support no other stream.")]
    public override async Task Tasks(TasksRequest request, IServerStreamWriter<TasksMessage> responseStream, ServerCallContext context)
    {
        string nodeId = Caller(context).NodeId;
        await GuardAsync(request.SessionId, context, async ct =>
        {
            using NodeFeed feed = dispatcher.Feeds.Router.Open(nodeId);
            var list = new TaskList(nodeId);
            Read(list.Resync);
            while (true)
            {
                await responseStream.WriteAsync(list.Take(), ct);
                TimeSpan sent = dispatcher.Now;
                do
                {
                    await NextAsync(feed, sent, ct);
                    TakeUp(feed, list.Resync, list.Apply);
                }
                while (!list.HasChanges);
            }
        });
    }

    private Task GuardAsync(string sessionId, ServerCallContext context, Func<CancellationToken, Task> stream) =>
        Guard?.Invoke(Caller(context), sessionId, stream, context.CancellationToken)
        ?? WhileSessionLasts(dispatcher.SessionOf(Caller(context).NodeId, sessionId), context, stream);

    private async Task DescribeAsync(NodeSession session, IServerStreamWriter<SessionMessage> responseStream, ServerCallContext context)
    {
        string own = ownAddress(context);
        using NodeFeed feed = dispatcher.Router.Open(session.NodeId);
        await WhileSessionLasts(session, context, async ct =>
        {
            SessionMessage? last = null;
            while (true)
            {
                SessionMessage message = Describe(session, own);
                if (last is null && IsEngineBesideManager(message))
                {
                    await Task.Delay(PortPause, dispatcher.Clock, ct);
                }
                if (!message.Equals(last))
                {
                    await responseStream.WriteAsync(message, ct);
                    last = message;
                }
                await feed.WaitAsync(ct);
            }
        });
    }

    /// <summary>Waits for changes. If there are only a few, it also waits for the minimum interval since the last message.</summary>
    private async Task NextAsync(NodeFeed feed, TimeSpan sent, CancellationToken ct)
    {
        await feed.WaitAsync(ct);
        TimeSpan wait = sent + dispatcher.Options.AssignmentInterval - dispatcher.Now;
        if (wait > TimeSpan.Zero)
        {
            await feed.WaitFullAsync(wait, dispatcher.Clock, ct);
        }
    }

    private void TakeUp(NodeFeed feed, Action<Store.IStoreView> resync, Action<Store.IStoreView, IEnumerable<string>> apply)
    {
        IReadOnlyCollection<string> changed = feed.Take(out bool all);
        if (all)
        {
            Read(resync);
        }
        else if (changed.Count > 0)
        {
            Read(view => apply(view, changed));
        }
    }

    private void Read(Action<Store.IStoreView> read) => dispatcher.Store.Read(view =>
    {
        read(view);
        return true;
    });

    private static async Task WhileSessionLasts(NodeSession session, ServerCallContext context, Func<CancellationToken, Task> stream)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, session.Ended);
        try
        {
            await stream(either.Token);
        }
        catch (Exception e)
            when (session.Ended.IsCancellationRequested && e is OperationCanceledException or InvalidOperationException or IOException)
        {
            throw new RpcException(session.Reason);
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            // The agent has disconnected; it may reconnect within the grace period.
        }
    }

    private SessionMessage Describe(NodeSession session, string own)
    {
        ClusterFacts facts = dispatcher.Facts;
        var message = new SessionMessage
        {
            SessionId = session.Id,
            Node = dispatcher.Store.Read(view => view.Get<Node>(session.NodeId)),
            NetworkBootstrapKeys = { facts.NetworkKeys },
            RootCA = facts.RootCa,
        };

        // An agent keeps exactly the managers in this list. So the list always contains this manager, and only managers that can be
        // reached.
        message.Managers.Add(Weighted(new() { NodeId = dispatcher.NodeId, Addr = own }));
        message.Managers.Add(facts.Managers.Where(m => m.NodeId != dispatcher.NodeId && IsReachable(m.Addr)).Select(Weighted));
        return message;
    }

    private static bool IsEngineBesideManager(SessionMessage message) =>
        message.Node is { Status.Addr: { Length: > 0 } address } node
            && !SkepMark.IsOn(node) && message.Managers.Any(m => HostOf(m.Peer.Addr) == address);

    private static WeightedPeer Weighted(Peer peer) => new() { Peer = peer, Weight = ManagerWeight };

    private static bool IsReachable(string address) =>
        address.Length > 0
        && !address.StartsWith("0.0.0.0:", StringComparison.Ordinal)
        && !address.StartsWith("[::]:", StringComparison.Ordinal);
}
