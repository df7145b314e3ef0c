using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.Linux;
using Skep.V1;
using Method = Skep.V1.ProxiedCall.Types.Method;

namespace Skep.Node.Proxy;

/// <summary>
/// Makes the calls of this manager's agents at the leader, and repeats them at the next leader, so that agents do not notice an election.
/// Only the leader acknowledges a heartbeat or a report.
/// </summary>
/// <param name="catchUp">Waits for a read index; false if the leader changed meanwhile.</param>
internal sealed class SessionProxy(CurrentUplink current, Func<CancellationToken, Task<bool>> catchUp, TimeProvider time)
{
    /// <summary>How long a call waits for a leader. An agent leaves a partitioned manager earlier, when a heartbeat is late.</summary>
    public static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(30);

    private const int MaxAttempts = 7;

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, ProxiedSession> _sessions = new(StringComparer.Ordinal);

    public int SessionCount => _sessions.Count;

    /// <inheritdoc cref="CurrentUplink.IsBypassed"/>
    public bool IsBypassed => current.IsBypassed;

    /// <inheritdoc cref="Uplink"/>
    public Task<ProxiedResponse> CallAsync(AgentCall call, Func<ByteString, Task> respond, CancellationToken ct)
    {
        if (call.Method == Method.ReportHealth && _sessions.TryGetValue(call.Caller.NodeId, out ProxiedSession? session))
        {
            session.Health = call;
        }
        return call.Method switch
        {
            Method.Session => SessionAsync(call, respond, ct),
            Method.ListenForLogs => ListenForLogsAsync(call, respond, ct),
            _ => RepeatAsync((uplink, isRepeated) => uplink(call with { IsRepeated = isRepeated }, respond, ct), IsTransient, ct),
        };
    }

    /// <summary>Runs a stream that reads the local store while the leader has its session. The store is up to date at the start.</summary>
    /// <exception cref="RpcException">The session has ended, or the store does not catch up.</exception>
    public async Task HoldAsync(CallerIdentity caller, string sessionId, Func<CancellationToken, Task> stream, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var valid = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var call = new AgentCall(Method.HoldSession, caller, new AssignmentsRequest { SessionId = sessionId }.ToByteString());
        Task<ProxiedResponse> holding = CallAsync(call, _ => Task.FromResult(valid.TrySetResult()), ending.Token);
        Task streaming = StreamAsync(ending.Token);
        Task first = await Task.WhenAny(holding, streaming);
        await ending.CancelAsync();
        await Task.WhenAll(holding, streaming).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ct.IsCancellationRequested)
        {
            return;
        }
        await first;
        if (first == holding)
        {
            ProxiedResponse end = await holding;
            throw new RpcException(new((StatusCode)end.StatusCode, end.StatusDetail));
        }

        async Task StreamAsync(CancellationToken token)
        {
            await valid.Task.WaitAsync(token);
            await CatchUpAsync(token);
            await stream(token);
        }
    }

    private static bool IsTransient(StatusCode code) => code is StatusCode.Aborted or StatusCode.Unavailable;

    // An agent stops the tasks that a complete set lacks, and it may have got them from a manager that is ahead of this one.
    private async Task CatchUpAsync(CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(LeaderTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            while (!await catchUp(either.Token))
            {
                await Task.Delay(FirstDelay, time, either.Token);
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new RpcException(new(StatusCode.Unavailable, "this manager lags behind the leader; try another manager"));
        }
    }

    private async Task<ProxiedResponse> SessionAsync(AgentCall call, Func<ByteString, Task> respond, CancellationToken ct)
    {
        var session = new ProxiedSession();
        try
        {
            // The agent backs off by itself if the leader rejects a registration.
            return await RepeatAsync(AttemptAsync, static code => code == StatusCode.Aborted, ct);
        }
        finally
        {
            _sessions.TryRemove(new(call.Caller.NodeId, session));
        }

        async Task<ProxiedResponse> AttemptAsync(Uplink uplink, bool isRepeated)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(ct);
            Task? health = null;
            try
            {
                return await uplink(call, ReceiveAsync, ct);
            }
            finally
            {
                await ended.CancelAsync();
                await (health ?? Task.CompletedTask);
            }

            Task ReceiveAsync(ByteString message)
            {
                health ??= RepeatHealthAsync(session, uplink, ended.Token);
                return NoteAsync(message);
            }
        }

        Task NoteAsync(ByteString message)
        {
            if (call.Method == Method.Session)
            {
                var resume = new SessionRequest { SessionId = SessionMessage.Parser.ParseFrom(message).SessionId };
                call = call with { Method = Method.ResumeSession, Request = resume.ToByteString(), IsRepeated = true };
                _sessions[call.Caller.NodeId] = session;
            }
            return respond(message);
        }
    }

    // Only the leader's memory has a node's health, and the agent reports it only when it changes. So this tries until the session ends.
    private async Task RepeatHealthAsync(ProxiedSession session, Uplink uplink, CancellationToken ended)
    {
        try
        {
            for (int failures = 1; session.Health is { } latest; failures++)
            {
                ProxiedResponse end = await uplink(latest with { IsRepeated = true }, static _ => Task.CompletedTask, ended);
                if ((StatusCode)end.StatusCode == StatusCode.OK)
                {
                    return;
                }
                await Task.Delay(Backoff.After(failures, FirstDelay, MaxDelay), time, ended);
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The session's next attempt repeats the report.
        }
    }

    // The leader ends this stream without an error when it loses leadership. Its subscriptions end with it.
    private Task<ProxiedResponse> ListenForLogsAsync(AgentCall call, Func<ByteString, Task> respond, CancellationToken ct)
    {
        HashSet<string> open = [];
        return RepeatAsync(AttemptAsync, static code => code == StatusCode.OK || IsTransient(code), ct);

        async Task<ProxiedResponse> AttemptAsync(Uplink uplink, bool isRepeated)
        {
            ProxiedResponse end = await uplink(call with { IsRepeated = isRepeated }, NoteAsync, ct);
            foreach (string id in open)
            {
                await respond(new SubscriptionMessage { Id = id, Close = true }.ToByteString());
            }
            open.Clear();
            return end;
        }

        Task NoteAsync(ByteString message)
        {
            SubscriptionMessage subscription = SubscriptionMessage.Parser.ParseFrom(message);
            _ = subscription.Close ? open.Remove(subscription.Id) : open.Add(subscription.Id);
            return respond(message);
        }
    }

    private async Task<ProxiedResponse> RepeatAsync(
        Func<Uplink, bool, Task<ProxiedResponse>> attempt, Func<StatusCode, bool> isRepeatable, CancellationToken ct)
    {
        for (int failures = 0; ;)
        {
            Task<Uplink?> next = current.Next;
            await ((Task)next).WaitAsync(LeaderTimeout, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
            if (!next.IsCompleted || await next is not { } uplink)
            {
                return AgentCall.End(
                    StatusCode.Unavailable,
                    next.IsCompleted ? "this manager no longer serves agents itself; reconnect" : "this manager cannot reach a leader");
            }
            long began = time.GetTimestamp();
            ProxiedResponse end = await attempt(uplink, failures > 0);
            ct.ThrowIfCancellationRequested();
            failures = time.GetElapsedTime(began) > MaxDelay ? 1 : failures + 1;
            if (!isRepeatable((StatusCode)end.StatusCode) || failures == MaxAttempts)
            {
                return end;
            }
            if (current.Next == next)
            {
                await Task.Delay(Backoff.After(failures, FirstDelay, MaxDelay), time, ct);
            }
        }
    }

    private sealed class ProxiedSession
    {
        public AgentCall? Health { get; set; }
    }
}
