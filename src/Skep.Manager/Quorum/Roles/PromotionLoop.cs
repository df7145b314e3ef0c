using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Manager.Loops;
using Skep.Manager.Membership;
using Skep.Store;
using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Manager.Roles;

/// <summary>
/// Reconciles the managers' group with the nodes' desired roles, step by step. Learners that have caught up become voters. A demoted
/// manager transfers its leadership, leaves the group, and then loses the role. <see cref="RoleStep"/> derives each step from the current
/// state, so any leader can resume where another stopped.
/// </summary>
public sealed partial class PromotionLoop(
    ClusterStore store,
    GroupMembers members,
    ServiceGroups services,
    ManagerRoster roster,
    TimeProvider time,
    ILogger<PromotionLoop> logger)
    : ManagerLoop(time, logger)
{
    /// <summary>How long a departing manager waits for a service group that has no leader.</summary>
    private static readonly TimeSpan TimeoutWithoutLeader = TimeSpan.FromSeconds(30);

    /// <summary>After this many idle polls, the loop polls less often.</summary>
    internal const int IdlePolls = 20;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RestPace = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SingleNodePace = TimeSpan.FromSeconds(2);

    // Commands wait during a transfer, and the other manager may transfer back, because its disk is full.
    private static readonly TimeSpan FirstTransferPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxTransferPause = TimeSpan.FromSeconds(30);

    // Since when a departing manager has been waiting for a leaderless group.
    private readonly Dictionary<string, long> _waitsSince = [];
    private TimeSpan _transferPause = FirstTransferPause;
    private long _transferredAt;
    private string _lastRefusal = "";
    private int _idlePolls;
    private int _memberCount;
    private long _joinedAt;

    /// <summary>Returns why the manager on a node must not leave yet, or null.</summary>
    internal Func<string, CancellationToken, Task<string?>>? WhyNeeded { get; set; }

    protected override async Task RunAsync(CancellationToken ct)
    {
        using StoreSubscription subscription = store.Subscribe();

        // A poll walks all nodes, so commits about tasks and workers trigger none. They only keep the interval short.
        subscription.Filter = static c => (c.Object is Node node && IsConcerned(node)) || (c.Old is Node old && IsConcerned(old));
        Task? commits = null;
        var disk = new SlowDiskDetector();
        while (true)
        {
            ulong version = store.Version;
            await StepsAsync(disk, ct);

            // Members' progress causes no commits, so the loop also polls. A single manager waits until another joins.
            commits ??= UntilManagerChangesAsync(subscription, ct);
            int count = members.View.Members.Count;
            _joinedAt = count > _memberCount ? Time.GetTimestamp() : _joinedAt;
            _memberCount = count;
            using var pace = CancellationTokenSource.CreateLinkedTokenSource(ct);
            Task joined = members.WaitForAsync(v => v.Members.Count > count, pace.Token);
            await Task.WhenAny(commits, Task.Delay(NextPause(), Time, pace.Token), joined);
            await pace.CancelAsync();
            ct.ThrowIfCancellationRequested();
            _idlePolls = store.Version == version ? _idlePolls : 0;
            if (commits.IsCompleted)
            {
                await commits;
                commits = null;
            }
        }
    }

    private static async Task UntilManagerChangesAsync(StoreSubscription subscription, CancellationToken ct)
    {
        if (await subscription.Commits.WaitToReadAsync(ct))
        {
            subscription.Commits.TryRead(out _);
        }
    }

    private TimeSpan NextPause() => _memberCount switch
    {
        1 => SingleNodePace,
        _ when members.View.Voters.Count() < _memberCount && Time.GetElapsedTime(_joinedAt) < ServiceGroupMembers.JoinTime =>
            ServiceGroupMembers.CatchUpPace,
        _ => _idlePolls < IdlePolls ? Pace : RestPace,
    };

    private async Task StepsAsync(SlowDiskDetector disk, CancellationToken ct)
    {
        await roster.RefreshAsync(ct);
        List<Node> nodes = store.Read(static view => view.List<Node>().Where(IsConcerned).ToList());
        List<ServiceGroupView> groups = [.. services.Open.Select(ViewOf)];
        MembersView current = members.View;
        bool isDiskSlow = disk.IsSlow(current.CommitIndex, current.AppliedIndex);
        if (RoleStep.Next(current, roster.Progress, nodes, roster.IsReachable, groups, members.IsDiskFull, isDiskSlow) is not { } step)
        {
            _idlePolls++;
        }
        else
        {
            _idlePolls = 0;
            if (await WhyNotYetAsync(step, nodes, ct) is { } why)
            {
                Refused(why);
                return;
            }
            await DoAsync(step, groups, ct);
        }
    }

    private async Task<string?> WhyNotYetAsync(RoleStep step, List<Node> nodes, CancellationToken ct) =>
        WhyNeeded is not null && step is RoleStep.ChangeMembers change
        && nodes.Find(n => members.View.OfNode(n.Id) is { } member && !change.Members.Any(m => m.Id == member.Id)) is { } leaver
            ? await WhyNeeded(leaver.Id, ct)
            : null;

    private ServiceGroupView ViewOf(ServiceGroup service)
    {
        MembersView view = service.Members.View;
        if (view.LeaderId != 0)
        {
            _waitsSince.Remove(service.Name);
        }
        bool isWaitedFor = !_waitsSince.TryGetValue(service.Name, out long since) || Time.GetElapsedTime(since) < TimeoutWithoutLeader;
        return new(service.Name, view, isWaitedFor);
    }

    private static bool IsConcerned(Node node) =>
        node.Role == NodeRole.Manager || node.Spec?.DesiredRole == NodeRole.Manager || node.ManagerStatus is not null;

    private async Task DoAsync(RoleStep step, List<ServiceGroupView> groups, CancellationToken ct)
    {
        try
        {
            switch (step)
            {
                case RoleStep.ChangeMembers change:
                    await members.ChangeAsync(change.Members, ct);
                    LogStep(Logger, change.Why);
                    if (groups.Find(static g => !g.IsWaitedFor) is { } leaderless && members.View.Members.Count > change.Members.Count)
                    {
                        LogNotWaitedFor(Logger, leaderless.Name, TimeoutWithoutLeader.TotalSeconds);
                    }
                    break;
                case RoleStep.Wait wait:
                    if (groups.Exists(g => g.Name == wait.Group && g.View.LeaderId == 0))
                    {
                        _waitsSince.TryAdd(wait.Group, Time.GetTimestamp());
                    }
                    Refused(wait.Why);
                    break;
                case RoleStep.Transfer { CanWait: true } when _transferredAt != 0 && Time.GetElapsedTime(_transferredAt) < _transferPause:
                    break;
                case RoleStep.Transfer transfer:
                    NoteTransfer(transfer);
                    LogStep(Logger, transfer.Why);
                    await LeadershipTransfer.RunAsync(members, services.Open, transfer.To, ct);
                    break;
                case RoleStep.SetRole role:
                    await store.UpdateAsync(tx => Update(tx, role.NodeId, node => node.Role = role.Role), ct);
                    LogStep(Logger, role.Why);
                    break;
                case RoleStep.NoteManager note:
                    await store.UpdateAsync(tx => Update(tx, note.NodeId, node => Note(node, note.Status)), ct);
                    break;
                default:
                    throw new InvalidOperationException($"unknown step: {step}");
            }
        }
        catch (InvalidOperationException e)
        {
            // Usually another change is in progress. The next poll decides again.
            Refused(e.Message);
        }
    }

    private void NoteTransfer(RoleStep.Transfer step)
    {
        if (step.CanWait)
        {
            bool isLongAgo = _transferredAt == 0 || Time.GetElapsedTime(_transferredAt) > MaxTransferPause * 2;
            _transferPause = isLongAgo ? FirstTransferPause : Backoff.Next(_transferPause, MaxTransferPause);
            _transferredAt = Time.GetTimestamp();
        }
    }

    private void Refused(string why)
    {
        if (_lastRefusal != why)
        {
            _lastRefusal = why;
            LogRefused(Logger, why);
        }
    }

    private static void Note(Node node, ManagerStatus? status)
    {
        node.ManagerStatus = status?.Clone();

        // A new manager's agent may have registered already.
        NodeAddress.ReplaceLoopback(node);
    }

    private static void Update(WriteTransaction tx, string nodeId, Action<Node> change)
    {
        if (tx.Get<Node>(nodeId)?.Clone() is { } node)
        {
            change(node);
            tx.Update(node);
        }
    }

    [LoggerMessage(EventId = 1211, Level = LogLevel.Information, Message = "{Step}")]
    private static partial void LogStep(ILogger logger, string step);

    [LoggerMessage(EventId = 1212, Level = LogLevel.Information, Message = "Manager membership change is pending: {Reason}")]
    private static partial void LogRefused(ILogger logger, string reason);

    [LoggerMessage(
        EventId = 1213,
        Level = LogLevel.Warning,
        Message = "The {Group} group had no leader for {TimeoutS} s: removing a manager that may still be a member. If the group "
            + "loses quorum as a result, restart a remaining manager with --force-new-cluster")]
    private static partial void LogNotWaitedFor(ILogger logger, string group, double timeoutS);
}
