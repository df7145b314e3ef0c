using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Agent.Tasks;

namespace Skep.Agent.Session;

/// <summary>
/// A session with a manager. It registers the node with its description. Then heartbeats, session messages, assignments, status reports and
/// logs run at the same time; if one of them fails, the session ends. A call that is only late does not end it.
/// Source: moby/swarmkit agent/session.go.
/// </summary>
internal sealed class ManagerSession(
    GrpcChannel channel,
    string manager,
    Heartbeats heartbeats,
    StatusReports reports,
    Func<AssignmentsMessage, CancellationToken, Task> assign,
    TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan RegistrationLateAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RegistrationTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ShortestPeriod = TimeSpan.FromMilliseconds(100);

    private readonly Dispatcher.DispatcherClient _client = new(channel);

    /// <summary>The session's id, which the manager assigns.</summary>
    public string Id { get; private set; } = "";

    /// <summary>Runs until something fails or it is cancelled; it always ends with an exception.</summary>
    /// <param name="request">The node's description, and the id of the previous session.</param>
    /// <param name="onMessage">Processes each session message, including the first.</param>
    /// <param name="onRegistered">Called when the manager has accepted the node, and all parts of the session have started.</param>
    /// <param name="beside">Starts what else runs during the session, such as logs. The first that ends, ends the session.</param>
    /// <param name="ct">Cancels the session.</param>
    public async Task RunAsync(
        SessionRequest request,
        Func<SessionMessage, CancellationToken, Task> onMessage,
        Action onRegistered,
        Func<CancellationToken, Task[]> beside,
        CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using AsyncServerStreamingCall<SessionMessage> call = _client.Session(request, cancellationToken: ending.Token);
        IAsyncStreamReader<SessionMessage> messages = call.ResponseStream;
        if (!await FirstAsync(messages, request.SessionId, ending.Token))
        {
            throw new SessionException("the manager closed the connection before the session started");
        }

        Id = messages.Current.SessionId;
        await onMessage(messages.Current, ending.Token);
        SessionLog.Registered(logger, manager, Id);

        Task[] parts =
        [
            ListenAsync(messages, onMessage, ending.Token),
            HeartbeatAsync(ending.Token),
            AssignmentsAsync(ending.Token),
            ReportAsync(ending.Token),
            .. beside(ending.Token),
        ];

        // A shutdown continues from here. It would not wait for the withdrawal of its tasks if the parts were not connected yet.
        onRegistered();
        Task first = await Task.WhenAny(parts);
        await ending.CancelAsync();
        await Task.WhenAll(parts).ContinueWith(_ => { }, TaskScheduler.Default);
        await first;
        throw new SessionException("the session ended");
    }

    private async Task<bool> FirstAsync(IAsyncStreamReader<SessionMessage> messages, string previousId, CancellationToken ct)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task<bool> first = messages.MoveNext(ct);
        Task watch = WatchRegistrationAsync(previousId, waiting.Token);
        try
        {
            await Task.WhenAny(first, watch).WaitAsync(RegistrationTimeout, time, ct);
            if (!first.IsCompleted)
            {
                await watch;
            }
            return await first;
        }
        catch (TimeoutException)
        {
            throw new SessionException("session initiation timed out");
        }
        finally
        {
            await waiting.CancelAsync();
            await watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // A registration waits for the store and a heartbeat does not, so a heartbeat distinguishes a frozen manager from a busy one. Ends only
    // with an exception.
    private async Task WatchRegistrationAsync(string previousId, CancellationToken ct)
    {
        await Task.Delay(RegistrationLateAfter, time, ct);
        try
        {
            if (heartbeats.HasOthers)
            {
                await heartbeats.SendAsync(previousId, ct);
            }
        }
        catch (RpcException e) when (Heartbeats.IsUnknownSession(e))
        {
            // The manager responds.
        }
        await Task.Delay(Timeout.Infinite, ct);
    }

    private static async Task ListenAsync(
        IAsyncStreamReader<SessionMessage> messages, Func<SessionMessage, CancellationToken, Task> onMessage, CancellationToken ct)
    {
        while (await messages.MoveNext(ct))
        {
            await onMessage(messages.Current, ct);
        }

        throw new SessionException("the manager ended the session");
    }

    private async Task HeartbeatAsync(CancellationToken ct)
    {
        while (true)
        {
            HeartbeatResponse response = await heartbeats.SendAsync(Id, ct);
            TimeSpan period = response.Period?.ToTimeSpan() ?? TimeSpan.Zero;
            await Task.Delay(period > ShortestPeriod ? period : ShortestPeriod, time, ct);
        }
    }

    private async Task AssignmentsAsync(CancellationToken ct)
    {
        await foreach (AssignmentsMessage message in new AssignmentStream(_client, Id).ReadAsync(ct))
        {
            await assign(message, ct);
        }
    }

    private async Task ReportAsync(CancellationToken ct)
    {
        while (true)
        {
            IReadOnlyList<KeyValuePair<string, TaskStatus>> batch = await reports.NextBatchAsync(ct);
            try
            {
                await SendAsync(batch, ct);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
            {
                // The manager does not know the task of one of these reports any more. Send the others separately, so that they are not
                // lost.
                await SendOneByOneAsync(batch, ct);
            }
        }
    }

    private async Task SendOneByOneAsync(IReadOnlyList<KeyValuePair<string, TaskStatus>> batch, CancellationToken ct)
    {
        foreach (KeyValuePair<string, TaskStatus> one in batch)
        {
            try
            {
                await SendAsync([one], ct);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
            {
                reports.Acknowledge([one]);
            }
        }
    }

    private async Task SendAsync(IReadOnlyList<KeyValuePair<string, TaskStatus>> batch, CancellationToken ct)
    {
        var request = new UpdateTaskStatusRequest { SessionId = Id };
        request.Updates.AddRange(
            batch.Select(b => new UpdateTaskStatusRequest.Types.TaskStatusUpdate { TaskId = b.Key, Status = b.Value }));
        while (!await TrySendAsync(request, ct))
        {
            // The heartbeats decide whether the manager is down.
            SessionLog.ReportLate(logger, manager, ReportTimeout.TotalSeconds);
        }
        reports.Acknowledge(batch);
    }

    private async Task<bool> TrySendAsync(UpdateTaskStatusRequest request, CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(ReportTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        using AsyncUnaryCall<UpdateTaskStatusResponse> call = _client.UpdateTaskStatusAsync(request, cancellationToken: either.Token);
        try
        {
            await call;
            return true;
        }
        catch (Exception e)
            when (timer.IsCancellationRequested && !ct.IsCancellationRequested && e is RpcException or OperationCanceledException)
        {
            return false;
        }
    }
}
