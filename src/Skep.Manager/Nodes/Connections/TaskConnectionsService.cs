using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Channels;
using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.V1;

namespace Skep.Manager.Connections;

/// <summary>Both ends of connections to tasks: clients open them, and agents serve them.</summary>
/// <param name="bytesOf">
/// Reads the raw bytes of a call that follow the messages already read. Once two calls are paired, frames are relayed without parsing,
/// since both sides use the same messages.
/// </param>
public sealed class TaskConnectionsService(ConnectionBroker broker, Func<ServerCallContext, IDuplexPipe> bytesOf, TimeProvider time)
    : TaskConnections.TaskConnectionsBase
{
    private const int MaxNameLength = 256;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public override Task Exec(
        IAsyncStreamReader<ClientFrame> requestStream, IServerStreamWriter<TaskFrame> responseStream, ServerCallContext context) =>
        OpenAsync(ConnectionRequest.KindOneofCase.Exec, requestStream, responseStream, context);

    public override Task Copy(
        IAsyncStreamReader<ClientFrame> requestStream, IServerStreamWriter<TaskFrame> responseStream, ServerCallContext context) =>
        OpenAsync(ConnectionRequest.KindOneofCase.Copy, requestStream, responseStream, context);

    public override Task Forward(
        IAsyncStreamReader<ClientFrame> requestStream, IServerStreamWriter<TaskFrame> responseStream, ServerCallContext context) =>
        OpenAsync(ConnectionRequest.KindOneofCase.Port, requestStream, responseStream, context);

    public override Task Look(
        IAsyncStreamReader<ClientFrame> requestStream, IServerStreamWriter<TaskFrame> responseStream, ServerCallContext context) =>
        OpenAsync(ConnectionRequest.KindOneofCase.Display, requestStream, responseStream, context);

    public override Task<ListViewersResponse> ListViewers(ListViewersRequest request, ServerCallContext context) =>
        Task.FromResult(new ListViewersResponse { Viewers = { broker.Viewers() } });

    private async Task OpenAsync(
        ConnectionRequest.KindOneofCase kind,
        IAsyncStreamReader<ClientFrame> requestStream,
        IServerStreamWriter<TaskFrame> responseStream,
        ServerCallContext context)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, broker.EnsureLeading());
        using TaskConnection connection = broker.Open(
            await RequestAsync(kind, requestStream, ending.Token), bytesOf(context).Output);
        Task sending = Task.CompletedTask;
        try
        {
            await context.WriteResponseHeadersAsync([]);
            PipeWriter agent = await connection.Agent.WaitAsync(Timeout, time, ending.Token);
            sending = CopyAsync(bytesOf(context).Input, agent, ending.Token);
            await connection.Ended.WaitAsync(ending.Token);
        }
        catch (TimeoutException)
        {
            throw ConnectionBroker.Refused(
                StatusCode.Unavailable, $"the task's node did not respond within {Timeout.TotalSeconds:0} s; try again");
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw ConnectionBroker.Refused(StatusCode.Unavailable, "connection lost: this manager is no longer the leader; reconnect");
        }
        finally
        {
            broker.Close(connection);
            await ending.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public override async Task Listen(
        ListenRequest request, IServerStreamWriter<ConnectionRequest> responseStream, ServerCallContext context)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, broker.EnsureLeading());
        string nodeId = NodeOf(context);
        ChannelReader<ConnectionRequest> requests = broker.Listen(nodeId);
        try
        {
            await foreach (ConnectionRequest requested in requests.ReadAllAsync(ending.Token))
            {
                await responseStream.WriteAsync(requested, ending.Token);
            }
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw ConnectionBroker.Refused(StatusCode.Unavailable, "this manager is no longer the leader; listen again");
        }
        catch (OperationCanceledException)
        {
            // The agent has disconnected.
        }
        finally
        {
            broker.StopListening(nodeId, requests);
        }
    }

    public override async Task Serve(
        IAsyncStreamReader<TaskFrame> requestStream, IServerStreamWriter<ClientFrame> responseStream, ServerCallContext context)
    {
        string nodeId = NodeOf(context);
        await context.WriteResponseHeadersAsync([]);
        IDuplexPipe bytes = bytesOf(context);
        TaskConnection connection = await requestStream.MoveNext(context.CancellationToken)
            && broker.Take(requestStream.Current.ConnectionId, nodeId) is { } found && found.Attach(bytes.Output)
            ? found
            : throw ConnectionBroker.Refused(StatusCode.NotFound, "no client is waiting for this connection");
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, connection.Closing);
        try
        {
            await CopyAsync(bytes.Input, connection.ToClient, ending.Token);
            connection.End();
        }
        catch (Exception)
        {
            // Either side may have disconnected. The remaining side, if any, gets the error.
            connection.Break("the task's node closed the connection; reconnect");
        }
    }

    private async Task<ConnectionRequest> RequestAsync(
        ConnectionRequest.KindOneofCase kind, IAsyncStreamReader<ClientFrame> client, CancellationToken ct)
    {
        try
        {
            bool came = await client.MoveNext(ct).WaitAsync(Timeout, time, ct);
            return came && client.Current.Request is { } request && request.KindCase == kind && IsComplete(request)
                ? request
                : throw ConnectionBroker.Refused(
                    StatusCode.InvalidArgument,
                    $"the first frame must be a request that specifies a task and {What(kind)}");
        }
        catch (TimeoutException)
        {
            throw ConnectionBroker.Refused(StatusCode.InvalidArgument, $"no request received within {Timeout.TotalSeconds:0} s");
        }
    }

    private static bool IsComplete(ConnectionRequest request) => request.TaskId.Length > 0 && request.KindCase switch
    {
        ConnectionRequest.KindOneofCase.Exec => request.Exec is { Attach: true } or { Command: [{ Length: > 0 }, ..] },
        ConnectionRequest.KindOneofCase.Port => request.Port.Port is > 0 and <= ushort.MaxValue,
        ConnectionRequest.KindOneofCase.Copy => request.Copy.Path.StartsWith('/'),
        ConnectionRequest.KindOneofCase.Display => request.Display.ViewerId.Length is > 0 and <= MaxNameLength
            && request.Display.ViewerName.Length is > 0 and <= MaxNameLength,
        _ => false,
    };

    private static string What(ConnectionRequest.KindOneofCase kind) => kind switch
    {
        ConnectionRequest.KindOneofCase.Exec => "a command",
        ConnectionRequest.KindOneofCase.Port => "a port from 1 to 65535",
        ConnectionRequest.KindOneofCase.Copy => "an absolute path",
        _ => $"a viewer name of up to {MaxNameLength} characters",
    };

    private static async Task CopyAsync(PipeReader from, PipeWriter to, CancellationToken ct)
    {
        while (true)
        {
            ReadResult read = await from.ReadAsync(ct);
            foreach (ReadOnlyMemory<byte> part in read.Buffer)
            {
                to.Write(part.Span);
            }

            from.AdvanceTo(read.Buffer.End);
            FlushResult written = await to.FlushAsync(ct);
            if (read.IsCompleted || written.IsCompleted)
            {
                return;
            }
        }
    }

    private static string NodeOf(ServerCallContext context)
    {
        CallerIdentity caller = context.Caller();
        return caller.IsNode
            ? caller.NodeId
            : throw ConnectionBroker.Refused(StatusCode.PermissionDenied, "Permission denied: the caller is not a node");
    }
}
