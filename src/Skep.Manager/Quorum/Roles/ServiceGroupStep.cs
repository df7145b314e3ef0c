using Docker.Swarmkit.V1;
using Skep.Manager.Membership;
using Skep.Store.Members;

namespace Skep.Manager.Roles;

/// <summary>
/// A service group leader's next step in making the managers its members. Pure. If it also leads the managers, it decides about all
/// members. Otherwise it only adds the managers' leader and transfers leadership to it.
/// </summary>
internal abstract record ServiceGroupStep
{
    private static readonly TimeSpan MaxSilenceOfVoters = TimeSpan.FromMilliseconds(500);

    /// <param name="managers">The managers' group as this member sees it.</param>
    /// <param name="view">The service's group as its leader sees it.</param>
    /// <param name="progress">The progress of its members.</param>
    /// <param name="nodes">The current, future and former managers' nodes.</param>
    /// <returns>Null if the membership is as desired, or the leader can only wait.</returns>
    public static ServiceGroupStep? Next(
        string name,
        MembersView managers,
        MembersView view,
        IReadOnlyDictionary<ulong, MemberProgress> progress,
        IReadOnlyCollection<Node> nodes)
    {
        // The group accepts one membership change at a time.
        if (!view.IsLeading || view.Members.Any(static m => m.Kind == MemberKind.Leaving))
        {
            return null;
        }
        if (managers.IsLeading)
        {
            return (ServiceGroupStep?)Removal(name, managers, view, progress, nodes)
                ?? NewVoter(name, view, progress, m => IsDue(name, managers, m.Id, nodes))
                ?? NewObserver(name, managers, view, progress, nodes)
                ?? Joining(name, view, managers.Voters.Where(v => RoleStep.IsWanted(v, nodes)))
                ?? Moved(name, managers, view);
        }
        return managers.Find(managers.LeaderId) is not { } leader || leader.Id == view.SelfId ? null
            // An observer that leads the managers transfers that leadership to a member that votes here.
            : Observers.Has(name, leader.Id, managers, nodes) ? Joining(name, view, [leader])
            : view.Find(leader.Id)?.Kind == MemberKind.Voter ? TransferTo(name, leader, progress)
            : NewVoter(name, view, progress, m => m.Id == leader.Id) ?? Joining(name, view, [leader]);
    }

    // A permanently lost member is removed first, which makes a quorum easier to reach.
    private static ChangeMembers? Removal(
        string name,
        MembersView managers,
        MembersView view,
        IReadOnlyDictionary<ulong, MemberProgress> progress,
        IReadOnlyCollection<Node> nodes) =>
        view.Members.Where(m => m.Id != view.SelfId && (managers.Find(m.Id) is null || !RoleStep.IsWanted(m, nodes)))
            .OrderBy(m => IsResponsive(view, progress, m.Id))
            .FirstOrDefault(m => CanLeave(view, progress, m)) is { } leaver
            ? new([.. view.Members.Where(m => m != leaver)], $"Removing manager {leaver.Id:x} at {leaver.Address} from the {name} group")
            : null;

    private static bool CanLeave(MembersView view, IReadOnlyDictionary<ulong, MemberProgress> progress, ClusterMember leaver)
    {
        List<ClusterMember> rest = [.. view.Voters.Where(v => v != leaver)];
        return leaver.Kind != MemberKind.Voter || rest.Count(v => IsResponsive(view, progress, v.Id)) > rest.Count / 2;
    }

    private static bool IsResponsive(MembersView view, IReadOnlyDictionary<ulong, MemberProgress> progress, ulong id) =>
        id == view.SelfId || (progress.GetValueOrDefault(id) is { } known && known.Silence < ManagerRoster.MaxSilence);

    private static bool IsDue(string name, MembersView managers, ulong id, IReadOnlyCollection<Node> nodes) =>
        managers.Find(id) is { Kind: MemberKind.Voter } manager && RoleStep.IsWanted(manager, nodes)
            && !Observers.Has(name, id, managers, nodes);

    private static ChangeMembers? NewObserver(
        string name,
        MembersView managers,
        MembersView view,
        IReadOnlyDictionary<ulong, MemberProgress> progress,
        IReadOnlyCollection<Node> nodes) =>
        view.Voters.FirstOrDefault(
            m => m.Id != view.SelfId && Observers.Has(name, m.Id, managers, nodes) && CanLeave(view, progress, m)) is { } observer
            ? new([.. view.Members.Where(m => m != observer), observer with
            {
                Kind = MemberKind.Learner,
            }], $"Manager {observer.Id:x} at {observer.Address} becomes a non-voting observer of the {name} group")
            : null;

    private static ChangeMembers? NewVoter(
        string name, MembersView view, IReadOnlyDictionary<ulong, MemberProgress> progress, Func<ClusterMember, bool> isDue) =>
        view.Voters.Count() < ManagerRoster.MaxManagers
            && view.Members.FirstOrDefault(m => m.Kind == MemberKind.Learner && isDue(m) && MayVote(progress, m.Id)) is { } learner
            ? new([.. view.Members.Where(m => m != learner), learner with
            {
                Kind = MemberKind.Voter,
            }], $"Manager {learner.Id:x} at {learner.Address} has caught up with the {name} group and becomes a voter")
            : null;

    private static bool MayVote(IReadOnlyDictionary<ulong, MemberProgress> progress, ulong id) =>
        progress.GetValueOrDefault(id) is { IsCaughtUp: true } known && known.Silence < MaxSilenceOfVoters;

    private static ChangeMembers? Joining(string name, MembersView view, IEnumerable<ClusterMember> wanted) =>
        wanted.FirstOrDefault(w => view.Find(w.Id) is null) is { } joiner
            ? new([.. view.Members, joiner with
            {
                Kind = MemberKind.Learner,
            }], $"Manager {joiner.Id:x} at {joiner.Address} joins the {name} group; it becomes a voter once it has caught up")
            : null;

    private static ChangeMembers? Moved(string name, MembersView managers, MembersView view) =>
        view.Members.FirstOrDefault(m => managers.Find(m.Id) is { } manager && manager.Address != m.Address) is { } moved
            ? new(
                [.. view.Members.Select(m => m == moved ? m with { Address = managers.Find(m.Id)!.Address } : m)],
                $"Updating the address of manager {moved.Id:x} in the {name} group to {managers.Find(moved.Id)!.Address}")
            : null;

    // Commands wait during a transfer, so only a member that can take over immediately gets it.
    private static Transfer? TransferTo(string name, ClusterMember leader, IReadOnlyDictionary<ulong, MemberProgress> progress) =>
        MayVote(progress, leader.Id)
            ? new(leader.Id, $"Transferring leadership of the {name} group to the managers' leader, {leader.Id:x} at {leader.Address}")
            : null;

    /// <summary>Sets the group's members.</summary>
    internal sealed record ChangeMembers(IReadOnlyList<ClusterMember> Members, string Why) : ServiceGroupStep;

    /// <summary>Transfers leadership to another member.</summary>
    internal sealed record Transfer(ulong To, string Why) : ServiceGroupStep;
}
