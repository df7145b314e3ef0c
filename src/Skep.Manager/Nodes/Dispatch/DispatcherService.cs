using System.Net;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.Manager.Dispatch.Sessions;
using Skep.Manager.Dispatch.Writing;
using Skep.Store;
using Enum = System.Enum;
using TaskStatus = Docker.Swarmkit.V1.TaskStatus;

namespace Skep.Manager.Dispatch;

/// <summary>Runs a stream for as long as the caller's session is valid, on a store that is up to date at its start.</summary>
public delegate Task SessionGuard(CallerIdentity caller, string sessionId, Func<CancellationToken, Task> stream, CancellationToken ct);

/// <summary>
/// The gRPC service for agents: registration, heartbeats, assignments and status reports. <see cref="NodeDispatcher"/> does the work.
/// </summary>
/// <param name="ownAddress">
/// Returns the address at which the caller can reach this manager: the advertised one, or the local address of the caller's connection.
/// </param>
public sealed partial class DispatcherService(NodeDispatcher dispatcher, Func<ServerCallContext, string> ownAddress)
    : Docker.Swarmkit.V1.Dispatcher.DispatcherBase
{
    /// <summary>The maximum number of statuses in a request; SwarmKit's agents send as many.</summary>
    public const int MaxUpdates = 1024;

    private const int MaxDescriptionBytes = 256 * 1024;
    private const int MaxStatusBytes = 64 * 1024;
    private const int MaxTextChars = 4096;

    /// <summary>Lets a follower serve assignments. Without it, only the leader does.</summary>
    public SessionGuard? Guard { private get; init; }

    public override Task<HeartbeatResponse> Heartbeat(HeartbeatRequest request, ServerCallContext context)
    {
        NodeSession session = dispatcher.SessionOf(Caller(context).NodeId, request.SessionId);
        TimeSpan period = dispatcher.Sessions.Heartbeat(session.NodeId, session.Id, dispatcher.Now);
        return Task.FromResult(new HeartbeatResponse { Period = Duration.FromTimeSpan(period) });
    }

    public override async Task<UpdateTaskStatusResponse> UpdateTaskStatus(UpdateTaskStatusRequest request, ServerCallContext context)
    {
        NodeSession session = dispatcher.SessionOf(Caller(context).NodeId, request.SessionId);
        string nodeId = session.NodeId;
        if (request.Updates.Count > MaxUpdates)
        {
            throw Invalid($"{request.Updates.Count} statuses in one request exceed the maximum of {MaxUpdates}; split the request");
        }
        foreach (UpdateTaskStatusRequest.Types.TaskStatusUpdate update in request.Updates)
        {
            Check(update.Status);
        }

        // A follower can apply an assignment and send it before the leader has synced it. An empty write waits for the commit in flight.
        if (dispatcher.Store.Read(view => request.Updates.Any(u => view.Get<SwarmTask>(u.TaskId)?.NodeId != nodeId)))
        {
            await dispatcher.WriteAsync([static _ => { }], context.CancellationToken);
        }

        // If a node reports another node's task, the whole request is rejected. If a task is gone, its status is ignored.
        List<UpdateTaskStatusRequest.Types.TaskStatusUpdate> accepted = dispatcher.Store.Read(view =>
            request.Updates.Where(u => u.Status is not null && view.Get<SwarmTask>(u.TaskId) is { } task && Owns(task, nodeId)).ToList());
        DateTimeOffset now = dispatcher.Clock.GetUtcNow();
        var from = new Reporter(nodeId, ConnectedAt: now - (dispatcher.Now - session.BeganAt));
        await dispatcher.WriteAsync(
            [.. accepted.Select(
                u => (Action<WriteTransaction>)(tx => StatusChanges.Observe(tx, u.TaskId, from, u.Status, dispatcher.NodeId, now)))],
            context.CancellationToken);
        return new();
    }

    public override async Task<UpdateVolumeStatusResponse> UpdateVolumeStatus(UpdateVolumeStatusRequest request, ServerCallContext context)
    {
        string nodeId = dispatcher.SessionOf(Caller(context).NodeId, request.SessionId).NodeId;
        if (request.Updates.Count > MaxUpdates)
        {
            throw Invalid($"{request.Updates.Count} statuses in one request exceed the maximum of {MaxUpdates}; split the request");
        }
        await dispatcher.WriteAsync(
            [.. request.Updates.Where(u => u.Unpublished).Select(
                u => (Action<WriteTransaction>)(tx => StatusChanges.Unpublish(tx, u.Id, nodeId)))],
            context.CancellationToken);
        return new();
    }

    private static CallerIdentity Caller(ServerCallContext context)
    {
        CallerIdentity caller = context.Caller();
        return caller.IsNode ? caller : throw new RpcException(new Status(StatusCode.PermissionDenied, "Permission denied: not a node"));
    }

    private static RpcException Invalid(string message) => new(new Status(StatusCode.InvalidArgument, message));

    private static bool Owns(SwarmTask task, string nodeId) => task.NodeId == nodeId
        ? true
        : throw new RpcException(new Status(StatusCode.PermissionDenied, "cannot update a task not assigned this node"));

    private static void Check(TaskStatus? status)
    {
        if (status is null)
        {
            return;
        }
        if (!Enum.IsDefined(status.State))
        {
            throw Invalid($"{(int)status.State} is not a task state");
        }
        status.Message = Truncate(status.Message);
        status.Err = Truncate(status.Err);
        if (status.CalculateSize() > MaxStatusBytes)
        {
            throw Invalid($"a task status of {status.CalculateSize()} bytes exceeds the maximum of {MaxStatusBytes}");
        }
    }

    // Engines may put a complete build log into an error. The text is truncated, because rejecting it would lose the task's state.
    private static string Truncate(string text) => text.Length <= MaxTextChars ? text : string.Concat(text.AsSpan(0, MaxTextChars), "…");

    private async Task<NodeSession> OpenSessionAsync(SessionRequest request, CallerIdentity caller, CancellationToken ct)
    {
        if (request.Description is not null && request.Description.CalculateSize() is var size && size > MaxDescriptionBytes)
        {
            throw Invalid(
                $"a node description of {size} bytes exceeds the maximum of {MaxDescriptionBytes}; check the number of engine labels");
        }
        string? address = HostOf(caller.RemoteAddress);
        if (request.SessionId.Length > 0 && TryGet(caller.NodeId, request.SessionId) is { } session)
        {
            // The agent continues its session, often because a heartbeat timed out. The leader may be overloaded then, so the call counts
            // as a heartbeat, and waits for the store only if the node has changed.
            dispatcher.Sessions.Heartbeat(caller.NodeId, session.Id, dispatcher.Now);
            if (StatusChanges.Registered(dispatcher.Store.Read(v => v.Get<Node>(caller.NodeId)), request.Description, address) is not null)
            {
                await dispatcher.WriteAsync(
                    [tx => StatusChanges.Register(tx, caller.NodeId, request.Description, address)], ct);
            }
            return session;
        }
        return await dispatcher.RegisterAsync(caller.NodeId, request.Description, address, ct);
    }

    private NodeSession? TryGet(string nodeId, string sessionId)
    {
        try
        {
            return dispatcher.Sessions.Get(nodeId, sessionId);
        }
        catch (RpcException)
        {
            return null;
        }
    }

    private static string? HostOf(string? address)
    {
        if (string.IsNullOrEmpty(address))
        {
            return null;
        }
        if (IPEndPoint.TryParse(address, out IPEndPoint? end))
        {
            return (end.Address.IsIPv4MappedToIPv6 ? end.Address.MapToIPv4() : end.Address).ToString();
        }
        int colon = address.LastIndexOf(':');
        return colon > 0 ? address[..colon] : address;
    }
}
