using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.Manager.Endpoints.Delivery;
using Skep.V1;

namespace Skep.Manager.Endpoints;

/// <summary>Streams the endpoint table to nodes, and lets them withdraw their tasks from it.</summary>
public sealed class EndpointsService(EndpointHub hub, TimeProvider time) : V1.Endpoints.EndpointsBase
{
    // Across all watchers, so that constant changes in a large cluster leave the leader time for heartbeats.
    private const int MaxUpdatesPerSecond = 1_000;
    private const int UnpacedWatchers = 20;

    // An update of this size counts as two. Only a burst of tasks causes many of them.
    private const int LargeUpdateBytes = 4 * 1024;

    // Well below the timeout of a withdrawal, which waits for the next update.
    private const int MaxPauseMs = 2_000;

    public override async Task Watch(
        IAsyncStreamReader<EndpointAck> requestStream, IServerStreamWriter<EndpointUpdate> responseStream, ServerCallContext context)
    {
        Watcher watcher = await hub.OpenAsync(context.Caller().NodeId, context.CancellationToken);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        var firstAck = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task receiving = ReceiveAsync(watcher, requestStream, firstAck, ending.Token);
        Task sending = SendAsync(watcher, responseStream, firstAck.Task, ending.Token);
        try
        {
            Task first = await Task.WhenAny(watcher.Ended, receiving, sending);
            await first;
            if (first == watcher.Ended)
            {
                throw new RpcException(await watcher.Ended);
            }
        }
        finally
        {
            hub.Close(watcher);

            // The streams must not be used after the call has ended. The first failure is the call's result.
            await ending.CancelAsync();
            await Task.WhenAll(receiving, sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public override async Task<WithdrawResponse> Withdraw(WithdrawRequest request, ServerCallContext context) =>
        request.TaskId.Length == 0
            ? throw Refusal.Invalid("task_id is empty: specify one of this node's tasks")
            : new() { PendingNodes = (uint)await hub.WithdrawAsync(context.Caller().NodeId, request.TaskId, context.CancellationToken) };

    private async Task ReceiveAsync(
        Watcher watcher, IAsyncStreamReader<EndpointAck> acks, TaskCompletionSource firstAck, CancellationToken ct)
    {
        while (await acks.MoveNext(ct))
        {
            if (!hub.Acknowledge(watcher, acks.Current))
            {
                throw Refusal.Invalid($"update {acks.Current.Sequence} was not sent: acknowledge only the updates of this call");
            }
            firstAck.TrySetResult();
        }
    }

    private async Task SendAsync(Watcher watcher, IServerStreamWriter<EndpointUpdate> updates, Task firstAck, CancellationToken ct)
    {
        // It says what the node has already. Without it, the node gets everything.
        await firstAck.WaitAsync(Watcher.AckTimeout, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (await watcher.Ready.WaitAsync(ct))
        {
            long bytes = 0;
            foreach (EndpointUpdate part in hub.Take(watcher))
            {
                bytes += part.CalculateSize();
                await updates.WriteAsync(part, ct);
            }

            // The pause follows an update, so the first change after a quiet period is sent at once.
            long pauseMs = (hub.WatcherCount - UnpacedWatchers) * 1000L / MaxUpdatesPerSecond * (bytes < LargeUpdateBytes ? 1 : 2);
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Clamp(pauseMs, 0, MaxPauseMs)), time, ct);
        }
    }
}
