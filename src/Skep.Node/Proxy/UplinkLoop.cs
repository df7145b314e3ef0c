using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Tls;
using Skep.Linux;
using Skep.Manager.Dispatch;
using Skep.Manager.Loops;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Node.Proxy;

/// <summary>Keeps the uplink connected to the leader. It runs on every manager.</summary>
internal sealed partial class UplinkLoop(
    CurrentUplink current,
    GroupMembers members,
    NodeIdentitySource identity,
    NodeDispatcher dispatcher,
    Uplink local,
    TimeProvider time,
    ILogger<UplinkLoop> logger) : ManagerLoop(time, logger)
{
    // Each election causes a few failures. This many take about 10 s.
    private const int FailuresToWarn = 10;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MinBypass = TimeSpan.FromMinutes(1);

    private ulong _leaderApplied;

    protected override async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            current.Reset();
            MembersView view = await members.WaitForAsync(static v => v.Find(v.LeaderId) is not null, ct);
            using var term = CancellationTokenSource.CreateLinkedTokenSource(ct);

            // A leader that is only missed for a moment keeps its uplink.
            Task[] parts =
            [
                members.WaitForAsync(v => v.LeaderId != 0 && v.Term != view.Term, term.Token),
                view.LeaderId == view.SelfId ? LeadAsync(term.Token) : FollowAsync(view.Find(view.LeaderId)!, term.Token),
            ];
            await UntilFirstAsync(parts, term);
        }
    }

    private static async Task<Task> UntilFirstAsync(Task[] parts, CancellationTokenSource ending)
    {
        Task first = await Task.WhenAny(parts);
        await ending.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        return first;
    }

    private async Task LeadAsync(CancellationToken ct)
    {
        using var serving = CancellationTokenSource.CreateLinkedTokenSource(ct, await dispatcher.UntilRunningAsync(ct));
        current.Set(local);
        await Task.Delay(Timeout.Infinite, serving.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The dispatcher needs a moment to stop.
        current.Reset();
        await Task.Delay(FirstDelay, Time, ct);
    }

    private async Task FollowAsync(ClusterMember leader, CancellationToken ct)
    {
        for (int failures = 1; ; failures++)
        {
            try
            {
                if (await ServeAsync(members.AddressOf(leader), () => failures = 1, ct))
                {
                    current.Set(null);
                    LogLagging(Logger);
                    await Task.Delay(MinBypass, Time, ct);
                    await members.WaitForAsync(v => v.AppliedIndex >= _leaderApplied, ct);
                }
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied)
            {
                // The leader runs 0.2.0, or does not count this node as a manager.
                current.Set(null);
                LogDisconnected(Logger, LogLevel.Debug, e.Status.Detail);
                await Task.Delay(MinBypass, Time, ct);
            }
            catch (Exception e) when (e is RpcException or TimeoutException or IOException)
            {
                LogDisconnected(Logger, failures == FailuresToWarn ? LogLevel.Warning : LogLevel.Debug, e.Message);
            }
            await Task.Delay(Backoff.After(failures, FirstDelay, MaxDelay), Time, ct);
        }
    }

    /// <returns>Whether it ended because this manager lags.</returns>
    private async Task<bool> ServeAsync(string address, Action connected, CancellationToken ct)
    {
        using GrpcChannel channel = ManagerChannel.As(identity, address);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using AsyncDuplexStreamingCall<ProxiedCalls, ProxiedResponses> stream =
            new AgentProxy.AgentProxyClient(channel).Connect(cancellationToken: ending.Token);
        if (!await stream.ResponseStream.MoveNext(ct).WaitAsync(ConnectTimeout, Time, ct))
        {
            return false;
        }
        connected();
        _leaderApplied = stream.ResponseStream.Current.AppliedIndex;
        var uplink = new RemoteUplink(Time);
        current.Set(uplink.CallAsync);
        try
        {
            Task lagging = UntilLaggingAsync(ending.Token);
            Task carrying = uplink.RunAsync(stream, index => Volatile.Write(ref _leaderApplied, index), ending.Token);
            return await UntilFirstAsync([lagging, carrying], ending) == lagging;
        }
        finally
        {
            current.Reset();
            uplink.End();
        }
    }

    private async Task UntilLaggingAsync(CancellationToken ct)
    {
        var lag = new FollowerLag();
        while (!lag.IsExcessive(members.View.AppliedIndex, Volatile.Read(ref _leaderApplied)))
        {
            await Task.Delay(FollowerLag.CheckInterval, Time, ct);
        }
    }

    [LoggerMessage(
        EventId = 2282,
        Level = LogLevel.Warning,
        Message = "This manager's store lags behind the leader's, so its agents reconnect and get their tasks from the leader. "
            + "Check this manager's disk and CPU")]
    private static partial void LogLagging(ILogger logger);

    [LoggerMessage(EventId = 2283, Message = "The stream for agents' calls to the leader failed: {Reason}")]
    private static partial void LogDisconnected(ILogger logger, LogLevel level, string reason);
}
