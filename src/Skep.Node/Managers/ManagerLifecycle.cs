using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Linux;
using Skep.Node.StateFiles;

namespace Skep.Node.Managers;

/// <summary>
/// Runs the manager while this node's certificate says that it is one: started when the node is promoted, ended when it is demoted,
/// and then its log goes too, which the others take no further part of.
/// </summary>
internal sealed partial class ManagerLifecycle(NodeContext node, Func<Task<ManagerHost>> start) : IAsyncDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    private readonly ILogger _logger = node.Logger<ManagerLifecycle>();
    private readonly CannotManageReport _report = new(node.Identity, node.State);
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ManagerHost? _manager;
    private Task _following = Task.CompletedTask;

    /// <summary>Where this machine reaches its own manager; null while it runs none.</summary>
    public string? AddressFromHere => _manager?.AddressFromHere;

    /// <summary>Fails when a manager's log does; the process must stop then.</summary>
    public Task Failure => _failure.Task;

    /// <summary>Has the manager renew this node's expired certificate; false if none runs, or it cannot.</summary>
    public bool RenewExpiredCertificate() => _manager?.RenewExpiredCertificate() == true;

    /// <summary>Starts the manager where there is to be one, and follows the certificate from then on.</summary>
    /// <exception cref="NodeStartException">The manager cannot be started.</exception>
    public async Task StartAsync()
    {
        NodeIdentity identity = node.Identity.Current;
        if (identity.Role == NodeRole.Manager)
        {
            await TakeAsync();
        }
        else
        {
            ForgetManager();
        }
        _following = Task.Run(() => FollowAsync(identity, _stopping.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await StopAsync();
        _stopping.Dispose();
    }

    private async Task FollowAsync(NodeIdentity identity, CancellationToken ct)
    {
        try
        {
            while (true)
            {
                identity = await node.Identity.NextAsync(identity, ct);
                if (identity.Role == NodeRole.Manager && _manager is null)
                {
                    LogPromoted(_logger);
                    await TakeUntilItWorksAsync(ct);
                }
                else if (identity.Role == NodeRole.Worker && _manager is not null)
                {
                    LogDemoted(_logger);
                    await StopAsync();
                    ForgetManagerOrSay();
                }
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            _failure.TrySetException(e);
        }
    }

    // What keeps a promoted node from managing must not keep it from working.
    private async Task TakeUntilItWorksAsync(CancellationToken ct)
    {
        for (TimeSpan pause = FirstPause; node.Identity.Current.Role == NodeRole.Manager;)
        {
            try
            {
                await TakeAsync();
                return;
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogNotStarted(_logger, e.Message, pause.TotalSeconds);
                await _report.SendAsync(e.Message, ct);
            }
            await Task.Delay(pause, node.Time, ct);
            pause = Backoff.Next(pause, MaxPause);
        }
    }

    private async Task TakeAsync()
    {
        ManagerHost started = await start();
        _manager = started;
        Failures.Forward(started.Failure, _failure);
    }

    // A worker's machine starts without anybody who knows the unlock key, and holds nothing that it would guard.
    private void ForgetManager()
    {
        MemberFile.Remove(node.State);
        node.Keys.ForgetManager();
    }

    private void ForgetManagerOrSay()
    {
        try
        {
            ForgetManager();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotForgotten(_logger, e.Message);
        }
    }

    private async Task StopAsync()
    {
        if (_manager is { } running)
        {
            _manager = null;
            await running.DisposeAsync();
        }
    }

    [LoggerMessage(EventId = 2231, Level = LogLevel.Information, Message = "This node is promoted to manager")]
    private static partial void LogPromoted(ILogger logger);

    [LoggerMessage(
        EventId = 2232, Level = LogLevel.Information, Message = "This node is demoted to worker; its copy of the cluster's log is removed")]
    private static partial void LogDemoted(ILogger logger);

    [LoggerMessage(
        EventId = 2234,
        Level = LogLevel.Error,
        Message = "What this node had as a manager could not be removed: {Reason}. The next start removes it")]
    private static partial void LogNotForgotten(ILogger logger, string reason);

    [LoggerMessage(
        EventId = 2233,
        Level = LogLevel.Error,
        Message = "This node is to manage and cannot: {Reason}. It goes on as a worker and tries again in {DelayS} s")]
    private static partial void LogNotStarted(ILogger logger, string reason, double delayS);
}
