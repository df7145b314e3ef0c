using Microsoft.Extensions.Logging;
using Skep.Manager;
using Skep.Node.Forwarding;
using Skep.Store;
using Skep.Store.Members;

namespace Skep.Node.Managers;

/// <summary>Starts the leader's loops when this manager becomes the leader, and stops them when it loses leadership.</summary>
internal sealed partial class Leadership(
    GroupMembers members,
    ManagerParts parts,
    LeaderWatch watch,
    Func<CancellationToken, Task> beforeFirst,
    TimeProvider time,
    ILogger<Leadership> logger) : IAsyncDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public void Start() => _running = Task.Run(() => RunAsync(_stopping.Token));

    /// <summary>Faults if the Raft group stops, or the leader's initialization fails.</summary>
    public Task Completion => _running;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task RunAsync(CancellationToken ct)
    {
        MembersView? seen = null;
        ulong leadingTerm = 0;
        try
        {
            while (true)
            {
                MembersView view = await members.WaitForAsync(
                    v => seen is null || v.IsLeading != seen.IsLeading || v.Term != seen.Term || v.LeaderId != seen.LeaderId,
                    ct);
                seen = view;
                watch.Observe(view);
                if (leadingTerm != 0 && (!view.IsLeading || view.Term != leadingTerm))
                {
                    LogLost(logger, leadingTerm);
                    await parts.StopLeadingAsync();
                    leadingTerm = 0;
                }
                if (view.IsLeading && leadingTerm == 0)
                {
                    try
                    {
                        await beforeFirst(ct);
                    }
                    catch (StoreException e)
                        when (e.Kind is StoreErrorKind.NotLeader or StoreErrorKind.OutcomeUnknown or StoreErrorKind.Full)
                    {
                        LogNotYet(logger, e.Message);
                        await Task.Delay(RetryPause, time, ct);
                        seen = null;
                        continue;
                    }
                    leadingTerm = view.Term;
                    LogLeads(logger, view.Term);
                    parts.StartLeading();
                }
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException && ct.IsCancellationRequested)
        {
            // The manager stops.
        }
    }

    [LoggerMessage(EventId = 2201, Level = LogLevel.Information, Message = "This manager is the leader (term {Term})")]
    private static partial void LogLeads(ILogger logger, ulong term);

    [LoggerMessage(EventId = 2203, Level = LogLevel.Warning, Message = "The new leader cannot initialize yet: {Reason}; retrying")]
    private static partial void LogNotYet(ILogger logger, string reason);

    [LoggerMessage(EventId = 2202, Level = LogLevel.Information, Message = "This manager lost leadership (term {Term})")]
    private static partial void LogLost(ILogger logger, ulong term);
}
