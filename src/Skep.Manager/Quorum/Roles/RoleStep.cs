using Docker.Swarmkit.V1;
using Skep.Store.Members;

namespace Skep.Manager.Roles;

/// <summary>A service's group as the managers' leader sees it.</summary>
/// <param name="IsWaitedFor">Whether a departing manager must leave this group first.</param>
internal sealed record ServiceGroupView(string Name, MembersView View, bool IsWaitedFor = true);

/// <summary>The leader's next step in reconciling the managers' membership. Pure.</summary>
internal abstract record RoleStep
{
    private static readonly TimeSpan MaxSilenceOfVoters = TimeSpan.FromMilliseconds(500);

    /// <param name="view">The managers' group as its leader sees it.</param>
    /// <param name="progress">The members' progress.</param>
    /// <param name="nodes">The current, future and former managers' nodes.</param>
    /// <param name="isReachable">Whether a member is responding.</param>
    /// <param name="isDiskFull">Whether the leader's own disk is full.</param>
    /// <param name="isDiskSlow">Whether it is much slower than the followers' disks.</param>
    /// <returns>Null if the membership is as desired, or the leader can only wait.</returns>
    public static RoleStep? Next(
        MembersView view,
        IReadOnlyDictionary<ulong, MemberProgress> progress,
        IReadOnlyCollection<Node> nodes,
        Func<MembersView, ulong, bool> isReachable,
        IReadOnlyCollection<ServiceGroupView> services,
        bool isDiskFull = false,
        bool isDiskSlow = false)
    {
        // The group accepts one membership change at a time.
        if (!view.IsLeading || view.Members.Any(static m => m.Kind == MemberKind.Leaving))
        {
            return null;
        }
        if (isDiskFull)
        {
            // This leader can write nothing, so no other step would work.
            return Furthest(view, progress, isReachable, services) is { } next
                ? new Transfer(next.Id, $"This manager's disk is full: transferring leadership to {next.Id:x} at {next.Address}")
                : null;
        }

        // An observer would transfer the leadership back.
        bool MayLead(MembersView v, ulong id) => isReachable(v, id) && !services.Any(s => Observers.Has(s.Name, id, v, nodes));
        if (isDiskSlow && Furthest(view, progress, MayLead, services) is { } faster)
        {
            string why = $"This manager's disk is slower than the others': transferring leadership to {faster.Id:x} at {faster.Address}";
            return new Transfer(faster.Id, why) { CanWait = true };
        }
        RoleStep? departure = Removal(view, progress, nodes, isReachable, services);
        return (RoleStep?)Promotion(nodes)
            ?? NewVoter(view, progress, nodes)
            ?? (departure is Wait ? null : departure)
            ?? (RoleStep?)Demotion(view, nodes)
            ?? (RoleStep?)Note(view, nodes)
            ?? departure
            ?? (RoleStep?)Observer(view, progress, nodes, isReachable, services);
    }

    private static SetRole? Promotion(IEnumerable<Node> nodes) =>
        nodes.FirstOrDefault(static n => n is { Role: NodeRole.Worker, Spec.DesiredRole: NodeRole.Manager }) is { } node
            ? new(node.Id, NodeRole.Manager, $"Promoting node {node.Id}: it gets a manager certificate and joins the managers")
            : null;

    // A learner that stopped responding after it caught up would count toward the quorum without voting. Healthy members respond several
    // times per second.
    private static ChangeMembers? NewVoter(
        MembersView view, IReadOnlyDictionary<ulong, MemberProgress> progress, IReadOnlyCollection<Node> nodes) =>
        view.Members.FirstOrDefault(m => m.Kind == MemberKind.Learner && IsWanted(m, nodes)
            && progress.GetValueOrDefault(m.Id) is { IsCaughtUp: true } known
            && known.Silence < MaxSilenceOfVoters) is { } learner
            ? new([.. view.Members.Where(m => m != learner), learner with
            {
                Kind = MemberKind.Voter,
            }], $"Manager {learner.Id:x} at {learner.Address} has caught up and becomes a voter")
            : null;

    private static RoleStep? Removal(
        MembersView view,
        IReadOnlyDictionary<ulong, MemberProgress> progress,
        IReadOnlyCollection<Node> nodes,
        Func<MembersView, ulong, bool> isReachable,
        IReadOnlyCollection<ServiceGroupView> services)
    {
        ClusterMember? leaver = view.Members.FirstOrDefault(m => !IsWanted(m, nodes));
        if (leaver is null)
        {
            return null;
        }
        List<ClusterMember> rest = [.. view.Members.Where(m => m != leaver)];
        List<ClusterMember> voters = [.. rest.Where(static m => m.Kind == MemberKind.Voter)];
        if (voters.Count == 0 || (leaver.Kind == MemberKind.Voter && voters.Count(v => isReachable(view, v.Id)) <= voters.Count / 2))
        {
            return null;
        }
        if (leaver.Id != view.SelfId)
        {
            return services.Where(static s => s.IsWaitedFor).Select(s => Blocker(s, leaver)).FirstOrDefault(static w => w is not null)
                ?? (RoleStep)new ChangeMembers(rest, $"Removing manager {leaver.Id:x} at {leaver.Address}");
        }
        ClusterMember next = Furthest(view, progress, isReachable, services)!;
        return new Transfer(next.Id, $"This manager is being removed: transferring leadership to {next.Id:x} at {next.Address}");
    }

    // A member that leaves the managers stops, and its vote in the service group is lost. Only that group's leader knows its membership for
    // certain, but a learner of the managers was never added to it.
    private static Wait? Blocker(ServiceGroupView service, ClusterMember leaver)
    {
        (string name, MembersView view, _) = service;
        return view.Find(leaver.Id) is null && (view.IsLeading || leaver.Kind == MemberKind.Learner) ? null
            : new(name, view.IsLeading
                ? $"manager {leaver.Id:x} at {leaver.Address} is still in the {name} group: it must leave that group first, which "
                    + "requires a quorum"
                : view.LeaderId != 0
                ? $"manager {view.LeaderId:x} leads the {name} group and must first transfer that leadership to this manager"
                : $"the {name} group has no known leader");
    }

    /// <summary>Whether a member's node has the desired role manager.</summary>
    public static bool IsWanted(ClusterMember member, IEnumerable<Node> nodes) =>
        nodes.Any(n => n.Spec?.DesiredRole == NodeRole.Manager && MemberIds.IsOf(member.Id, n.Id));

    // The best successor can take over the services' groups as well.
    private static ClusterMember? Furthest(
        MembersView view,
        IReadOnlyDictionary<ulong, MemberProgress> progress,
        Func<MembersView, ulong, bool> isReachable,
        IReadOnlyCollection<ServiceGroupView> services) =>
        view.Voters.Where(v => v.Id != view.SelfId && isReachable(view, v.Id))
            .OrderByDescending(v => services.Count(s => s.View.Find(v.Id)?.Kind == MemberKind.Voter))
            .ThenBy(v => progress.GetValueOrDefault(v.Id)?.LagEntries ?? ulong.MaxValue)
            .FirstOrDefault();

    // The managers' leader leads the services' groups too, which an observer cannot.
    private static Transfer? Observer(
        MembersView view,
        IReadOnlyDictionary<ulong, MemberProgress> progress,
        IReadOnlyCollection<Node> nodes,
        Func<MembersView, ulong, bool> isReachable,
        IReadOnlyCollection<ServiceGroupView> services) =>
        services.FirstOrDefault(s => Observers.Has(s.Name, view.SelfId, view, nodes)) is { } observed
            && Furthest(
                view, progress, (v, id) => isReachable(v, id) && !Observers.Has(observed.Name, id, view, nodes), services) is { } next
            && observed.View.Find(next.Id)?.Kind == MemberKind.Voter
            && progress.GetValueOrDefault(next.Id) is { IsCaughtUp: true } known && known.Silence < MaxSilenceOfVoters
            ? new(next.Id, $"This manager is a {observed.Name} observer: transferring leadership to {next.Id:x} at {next.Address}")
            {
                CanWait = true,
            }
            : null;

    private static SetRole? Demotion(MembersView view, IEnumerable<Node> nodes) =>
        nodes.FirstOrDefault(
            n => n is { Role: NodeRole.Manager, Spec.DesiredRole: NodeRole.Worker } && view.OfNode(n.Id) is null) is { } node
            ? new(node.Id, NodeRole.Worker, $"Demoted node {node.Id}: it has left the managers and gets a worker certificate")
            : null;

    // Nodes and watchers read the managers' addresses from the store. Leadership and reachability are not stored, but computed for each
    // call.
    private static NoteManager? Note(MembersView view, IEnumerable<Node> nodes)
    {
        foreach (Node node in nodes)
        {
            ClusterMember? member = view.OfNode(node.Id);
            ManagerStatus? status = member is { Kind: MemberKind.Voter } ? new() { RaftId = member.Id, Addr = member.Address } : null;

            // A leader of an earlier release may have stored the loopback, and the node's session survives the election.
            if (!Equals(status, node.ManagerStatus) || NodeAddress.ReplacementFor(node) is not null)
            {
                return new(node.Id, status);
            }
        }
        return null;
    }

    /// <summary>Sets the members of the managers' group.</summary>
    internal sealed record ChangeMembers(IReadOnlyList<ClusterMember> Members, string Why) : RoleStep;

    /// <summary>Transfers leadership to another manager.</summary>
    internal sealed record Transfer(ulong To, string Why) : RoleStep
    {
        /// <summary>Whether the leader may back off between attempts, because the cluster works meanwhile.</summary>
        public bool CanWait { get; init; }
    }

    /// <summary>A departing manager must first leave a service group.</summary>
    internal sealed record Wait(string Group, string Why) : RoleStep;

    /// <summary>Sets a node's role; its certificate carries the role after the next renewal.</summary>
    internal sealed record SetRole(string NodeId, NodeRole Role, string Why) : RoleStep;

    /// <summary>Sets or clears the manager status and address in a node's object.</summary>
    internal sealed record NoteManager(string NodeId, ManagerStatus? Status) : RoleStep;
}
