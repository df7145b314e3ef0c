using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.V1;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Skep.Agent.Endpoints;

/// <summary>Lets the HTTP routers finish their requests to a withdrawn task before it gets its stop signal.</summary>
internal sealed class RouterDrains(AgentSessions sessions, TimeProvider time, ILogger logger)
{
    /// <summary>How long a drain waits for a new leader.</summary>
    public static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The time that the leader's response may take after the drain's own timeout.</summary>
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(24);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    public bool HasManager => sessions.IsConnected;

    /// <summary>Whether the cluster has routers, for a node without an endpoint table. False without a manager.</summary>
    public async Task<bool> HasRoutersAsync(string taskId, CancellationToken ct) =>
        HasManager && await CallAsync(taskId, TimeSpan.Zero, ct) > 0;

    /// <summary>Waits until the routers have no request in flight to a task, or for the timeout.</summary>
    public async Task DrainAsync(string taskId, TimeSpan timeout, CancellationToken ct)
    {
        if (timeout > TimeSpan.Zero && await CallAsync(taskId, timeout < MaxTimeout ? timeout : MaxTimeout, ct) is > 0 and var pending)
        {
            EndpointLog.DrainUnconfirmed(logger, taskId, pending);
        }
    }

    private async Task<uint> CallAsync(string taskId, TimeSpan timeout, CancellationToken ct)
    {
        long began = time.GetTimestamp();
        using var timer = new CancellationTokenSource(timeout + ResponseTimeout, time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        string reason = "the managers did not respond";
        try
        {
            while (true)
            {
                SessionChannel session = await sessions.CurrentAsync(waiting.Token).WaitAsync(LeaderTimeout, time, waiting.Token);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(waiting.Token, session.Ended);
                var left = TimeSpan.FromTicks(Math.Max(0, (timeout - time.GetElapsedTime(began)).Ticks));
                try
                {
                    var request = new DrainTaskRequest { TaskId = taskId, Timeout = Duration.FromTimeSpan(left) };
                    var client = new Routers.RoutersClient(session.Calls);
                    return (await client.DrainAsync(request, cancellationToken: either.Token)).PendingRouters;
                }
                catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied or StatusCode.NotFound)
                {
                    // The managers have no routers, or the task is unknown to them.
                    return 0;
                }
                catch (Exception e) when (e is RpcException or OperationCanceledException or ObjectDisposedException)
                {
                    // A new leader does not know of the drain.
                    reason = e is RpcException { StatusCode: not StatusCode.Cancelled } rpc ? rpc.Status.Detail : reason;
                }

                await Task.Delay(RetryDelay, time, waiting.Token);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or TimeoutException)
        {
            ct.ThrowIfCancellationRequested();
            EndpointLog.DrainFailed(logger, taskId, reason);
            return 0;
        }
    }
}
