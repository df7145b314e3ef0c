using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Manager.Membership;

/// <summary>One manager's report on all managers. Pure.</summary>
internal static class ManagersReport
{
    /// <param name="view">The group as this manager sees it.</param>
    /// <param name="progress">The members' progress; known only on the leader.</param>
    /// <param name="isReachable">Whether a member is responding.</param>
    public static ManagersStatus Of(
        MembersView view, IReadOnlyDictionary<ulong, MemberProgress> progress, Func<ulong, bool> isReachable, DateTimeOffset now)
    {
        var status = new ManagersStatus
        {
            Term = view.Term,
            CommitIndex = view.CommitIndex,
            LastLogIndex = view.LastIndex,
            LastLogTerm = view.LastTerm,
            MayBeStale = view.LeaderId == 0,
        };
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
                Recovering = view.Abstaining.Contains(member.Id),
            };
            if (view.IsLeading && progress.TryGetValue(member.Id, out MemberProgress? known))
            {
                shown.LagEntries = known.LagEntries;
                shown.Recovering = known.IsRecovering;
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
    /// The status shown for a manager in the node list. A responsive learner is UNKNOWN: operators who replace managers one by one wait for
    /// REACHABLE, and must not stop the next one while the quorum depends on it.
    /// </summary>
    /// <param name="groups">The groups in which a full member is a voter.</param>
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
