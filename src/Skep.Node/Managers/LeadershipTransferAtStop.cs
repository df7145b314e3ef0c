using Microsoft.Extensions.Logging;
using Skep.Manager.Roles;
using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Node.Managers;

/// <summary>Transfers this manager's leaderships before it stops, so that the others need no election.</summary>
internal sealed partial class LeadershipTransferAtStop(
    GroupMembers managers, ServiceGroups services, ILogger<LeadershipTransferAtStop> logger)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(1);

    /// <summary>A failure is logged, and the manager stops anyway.</summary>
    public async Task RunAsync()
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            if (await NextAsync(managers, [.. services.Open.Select(static s => s.Members.View)], timeout.Token)
                is { } next)
            {
                await LeadershipTransfer.RunAsync(managers, services.Open, next, timeout.Token);
                LogTransferred(logger, next);
            }

            // Groups that the managers' next leader could not take, or of which this manager led nothing else.
            foreach (GroupMembers service in services.Open.Select(static s => s.Members))
            {
                if (await NextAsync(service, [managers.View], timeout.Token) is { } other)
                {
                    await service.TransferAsync(other, timeout.Token);
                }
            }
        }
        catch (Exception e)
        {
            LogNotTransferred(logger, e.Message);
        }
    }

    // The best successor leads the other groups already, or can.
    private static async Task<ulong?> NextAsync(GroupMembers group, IReadOnlyList<MembersView> others, CancellationToken ct)
    {
        MembersView view = group.View;
        if (!view.IsLeading || view.Voters.Count() < 2)
        {
            return null;
        }
        return (await group.ReadProgressAsync(ct))
            .Where(s => s.Id != view.SelfId && view.Voters.Any(v => v.Id == s.Id))
            .OrderBy(static s => s.Silence > MaxSilence)
            .ThenByDescending(s => others.Count(o => o.LeaderId == s.Id))
            .ThenByDescending(s => others.Count(o => o.Find(s.Id)?.Kind == MemberKind.Voter))
            .ThenBy(static s => s.LagEntries)
            .FirstOrDefault()?.Id;
    }

    [LoggerMessage(EventId = 2221, Level = LogLevel.Information, Message = "Transferring leadership to manager {Member:x}")]
    private static partial void LogTransferred(ILogger logger, ulong member);

    [LoggerMessage(
        EventId = 2222, Level = LogLevel.Warning, Message = "Leadership transfer failed; the others will hold an election: {Reason}")]
    private static partial void LogNotTransferred(ILogger logger, string reason);
}
