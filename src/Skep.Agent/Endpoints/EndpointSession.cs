using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Api;
using Skep.V1;
using EndpointsClient = Skep.V1.Endpoints.EndpointsClient;

namespace Skep.Agent.Endpoints;

/// <summary>The part of a session that receives the endpoint table, and withdraws this node's tasks from it.</summary>
/// <param name="isNeeded">Whether the node has a use for the table.</param>
/// <param name="apply">Applies one message.</param>
/// <param name="stalled">Called with the reason while the node has a session, but gets no table.</param>
internal sealed class EndpointSession(
    Func<bool> isNeeded,
    Func<EndpointUpdate, CancellationToken, Task> apply,
    Action<string> stalled,
    TimeProvider time,
    Random random,
    ILogger logger)
{
    /// <summary>The timeout of a withdrawal. It is longer than the managers' own wait for the other nodes.</summary>
    public static readonly TimeSpan WithdrawTimeout = TimeSpan.FromSeconds(7);

    // With the backoff, that many take a few seconds: longer than a change of leader.
    private const int StalledAfterFailures = 6;

    private static readonly TimeSpan NeedCheckPeriod = TimeSpan.FromSeconds(2);

    // Managers keep withdrawals in memory only, so a new leader must be told again.
    private readonly ConcurrentDictionary<string, byte> _withdrawn = new(StringComparer.Ordinal);

    // They describe the node's table only between updates.
    private readonly Dictionary<string, ByteString> _digests = new(StringComparer.Ordinal);
    private bool _isWithinUpdate;
    private volatile Connection? _connection;
    private volatile ManagerSupport _support;
    private volatile bool _hasTable;

    /// <summary>What the last manager's response showed.</summary>
    public ManagerSupport Support => _support;

    /// <summary>Whether a manager has sent the table since the agent started.</summary>
    public bool HasTable => _hasTable;

    /// <summary>Runs for as long as a session does; no failure ends it.</summary>
    public async Task RunAsync(EndpointsClient client, CancellationToken ct)
    {
        Connection connection = _connection = new(client, ct);
        try
        {
            while (!isNeeded())
            {
                await Task.Delay(NeedCheckPeriod, time, ct);
            }

            await KeepWatchingAsync(connection);
        }
        finally
        {
            _connection = null;
        }
    }

    /// <summary>Waits until the other nodes stop sending to a task, with a timeout. Returns at once without a manager.</summary>
    public Task WithdrawAsync(string taskId)
    {
        _withdrawn[taskId] = 0;
        return _connection is { } connection && isNeeded() ? SendWithdrawalAsync(connection, taskId) : Task.CompletedTask;
    }

    /// <summary>Stops repeating the withdrawal of a task that has ended.</summary>
    public void Forget(string taskId) => _withdrawn.TryRemove(taskId, out _);

    private Task KeepWatchingAsync(Connection connection)
    {
        string logged = "";
        var call = new ReconnectingCall("the endpoint table", time, random, logger) { OnFailure = Report };
        return call.RunAsync(applied => WatchAsync(connection, applied), connection.Ended);

        TimeSpan? Report(CallFailure failure)
        {
            if (failure.Support != ManagerSupport.Assumed)
            {
                NoteUnsupported(failure.Support);
                return null;
            }

            // A single failure usually means that the session is ending, which has its own message.
            if (failure.Count == 1)
            {
                logged = "";
            }
            else if (failure.Reason != logged)
            {
                logged = failure.Reason;
                EndpointLog.WatchFailed(logger, logged);
            }

            if (failure.Count >= StalledAfterFailures)
            {
                stalled(failure.Reason);
            }
            return null;
        }
    }

    private void NoteUnsupported(ManagerSupport support)
    {
        if (_support == ManagerSupport.Assumed)
        {
            EndpointLog.NotServed(logger);
        }
        _support = support;
        stalled("a manager does not serve it; upgrade all managers");
    }

    private async Task WatchAsync(Connection connection, Action applied)
    {
        CancellationToken ct = connection.Ended;
        using AsyncDuplexStreamingCall<EndpointAck, EndpointUpdate> call = connection.Client.Watch(cancellationToken: ct);

        // Not awaited: a withdrawal waits for this node's acknowledgment, too. Each has a timeout and logs its own failure.
        foreach (string taskId in _withdrawn.Keys)
        {
            _ = SendWithdrawalAsync(connection, taskId);
        }

        if (_isWithinUpdate)
        {
            _digests.Clear();
        }

        await AcknowledgeAsync(call, new() { IsCompact = true, Digests = { _digests } }, ct);
        while (await call.ResponseStream.MoveNext(ct))
        {
            _support = ManagerSupport.Assumed;
            EndpointUpdate message = call.ResponseStream.Current;
            _isWithinUpdate = true;
            await apply(message, ct);
            EndpointTopics.UpdateDigests(_digests, message);
            if (!message.More)
            {
                (_hasTable, _isWithinUpdate) = (true, false);
                applied();
            }

            await AcknowledgeAsync(call, new() { Sequence = message.Sequence }, ct);
        }
    }

    private static async Task AcknowledgeAsync(
        AsyncDuplexStreamingCall<EndpointAck, EndpointUpdate> call, EndpointAck ack, CancellationToken ct)
    {
        try
        {
            await call.RequestStream.WriteAsync(ack, ct);
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException or IOException)
        {
            // The call has ended, and the next read throws its status.
        }
    }

    private async Task SendWithdrawalAsync(Connection connection, string taskId)
    {
        using var timer = new CancellationTokenSource(WithdrawTimeout, time);
        try
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(connection.Ended, timer.Token);
            WithdrawResponse response = await connection.Client.WithdrawAsync(new() { TaskId = taskId }, cancellationToken: either.Token);
            if (response.PendingNodes > 0)
            {
                EndpointLog.WithdrawUnconfirmed(logger, taskId, response.PendingNodes);
            }
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied or StatusCode.NotFound)
        {
            // The managers have no table, or no longer know the task.
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            string reason = new CallFailure(e, Count: 1).Reason;
            EndpointLog.WithdrawFailed(
                logger, taskId, timer.IsCancellationRequested ? $"no response within {WithdrawTimeout.TotalSeconds} s" : reason);
        }
    }

    private sealed record Connection(EndpointsClient Client, CancellationToken Ended);
}
