using System.Collections.Concurrent;
using Grpc.Core;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;
using Skep.V1;
using Method = Skep.V1.ProxiedCall.Types.Method;

namespace Skep.Node.Proxy;

/// <summary>The leader's end of a follower's <see cref="RemoteUplink"/>.</summary>
/// <param name="untilServing">Waits until this manager serves agents as the leader, and returns a token for the end of that.</param>
internal sealed class AgentProxyService(
    Uplink invoke,
    Func<CancellationToken, Task<CancellationToken>> untilServing,
    Func<ClusterMembership> membership,
    Func<ulong> appliedIndex,
    TimeProvider time) : AgentProxy.AgentProxyBase
{
    // An agent has four streams and a few unary calls, and a manager has at most 20,000 connections.
    private const int MaxOpenCalls = 200_000;

    // The proxied methods treat managers and workers alike.
    private static readonly string[] Roles = [RoleNames.Worker];

    public override async Task Connect(
        IAsyncStreamReader<ProxiedCalls> requestStream, IServerStreamWriter<ProxiedResponses> responseStream, ServerCallContext context)
    {
        CancellationToken serving = await untilServing(context.CancellationToken);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, serving);
        var open = new ConcurrentDictionary<ulong, CancellationTokenSource>();
        var responses = new BatchWriter<ProxiedResponse>(time);
        await SendAsync([]);
        Task[] parts =
            [responses.RunAsync(SendAsync, ending.Token), ReceiveAsync(context.Caller(), requestStream, responses, open, ending.Token)];
        Task first = await Task.WhenAny(parts);
        await ending.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(open.Values.Select(static call => call.CancelAsync()));
        if (first.Exception?.InnerException is not (null or IOException) && !context.CancellationToken.IsCancellationRequested)
        {
            await first;
        }

        Task SendAsync(List<ProxiedResponse> batch) =>
            responseStream.WriteAsync(new() { Responses = { batch }, AppliedIndex = appliedIndex() }, ending.Token);
    }

    private async Task ReceiveAsync(
        CallerIdentity follower,
        IAsyncStreamReader<ProxiedCalls> batches,
        BatchWriter<ProxiedResponse> responses,
        ConcurrentDictionary<ulong, CancellationTokenSource> open,
        CancellationToken ct)
    {
        while (await batches.MoveNext(ct))
        {
            // The stream may be older than a demotion or a removal, and the follower's store may not have either yet.
            ClusterMembership cluster = membership();
            if (cluster.IsFormerManager(follower.NodeId))
            {
                throw new RpcException(new(StatusCode.PermissionDenied, $"node {follower.NodeId} is no longer a manager"));
            }
            bool isFull = open.Count >= MaxOpenCalls;
            foreach (ProxiedCall call in batches.Current.Calls)
            {
                if (call.Method == Method.Cancel)
                {
                    _ = open.GetValueOrDefault(call.Id)?.CancelAsync();
                }
                else if (cluster.IsRemoved(call.NodeId))
                {
                    await EndAsync(call, AgentCall.End(StatusCode.PermissionDenied, RemovedNode.Refusal(call.NodeId)));
                }
                else if (isFull)
                {
                    await EndAsync(call, AgentCall.End(StatusCode.ResourceExhausted, $"this manager has {MaxOpenCalls} open calls"));
                }
                else
                {
                    _ = ServeAsync(call, (open[call.Id] = new()).Token);
                }
            }
        }

        async Task ServeAsync(ProxiedCall call, CancellationToken canceled)
        {
            if (call.Method is Method.Session or Method.ResumeSession or Method.UpdateTaskStatus or Method.ReportUsage)
            {
                // These take the store's lock, for which the heartbeats behind them must not wait.
                await Task.Yield();
            }
            var caller = new CallerIdentity(call.NodeId, Roles, follower.ClusterId, follower.NodeId, call.RemoteAddress);
            ProxiedResponse last = await invoke(
                new(call.Method, caller, call.Request) { IsRepeated = call.RepeatedByProxy },
                message => responses.WriteAsync(new() { Id = call.Id, Message = message }, canceled).AsTask(),
                canceled);
            await EndAsync(call, last);
            open.TryRemove(call.Id, out _);
        }

        ValueTask EndAsync(ProxiedCall call, ProxiedResponse last)
        {
            last.Id = call.Id;
            return responses.WriteAsync(last, CancellationToken.None);
        }
    }
}
