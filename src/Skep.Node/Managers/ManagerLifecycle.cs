using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Linux;
using Skep.Node.StateFiles;

namespace Skep.Node.Managers;

/// <summary>
/// Runs the manager while this node's certificate has that role: starts it on promotion, and on demotion stops it and deletes its data.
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

    /// <summary>The local address of this node's manager; null if none runs.</summary>
    public string? AddressFromHere => _manager?.AddressFromHere;

    /// <summary>Faults if the manager's Raft log fails; the process must then stop.</summary>
    public Task Failure => _failure.Task;

    /// <summary>Renews this node's expired certificate through its manager; false if none runs, or it cannot.</summary>
    public bool RenewExpiredCertificate() => _manager?.RenewExpiredCertificate() == true;

    /// <summary>Starts the manager if the certificate has that role, and then follows role changes.</summary>
    /// <exception cref="NodeStartException">The manager cannot be started.</exception>
    public async Task StartAsync()
    {
        NodeIdentity identity = node.Identity.Current;
        if (identity.Role == NodeRole.Manager)
        {
            await StartManagerAsync();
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
                identity = await NextIdentityAsync(identity, ct);
                if (identity.Role == NodeRole.Manager && _manager is null)
                {
                    LogPromoted(_logger);
                    await StartWithRetriesAsync(ct);
                }
                else if (identity.Role == NodeRole.Worker && _manager is not null)
                {
                    LogDemoted(_logger);
                    await StopAsync();
                    ForgetManagerOrLog();
                }
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            _failure.TrySetException(e);
        }
    }

    // Meanwhile a worker deletes the blobs that it had as a manager. That ends before a promotion starts the manager.
    private async Task<NodeIdentity> NextIdentityAsync(NodeIdentity identity, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task deleting = _manager is null && identity.Role == NodeRole.Worker
            ? Task.Run(() => FormerManagerBlobs.Of(node).DeleteAsync(ending.Token), CancellationToken.None)
            : Task.CompletedTask;
        try
        {
            return await node.Identity.NextAsync(identity, ct);
        }
        finally
        {
            await ending.CancelAsync();
            await deleting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (deleting.Exception?.InnerException is { } failure)
            {
                LogNotForgotten(_logger, failure.Message);
            }
        }
    }

    // A promoted node that cannot start its manager must keep running tasks.
    private async Task StartWithRetriesAsync(CancellationToken ct)
    {
        for (TimeSpan pause = FirstPause; node.Identity.Current.Role == NodeRole.Manager;)
        {
            try
            {
                await StartManagerAsync();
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

    private async Task StartManagerAsync()
    {
        ManagerHost started = await start();
        _manager = started;
        Failures.Forward(started.Failure, _failure);
    }

    // A worker must start without the unlock key, and stores nothing that the key protects.
    private void ForgetManager()
    {
        MemberFile.Remove(node.State);
        node.Keys.ForgetManager();
    }

    private void ForgetManagerOrLog()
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

    [LoggerMessage(EventId = 2231, Level = LogLevel.Information, Message = "This node was promoted to manager")]
    private static partial void LogPromoted(ILogger logger);

    [LoggerMessage(
        EventId = 2232, Level = LogLevel.Information, Message = "This node was demoted to worker; removing its Raft log")]
    private static partial void LogDemoted(ILogger logger);

    [LoggerMessage(
        EventId = 2234,
        Level = LogLevel.Error,
        Message = "Failed to remove this node's manager state: {Reason}. It will be removed at the next start")]
    private static partial void LogNotForgotten(ILogger logger, string reason);

    [LoggerMessage(
        EventId = 2233,
        Level = LogLevel.Error,
        Message = "Failed to start the manager: {Reason}. Continuing as a worker and retrying in {DelayS} s")]
    private static partial void LogNotStarted(ILogger logger, string reason, double delayS);
}
