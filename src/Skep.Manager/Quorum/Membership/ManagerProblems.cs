using Skep.Api;
using Skep.Manager.Problems;
using Skep.V1;

namespace Skep.Manager.Membership;

/// <summary>The problems of the managers' Raft group. Pure.</summary>
internal static class ManagerProblems
{
    // Longer than an election.
    private static readonly TimeSpan QuorumDelay = TimeSpan.FromSeconds(15);

    // Longer than a new manager needs for its snapshot.
    private static readonly TimeSpan LagDelay = TimeSpan.FromMinutes(5);

    /// <summary>What each manager reports by itself, because no leader can store it.</summary>
    /// <param name="status">As this manager sees it.</param>
    /// <param name="isLeaderDiskFull">Whether this manager leads although its log is full, because no other can take over.</param>
    public static IEnumerable<Problem> OfQuorum(ManagersStatus status, bool isLeaderDiskFull)
    {
        List<ManagerMember> reachable = [.. ManagersQuorum.Voters(status).Where(static m => m.Reachable)];
        if (reachable.Find(m => m.NodeId == status.AnsweredBy) is not { } self)
        {
            yield break;
        }

        // After a restart, the store may be empty until a leader is elected.
        string name = self.Hostname.Length > 0 ? self.Hostname : self.Address;
        (string summary, string fix) = status switch
        {
            _ when isLeaderDiskFull =>
                ("The leader's disk is full, so the cluster accepts no changes", "Free space for its state directory."),
            { HasQuorum: true } => ("The managers cannot elect a leader", "Check their logs, disks and network."),
            _ => ($"No quorum, as seen from {name}: {status.Why}", status.Mend),
        };

        // Of the managers that reach each other, one reports.
        bool reports = isLeaderDiskFull || self == reachable.MinBy(static m => m.RaftId);
        yield return new(
            "quorum", "", ProblemSeverity.Critical, reports ? QuorumDelay : null, () => new(name, summary, fix, "managers"));
    }

    /// <summary>A built-in service's own Raft group has no leader, although the managers have one.</summary>
    public static Problem OfLeaderlessGroup(string name) => new("consensus", name, ProblemSeverity.Critical, QuorumDelay, () => new(
        name, "Its Raft group has no leader, so clients cannot write", "Check the managers' logs, disks and network.", "managers"));

    /// <summary>The managers that respond, and do not count toward the failures that can be tolerated.</summary>
    public static IEnumerable<Problem> OfMembers(ManagersStatus status) =>
        from member in status.Members
        where member.Reachable && (member.Lagging || member.Recovering)
        select new Problem("manager", member.NodeId, ProblemSeverity.Warning, LagDelay, () => new(
            member.Hostname, "The manager lags behind the log", "Check its disk and CPU; see swarmctl cluster status", "managers"));
}
