using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Manager;
using Skep.V1;
using Method = Skep.V1.ProxiedCall.Types.Method;

namespace Skep.Node.Proxy;

/// <summary>Passes proxied calls to the leader's gRPC services.</summary>
internal sealed partial class LeaderMethods(NodesArea nodes, ILogger logger)
{
    /// <summary>The <see cref="Uplink"/> of the leader itself. It does not throw.</summary>
    public async Task<ProxiedResponse> InvokeAsync(AgentCall call, Func<ByteString, Task> respond, CancellationToken ct)
    {
        if (!call.IsRepeated)
        {
            nodes.Dispatcher.Hear(call.Caller.NodeId);
        }
        var context = new ProxiedCallContext(call, ct);
        try
        {
            return await (call.Method switch
            {
                Method.Session => StreamAsync<SessionRequest, SessionMessage>(nodes.Sessions.Session),
                Method.ResumeSession => StreamAsync<SessionRequest, SessionMessage>(nodes.Sessions.ResumeSessionAsync),
                Method.HoldSession => StreamAsync<AssignmentsRequest, AssignmentsMessage>(nodes.Sessions.HoldSessionAsync),
                Method.ListenForLogs => StreamAsync<ListenSubscriptionsRequest, SubscriptionMessage>(nodes.LogBroker.ListenSubscriptions),
                Method.ListenForConnections => StreamAsync<ListenRequest, ConnectionRequest>(nodes.Connections.Listen),
                Method.Heartbeat => UnaryAsync(HeartbeatRequest.Parser, nodes.Sessions.Heartbeat),
                Method.UpdateTaskStatus => UnaryAsync(UpdateTaskStatusRequest.Parser, nodes.Sessions.UpdateTaskStatus),
                Method.UpdateVolumeStatus => UnaryAsync(UpdateVolumeStatusRequest.Parser, nodes.Sessions.UpdateVolumeStatus),
                Method.ReportHealth => UnaryAsync(NodeHealthReport.Parser, nodes.Health.Report),
                Method.ReportUsage => UnaryAsync(UsageReport.Parser, nodes.Usage.Report),
                _ => Task.FromResult(AgentCall.End(StatusCode.Unimplemented, $"unknown method {call.Method}: upgrade the leader")),
            });
        }
        catch (RpcException e)
        {
            return AgentCall.End(e.StatusCode, e.Status.Detail);
        }
        catch (InvalidProtocolBufferException e)
        {
            return AgentCall.End(StatusCode.Internal, $"cannot decode the request: {e.Message}");
        }
        catch (OperationCanceledException)
        {
            return AgentCall.End(StatusCode.Aborted, "the call was canceled");
        }
        catch (Exception e)
        {
            LogFailed(logger, e, call.Method, call.Caller.NodeId);
            return AgentCall.End(StatusCode.Unknown, "the call failed: see the leader's log");
        }

        async Task<ProxiedResponse> UnaryAsync<TRequest, TResponse>(
            MessageParser<TRequest> parser, Func<TRequest, ServerCallContext, Task<TResponse>> method)
            where TRequest : IMessage<TRequest>
            where TResponse : IMessage =>
            new() { Message = (await method(parser.ParseFrom(call.Request), context)).ToByteString(), StatusCode = (int)StatusCode.OK };

        async Task<ProxiedResponse> StreamAsync<TRequest, TResponse>(ServerStreamingServerMethod<TRequest, TResponse> method)
            where TRequest : class, IMessage, new()
            where TResponse : class, IMessage
        {
            var request = new TRequest();
            request.MergeFrom(call.Request);
            await method(request, new Responses<TResponse>(respond), context);
            return AgentCall.End(StatusCode.OK);
        }
    }

    [LoggerMessage(EventId = 2281, Level = LogLevel.Error, Message = "The call {Method} of node {NodeId} failed")]
    private static partial void LogFailed(ILogger logger, Exception e, Method method, string nodeId);

    private sealed class Responses<T>(Func<ByteString, Task> respond) : IServerStreamWriter<T>
        where T : IMessage
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(T message) => respond(message.ToByteString());

        // The write ends with the call. Abandoning it earlier would let it overlap with those of a repeated call.
        public Task WriteAsync(T message, CancellationToken cancellationToken) => WriteAsync(message);
    }
}
