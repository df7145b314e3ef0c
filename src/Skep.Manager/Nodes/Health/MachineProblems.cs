using Docker.Swarmkit.V1;
using Skep.Manager.Problems;
using Skep.V1;

namespace Skep.Manager.Health;

/// <summary>The problems that nodes report of their disks and networks. Pure.</summary>
internal static class MachineProblems
{
    private const string Disk = "disk", Network = "network";

    // Longer than a node needs to set up its tunnels after a start.
    private static readonly TimeSpan NetworkDelay = TimeSpan.FromSeconds(30);

    /// <param name="withoutLogs">The nodes that cannot keep logs. A full disk explains that, and stands for it.</param>
    public static IEnumerable<Problem> OfDisks(List<FullDisk> full, List<FullDisk> withoutLogs) =>
    [
        .. OfDisks(full, "A disk is nearly full"),
        .. OfDisks(withoutLogs.ExceptBy(full.Select(static d => d.NodeId), static d => d.NodeId), "The logs of tasks are not kept"),
    ];

    public static IEnumerable<Problem> OfNetworks(IEnumerable<NetworkFinding> findings) =>
        from finding in findings
        let name = NodeNames.Of(finding.Node)
        let text = new ProblemText(
            name, $"Networking is impaired: {finding.Text}", $"See swarmctl node why {name}", $"nodes/{finding.Node.Id}")
        select new Problem(Network, finding.Node.Id, ProblemSeverity.Warning, NetworkDelay, () => text) { IsReported = true };

    /// <summary>A node that is not ready does not report, so its incidents stay open.</summary>
    public static IEnumerable<Problem> OfSilentNodes(IEnumerable<Node> nodes) =>
        from node in nodes
        where node.Status?.State != NodeStatus.Types.State.Ready
        from kind in (string[])[Disk, Network]
        select new Problem(kind, node.Id, ProblemSeverity.NoSeverity, null, static () => new("", "", "", ""));

    private static IEnumerable<Problem> OfDisks(IEnumerable<FullDisk> disks, string summary) =>
        from disk in disks
        let text = new ProblemText(disk.Hostname, summary, disk.Text, $"nodes/{disk.NodeId}")
        select new Problem(Disk, disk.NodeId, ProblemSeverity.Warning, TimeSpan.Zero, () => text) { IsReported = true };
}
