using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Manager.Routing.Routers;
using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>Keeps a router's stream to the leader open, on the agent's sessions. No failure ends it, or changes what is served.</summary>
/// <param name="problems">Returns the problems of the node that affect the router.</param>
internal sealed class RouterSession(
    RouterCalls router,
    RouterFeed feed,
    AgentSessions sessions,
    Func<IEnumerable<string>> problems,
    TimeProvider time,
    Random random,
    ILogger logger)
{
    /// <summary>The interval at which a worker that may not route asks again.</summary>
    public static readonly TimeSpan DeniedDelay = TimeSpan.FromSeconds(2);

    private const int MaxQueuedMessages = 64;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan NextSessionDelay = TimeSpan.FromMilliseconds(200);

    private volatile bool _isConnected;
    private bool _needsNotice = true;
    private string _logged = "";

    /// <summary>Whether it has a stream on which the leader has sent all certificates.</summary>
    public bool IsConnected => _isConnected;

    /// <summary>Runs until it is canceled, or the node is removed from the cluster.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task watching = KeepWatchingAsync(ending.Token);
        Task first = await Task.WhenAny(watching, sessions.Removed);
        await ending.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (sessions.Removed.IsCompleted)
        {
            Revoke("this node was removed from the cluster");
        }
        else if (!ct.IsCancellationRequested)
        {
            await first;
        }
    }

    private async Task KeepWatchingAsync(CancellationToken ct)
    {
        var watching = new ReconnectingCall("the router's table", time, random, logger) { OnFailure = Report };
        while (true)
        {
            SessionChannel session = await sessions.CurrentAsync(ct);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, session.Ended);
            try
            {
                await watching.RunAsync(served => WatchAsync(session.Calls, served, either.Token), either.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                // A session that has ended is offered for a moment longer.
                await Task.Delay(NextSessionDelay, time, ct);
            }
        }
    }

    private TimeSpan? Report(CallFailure failure)
    {
        switch (failure)
        {
            case { Error: RpcException e } when RouterPermission.IsDenial(e):
                Revoke(e.Status.Detail);
                return DeniedDelay;
            case { Support: ManagerSupport.DockerManagers }:
                LogFailure("this cluster's managers are Docker Engines, and HTTP routing needs Skep managers");
                break;
            case { Support: ManagerSupport.EarlierManagers, Error: RpcException e }:
                LogFailure($"a manager does not serve routers ({e.Status.Detail}); upgrade all managers");
                break;

            // A single failure usually means that the session is ending, which has its own message.
            case { Count: > 1 }:
                LogFailure(failure.Reason);
                break;
        }
        return null;
    }

    private void Revoke(string reason)
    {
        feed.Revoke();
        if (IsNews(reason))
        {
            RouterLog.Denied(logger, reason);
        }
    }

    private void LogFailure(string reason)
    {
        if (IsNews(reason))
        {
            RouterLog.WatchFailed(logger, reason);
        }
    }

    private bool IsNews(string reason)
    {
        bool isNews = reason != _logged;
        (_logged, _needsNotice) = (reason, true);
        return isNews;
    }

    private async Task WatchAsync(CallInvoker calls, Action served, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var outbox = Channel.CreateBounded<RouterMessage>(MaxQueuedMessages);

        // The leader sends an update only after the previous one is confirmed.
        var unconfirmed = Channel.CreateBounded<RouterUpdate>(1);
        List<Task> parts = [];
        try
        {
            using AsyncDuplexStreamingCall<RouterMessage, RouterUpdate> call =
                new Routers.RoutersClient(calls).Watch(cancellationToken: ending.Token);
            parts.Add(ReportAsync(outbox.Writer, ending.Token));
            parts.Add(SendAsync(outbox.Reader, call.RequestStream, ending.Token));
            parts.Add(ReceiveAsync(call.ResponseStream, unconfirmed.Writer, ending.Token));
            parts.Add(ConfirmAsync(unconfirmed.Reader, outbox.Writer, served, ending.Token));
            await await Task.WhenAny(parts);
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _isConnected = false;
        }
    }

    // It never waits for the traffic process, so that it sees a denial even while that cannot start.
    private async Task ReceiveAsync(IAsyncStreamReader<RouterUpdate> updates, ChannelWriter<RouterUpdate> unconfirmed, CancellationToken ct)
    {
        var assembly = new UpdateAssembly();
        while (await updates.MoveNext(ct))
        {
            if (assembly.Add(updates.Current) is { } update)
            {
                feed.Apply(update);
                await unconfirmed.WriteAsync(update, ct);
            }
        }
    }

    private async Task ConfirmAsync(
        ChannelReader<RouterUpdate> unconfirmed, ChannelWriter<RouterMessage> outbox, Action served, CancellationToken ct)
    {
        await foreach (RouterUpdate update in unconfirmed.ReadAllAsync(ct))
        {
            await feed.UntilAppliedAsync(ct);
            if (_needsNotice)
            {
                RouterLog.Connected(logger, feed.CertificateCount);
            }
            (_isConnected, _needsNotice, _logged) = (true, false, "");
            served();
            RequestLogResult[] found = await Task.WhenAll(update.LogQueries.Select(query => router.FindAsync(query, ct)));
            await outbox.WriteAsync(new() { AppliedSequence = update.Sequence, LogResults = { found } }, ct);
            foreach (string taskId in update.DrainTaskIds)
            {
                // Not awaited: it ends with the task's requests, or is canceled with the call.
                _ = ConfirmDrainAsync(taskId, outbox, ct);
            }
        }
    }

    private async Task ConfirmDrainAsync(string taskId, ChannelWriter<RouterMessage> outbox, CancellationToken ct)
    {
        await router.UntilDrainedAsync(taskId, ct);
        await outbox.WriteAsync(new() { DrainedTaskIds = { taskId } }, ct);
    }

    private async Task ReportAsync(ChannelWriter<RouterMessage> outbox, CancellationToken ct)
    {
        var batch = new ReportBatch();
        using var samples = new PeriodicTimer(SampleInterval, time);
        do
        {
            RouterReport sample = await router.TakeReportAsync(ct);
            sample.Problems.Add(problems());
            if (batch.Add(sample) is { } report)
            {
                await outbox.WriteAsync(new() { Report = report }, ct);
            }
        }
        while (await samples.WaitForNextTickAsync(ct));
    }

    private static async Task SendAsync(
        ChannelReader<RouterMessage> outbox, IClientStreamWriter<RouterMessage> messages, CancellationToken ct)
    {
        try
        {
            await foreach (RouterMessage message in outbox.ReadAllAsync(ct))
            {
                await messages.WriteAsync(message, ct);
            }
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException or IOException)
        {
            // The call has ended, and only a read gets its status with the trailers.
            await foreach (RouterMessage _ in outbox.ReadAllAsync(ct))
            {
                // Discarded, so that the reader is never blocked.
            }
        }
    }
}
