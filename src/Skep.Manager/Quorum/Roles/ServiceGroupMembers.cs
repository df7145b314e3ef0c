using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Manager.Loops;
using Skep.Store;
using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Manager.Roles;

/// <summary>
/// Keeps each service group's membership equal to the managers, and all leaderships on one manager. Runs on every manager and acts on the
/// groups that it leads. <see cref="ServiceGroupStep"/> decides each step.
/// </summary>
public sealed partial class ServiceGroupMembers(
    ClusterStore store, GroupMembers managers, ServiceGroups services, TimeProvider time, ILogger<ServiceGroupMembers> logger)
    : ManagerLoop(time, logger)
{
    /// <summary>
    /// A leader that shuts down transfers its service groups before the managers' group. So a leadership received from the managers' leader
    /// is transferred back only after this time. One won in an election is transferred immediately.
    /// </summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(1);

    /// <summary>How long the service groups are watched after the managers' leader changes, because they hold elections too.</summary>
    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(3);

    /// <summary>How long the groups are polled quickly after the managers change. A new member needs several steps in each.</summary>
    internal static readonly TimeSpan JoinTime = TimeSpan.FromMilliseconds(500);

    internal static readonly TimeSpan CatchUpPace = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LeadersPace = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RestPace = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxTransferPause = TimeSpan.FromSeconds(30);

    private readonly Dictionary<ServiceGroup, Progress> _progress = [];

    private (ulong Leader, long Since) _managersLeader;
    private (int Count, long Since) _voters;

    private bool IsElecting => Time.GetElapsedTime(_managersLeader.Since) < ElectionTime;

    protected override async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            MembersView seen = managers.View;
            if (seen.LeaderId != _managersLeader.Leader)
            {
                _managersLeader = (seen.LeaderId, Time.GetTimestamp());
            }
            _voters = seen.Voters.Count() == _voters.Count ? _voters : (seen.Voters.Count(), Time.GetTimestamp());
            (ServiceGroup Service, MembersView View)[] groups = [.. services.Open.Select(static s => (s, s.Members.View))];

            // A single manager has nothing to do until another joins.
            if (IsAlone(seen) && groups.All(static g => IsAlone(g.View)))
            {
                await managers.WaitForAsync(static v => !IsAlone(v), ct);
                continue;
            }
            await Task.WhenAll(groups.Select(g => StepAsync(g.Service, ct)));
            await WaitAsync(seen, groups, ct);
        }
    }

    // A watcher adds a cost to every command of its group, so service groups are watched only around an election.
    private async Task WaitAsync(MembersView seen, (ServiceGroup Service, MembersView View)[] groups, CancellationToken ct)
    {
        TimeSpan pace = IsElecting && !seen.IsLeading && groups.Any(static g => g.View.IsLeading) ? CatchUpPace
            : seen.IsLeading && Time.GetElapsedTime(_voters.Since) < JoinTime ? CatchUpPace
            : groups.Any(g => IsBusy(g.Service)) ? LeadersPace
            : RestPace;
        using var woken = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task Change(GroupMembers group, MembersView from) => group.WaitForAsync(
            v => v.LeaderId != from.LeaderId || v.IsLeading != from.IsLeading || v.Voters.Count() != from.Voters.Count(), woken.Token);
        Task[] waits =
        [
            Task.Delay(pace, Time, woken.Token),
            Change(managers, seen),
            .. IsElecting ? groups.Select(g => Change(g.Service.Members, g.View)) : [],
        ];
        Task first = await Task.WhenAny(waits);
        await woken.CancelAsync();
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private static bool IsAlone(MembersView view) => view is { IsLeading: true, Members: [{ Kind: MemberKind.Voter }] };

    private bool IsBusy(ServiceGroup service) => service.Members.View.IsLeading && Of(service).IdlePolls < PromotionLoop.IdlePolls;

    private Progress Of(ServiceGroup service)
    {
        if (!_progress.TryGetValue(service, out Progress? known))
        {
            _progress.Add(service, known = new());
        }
        return known;
    }

    private async Task StepAsync(ServiceGroup service, CancellationToken ct)
    {
        MembersView of = managers.View, view = service.Members.View;
        Progress its = Of(service);
        if (!view.IsLeading)
        {
            its.FormerLeader = view.LeaderId != 0 && view.LeaderId != view.SelfId ? view.LeaderId : its.FormerLeader;
            return;
        }
        if (its.LastLeads != (of.LeaderId, view.Term))
        {
            (its.LastLeads, its.SettlesSince, its.TransferPause) = ((of.LeaderId, view.Term), Time.GetTimestamp(), SettlingTime);
            its.MayTransferImmediately = IsElecting && its.FormerLeader != of.LeaderId;
        }
        var progress = (await service.Members.ReadProgressAsync(ct)).ToDictionary(static s => s.Id);
        List<Node> nodes = store.Read(static v => v.List<Node>().Where(static n => n.Spec?.DesiredRole == NodeRole.Manager).ToList());
        var step = ServiceGroupStep.Next(service.Name, of, view, progress, nodes);
        its.IdlePolls = step is null ? its.IdlePolls + 1 : 0;
        bool isUrgent = step is ServiceGroupStep.Transfer && its.MayTransferImmediately;
        if (step is not null && (of.IsLeading || isUrgent || Time.GetElapsedTime(its.SettlesSince) >= its.TransferPause))
        {
            await DoAsync(service, its, step, ct);
        }
    }

    private async Task DoAsync(ServiceGroup service, Progress its, ServiceGroupStep step, CancellationToken ct)
    {
        try
        {
            switch (step)
            {
                case ServiceGroupStep.ChangeMembers change:
                    await service.Members.ChangeAsync(change.Members, ct);
                    LogStep(Logger, change.Why);
                    break;
                case ServiceGroupStep.Transfer transfer:
                    its.MayTransferImmediately = false;
                    (its.SettlesSince, its.TransferPause) = (Time.GetTimestamp(), Backoff.Next(its.TransferPause, MaxTransferPause));
                    await service.Members.TransferAsync(transfer.To, ct);
                    LogStep(Logger, transfer.Why);
                    break;
                default:
                    throw new InvalidOperationException($"unknown step: {step}");
            }
        }
        catch (InvalidOperationException e) when (e is not ObjectDisposedException)
        {
            // Usually another change is in progress. The next poll decides again.
            if (its.LastRefusal != e.Message)
            {
                its.LastRefusal = e.Message;
                LogRefused(Logger, service.Name, e.Message);
            }
        }
    }

    [LoggerMessage(EventId = 1221, Level = LogLevel.Information, Message = "{Step}")]
    private static partial void LogStep(ILogger logger, string step);

    [LoggerMessage(
        EventId = 1222, Level = LogLevel.Information, Message = "Membership change of the {Group} group is pending: {Reason}")]
    private static partial void LogRefused(ILogger logger, string group, string reason);

    /// <summary>The loop's state for a group between two polls.</summary>
    private sealed class Progress
    {
        /// <summary>Who led the managers, and in which term this member led the group.</summary>
        public (ulong Leader, ulong Term) LastLeads { get; set; }

        /// <summary>The last other member that led the group.</summary>
        public ulong FormerLeader { get; set; }

        public bool MayTransferImmediately { get; set; }

        public long SettlesSince { get; set; }

        public TimeSpan TransferPause { get; set; } = SettlingTime;

        public string LastRefusal { get; set; } = "";

        public int IdlePolls { get; set; }
    }
}
