using Docker.Swarmkit.V1;
using Skep.Manager.Certificates;
using Skep.Manager.Membership;
using Skep.Manager.Problems;
using Skep.Manager.Roles;
using Skep.Store;
using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Manager;

/// <summary>Decides which nodes are managers, and backs up their state.</summary>
public sealed class QuorumArea
{
    private readonly GroupMembers _members;

    internal QuorumArea(ManagerContext manager, NodesArea nodes, ServiceGroups groups, ReachMember reach)
    {
        (ClusterStore store, TimeProvider time) = (manager.Store, manager.Time);
        _members = manager.Members;
        Roster = new(_members, GroupsWithVoteOf, time);
        Awaited = new(time);
        Promotion = new(store, _members, groups, Roster, time, manager.Logger<PromotionLoop>());

        Managers = manager.AddService(
            new ManagersService(store, Roster, Awaited, manager.Identity.Current.NodeId, time) { Dispatcher = nodes.Dispatcher });
        manager.AddService(new RaftMembershipService(store, _members, Roster, Awaited, reach, manager.Logger<RaftMembershipService>()));

        // It is registered here because it refuses a new manager if the group is full.
        manager.AddService(new NodeCertificateService(store, nodes.Signer, Roster, time, manager.Logger<NodeCertificateService>()));
        manager.AddLeaderLoops(Promotion);
        manager.AddLoops(new ServiceGroupMembers(store, _members, groups, time, manager.Logger<ServiceGroupMembers>()));
        manager.Problems
            .Add(() => ManagerProblems.OfMembers(Managers.Describe()))
            .Add(() => groups.Open.Where(group => _members.View.IsLeading && group.Members.View.LeaderId == 0)
                .Select(static group => ManagerProblems.OfLeaderlessGroup(group.Name)));

        IEnumerable<MembersView> GroupsWithVoteOf(ulong member)
        {
            List<Node> all = store.Read(static view => view.List<Node>().ToList());
            return groups.Open.Where(group => !Observers.Has(group.Name, member, _members.View, all))
                .Select(static group => group.Members.View);
        }
    }

    /// <summary>Reports the state of the managers, and writes backups.</summary>
    public ManagersService Managers { get; }

    internal ManagerRoster Roster { get; }

    internal AwaitedManagers Awaited { get; }

    internal PromotionLoop Promotion { get; }

    /// <summary>The problems that keep the store from being written. Each manager finds them itself, since no leader can.</summary>
    internal IEnumerable<Problem> FindQuorumProblems() => _members.View switch
    {
        { LeaderId: 0 } => ManagerProblems.OfQuorum(Managers.Describe(), isLeaderDiskFull: false),
        var view when view.LeaderId == view.SelfId && _members.IsDiskFull =>
            ManagerProblems.OfQuorum(Managers.Describe(), isLeaderDiskFull: true),
        _ => [],
    };
}
