using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>Streams certificates, challenges and drains to routers, and receives their reports.</summary>
public sealed class RoutersService(RouterHub hub) : V1.Routers.RoutersBase
{
    private static readonly TimeSpan MaxDrainTimeout = TimeSpan.FromHours(24);

    public override async Task Watch(
        IAsyncStreamReader<RouterMessage> requestStream, IServerStreamWriter<RouterUpdate> responseStream, ServerCallContext context)
    {
        RouterStream stream = await hub.OpenAsync(context.Caller().NodeId, context.CancellationToken);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        Task receiving = ReceiveAsync(stream, requestStream, ending.Token);
        Task sending = SendAsync(stream, responseStream, ending.Token);
        try
        {
            Task first = await Task.WhenAny(stream.Ended, receiving, sending);
            await first;
            if (first == stream.Ended)
            {
                throw await stream.Ended;
            }
        }
        finally
        {
            hub.Close(stream);

            // The streams must not be used after the call has ended. The first failure is the call's result.
            await ending.CancelAsync();
            await Task.WhenAll(receiving, sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public override async Task<DrainTaskResponse> Drain(DrainTaskRequest request, ServerCallContext context)
    {
        if (request.TaskId.Length is 0 or > ReportLimits.MaxIdChars)
        {
            throw Refusal.Invalid("task_id is not an ID: specify one of this node's tasks");
        }
        if (request.Timeout is not { Seconds: >= 0, Nanos: >= 0 } given)
        {
            throw Refusal.Invalid("timeout is missing or negative: specify how long to wait for the task's requests");
        }
        var timeout = TimeSpan.FromSeconds(Math.Min(given.Seconds + (given.Nanos / 1e9), MaxDrainTimeout.TotalSeconds));
        int pending = await hub.DrainAsync(context.Caller().NodeId, request.TaskId, timeout, context.CancellationToken);
        return new() { PendingRouters = (uint)pending };
    }

    private async Task ReceiveAsync(RouterStream stream, IAsyncStreamReader<RouterMessage> messages, CancellationToken ct)
    {
        while (await messages.MoveNext(ct))
        {
            if (!hub.Receive(stream, messages.Current))
            {
                throw Refusal.Invalid($"update {messages.Current.AppliedSequence} was not sent: acknowledge only the updates of this call");
            }
        }
    }

    private async Task SendAsync(RouterStream stream, IServerStreamWriter<RouterUpdate> updates, CancellationToken ct)
    {
        while (await stream.Ready.WaitAsync(ct))
        {
            foreach (RouterUpdate part in hub.Take(stream))
            {
                await updates.WriteAsync(part, ct);
            }
        }
    }
}
