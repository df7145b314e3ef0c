using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Manager.Membership;

/// <summary>What one manager reports of all managers; a pure function of what it sees.</summary>
internal static class ManagersReport
{
    /// <param name="view">The group as this manager sees it.</param>
    /// <param name="progress">What it knows of the members while it leads.</param>
    /// <param name="isReachable">Whether a member answers.</param>
    /// <param name="now">From when silence is counted back.</param>
    public static ManagersStatus Of(
        MembersView view, IReadOnlyDictionary<ulong, MemberProgress> progress, Func<ulong, bool> isReachable, DateTimeOffset now)
    {
        var status = new ManagersStatus { Term = view.Term, CommitIndex = view.CommitIndex, MayBeStale = view.LeaderId == 0 };
        foreach (ClusterMember member in view.Members)
        {
            var shown = new ManagerMember
            {
                RaftId = member.Id,
                Address = member.Address,
                Kind = member.Kind switch
                {
                    MemberKind.Learner => ManagerMember.Types.Kind.Learner,
                    MemberKind.Leaving => ManagerMember.Types.Kind.Leaving,
                    _ => ManagerMember.Types.Kind.Voter,
                },
                Reachable = isReachable(member.Id),
                Leader = member.Id == view.LeaderId,
            };
            if (view.IsLeading && progress.TryGetValue(member.Id, out MemberProgress? known))
            {
                shown.LagEntries = known.LagEntries;
                if (!shown.Reachable)
                {
                    shown.UnreachableSince = Timestamp.FromDateTimeOffset(now - known.Silence);
                }
            }
            if (member.Id == view.SelfId)
            {
                shown.AppliedIndex = view.AppliedIndex;
            }
            status.Members.Add(shown);
        }
        return status;
    }

    /// <summary>
    /// How a manager is shown among the nodes. One that answers and does not vote yet is UNKNOWN: people who replace managers one by one
    /// wait for REACHABLE, and must not take down the next one while the majority depends on it.
    /// </summary>
    /// <param name="id">The manager.</param>
    /// <param name="responses">Whether it answers.</param>
    /// <param name="groups">The groups in which it has a vote once it takes part fully.</param>
    public static RaftMemberStatus.Types.Reachability ReachabilityOf(ulong id, bool responses, params ReadOnlySpan<MembersView> groups)
    {
        if (!responses)
        {
            return RaftMemberStatus.Types.Reachability.Unreachable;
        }
        foreach (MembersView group in groups)
        {
            if (group.Find(id) is not { Kind: not MemberKind.Learner })
            {
                return RaftMemberStatus.Types.Reachability.Unknown;
            }
        }
        return RaftMemberStatus.Types.Reachability.Reachable;
    }
}
