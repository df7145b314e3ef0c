using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>What each manager reports by itself, because no leader can store it. Pure.</summary>
internal static class QuorumFindings
{
    // Longer than an election.
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(15);

    /// <param name="status">As this manager sees it.</param>
    /// <param name="isLeaderDiskFull">Whether this manager leads although its log is full, because no other can take over.</param>
    public static IEnumerable<Finding> Of(ManagersStatus status, bool isLeaderDiskFull)
    {
        List<ManagerMember> reachable = [.. ManagersQuorum.Voters(status).Where(static m => m.Reachable)];
        if (reachable.Find(m => m.NodeId == status.AnsweredBy) is not { } self)
        {
            yield break;
        }
        (string summary, string fix) =
            isLeaderDiskFull ? ("The leader's disk is full, so the cluster accepts no changes", "Free space for its state directory.")
            : status.HasQuorum ? ("The managers cannot elect a leader", "Check their logs, disks and network.")
            : ($"No quorum, as seen from {self.Hostname}: {status.Why}", status.Mend);

        // Of the managers that reach each other, one reports.
        bool reports = isLeaderDiskFull || self == reachable.MinBy(static m => m.RaftId);
        yield return new(Finding.Quorum, "", reports ? Delay : null, () => Finding.Text(self.Hostname, summary, fix, "managers"));
    }
}
