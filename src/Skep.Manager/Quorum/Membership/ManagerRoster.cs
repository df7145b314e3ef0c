using Docker.Swarmkit.V1;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Manager.Membership;

/// <summary>The managers and their health, as far as this manager knows.</summary>
/// <param name="votedIn">The service groups in which a full member is a voter.</param>
public sealed class ManagerRoster(
    GroupMembers members, Func<ulong, IEnumerable<MembersView>> votedIn, TimeProvider time) : IManagerMembers
{
    /// <summary>The maximum number of voting managers. More would slow down every write and add little safety.</summary>
    public const int MaxManagers = 7;

    /// <summary>A member that has not responded to its leader for this long is considered unreachable.</summary>
    internal static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MaxSyncLag = TimeSpan.FromSeconds(1);

    private volatile Dictionary<ulong, MemberProgress> _progress = [];

    // For each member, a committed entry that it has yet to sync.
    private volatile Dictionary<ulong, (ulong Index, long Since, bool IsLate)> _awaited = [];

    /// <summary>The progress of each member at the last refresh; empty on followers.</summary>
    internal IReadOnlyDictionary<ulong, MemberProgress> Progress => _progress;

    public string? FullReason => members.View.Members.Count(static m => m.Kind != MemberKind.Leaving) >= MaxManagers
        ? $"the cluster already has the maximum of {MaxManagers} managers; demote one first, or use the worker token"
        : null;

    public ManagerStatus? Find(string nodeId)
    {
        MembersView view = members.View;
        return view.OfNode(nodeId) is not { } member
            ? null
            : new()
            {
                RaftId = member.Id,
                Addr = member.Address,
                Leader = member.Id == view.LeaderId,
                Reachability = ManagersReport.ReachabilityOf(member.Id, IsReachable(view, member.Id), [view, .. votedIn(member.Id)]),
            };
    }

    public bool CanLose(string nodeId)
    {
        MembersView view = members.View;
        if (view.OfNode(nodeId) is not { } leaving)
        {
            return true;
        }
        List<ClusterMember> rest = [.. view.Voters.Where(v => v.Id != leaving.Id)];
        return rest.Count > 0 && rest.Count(v => IsReachable(view, v.Id)) > rest.Count / 2;
    }

    public ManagersStatus Status()
    {
        MembersView view = members.View;
        ManagersStatus status = ManagersReport.Of(view, _progress, id => IsReachable(view, id), time.GetUtcNow());
        foreach (ManagerMember member in status.Members)
        {
            member.Lagging = view.IsLeading && member.Reachable && _awaited.GetValueOrDefault(member.RaftId).IsLate;
        }
        return status;
    }

    /// <summary>Whether a member is responding, as far as this manager knows.</summary>
    internal bool IsReachable(MembersView view, ulong id) =>
        id == view.SelfId
        || (view.IsLeading && _progress.TryGetValue(id, out MemberProgress? known)
            ? known.Silence < MaxSilence
            : members.IsConnected(id));

    /// <summary>Refreshes the members' progress from the group.</summary>
    internal async Task RefreshAsync(CancellationToken ct)
    {
        _progress = (await members.ReadProgressAsync(ct)).ToDictionary(static s => s.Id);
        MembersView view = members.View;
        _awaited = _progress.Values.ToDictionary(
            static member => member.Id,
            member => _awaited.GetValueOrDefault(member.Id) is var awaited && view.LastIndex < awaited.Index + member.LagEntries
                ? awaited with { IsLate = time.GetElapsedTime(awaited.Since) >= MaxSyncLag }
                : (view.CommitIndex, time.GetTimestamp(), false));
    }
}
