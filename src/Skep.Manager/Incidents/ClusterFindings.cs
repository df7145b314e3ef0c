using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Dispatch;
using Skep.Manager.Health;
using Skep.Manager.Orchestration;
using Skep.Manager.VolumeOperations;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;
using NodeCondition = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Incidents;

/// <summary>The problems of nodes, disks, volumes, streams, certificates and backups that deserve an alert.</summary>
internal static class ClusterFindings
{
    /// <summary>The subject ID for many nodes that are unresponsive together.</summary>
    public const string Silence = "silence";

    private const int MaxNames = 10;

    // Longer than the restart of a daemon, and than the detection of a lost node.
    private static readonly TimeSpan NodeDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ManagerDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan StreamsDelay = TimeSpan.FromMinutes(1);

    // Longer than the time between a volume's deletion and that of its record.
    private static readonly TimeSpan VolumeDelay = TimeSpan.FromSeconds(5);

    // The first order of a new host often fails until its DNS record has spread.
    private static readonly TimeSpan CertificateDelay = TimeSpan.FromMinutes(5);

    public static IEnumerable<Finding> OfNodes(ClusterStore store, IEnumerable<Node> nodes, ManagersStatus managers, DateTimeOffset now)
    {
        if (managers.Silence is { SilentNodes: > 0 } silence)
        {
            yield return new(Finding.Node, Silence, NodeDelay, () => Finding.Text(
                "(several)",
                $"{silence.SilentNodes} of {silence.TotalNodes} nodes became unresponsive together, and keep their tasks for now",
                "Check the network between them and the managers; see swarmctl cluster status",
                "nodes"));
        }
        foreach (Node node in nodes)
        {
            // A drained worker is down for maintenance.
            bool isMissingManager = managers.Missing.Contains(node.Id);
            if (isMissingManager || (node.Status?.State != NodeCondition.Ready && !StoredMoves.IsDrained(node)))
            {
                TimeSpan? delay = LostTasks.IsDown(node) ? NodeDelay : isMissingManager ? ManagerDelay : null;
                yield return new(Finding.Node, node.Id, delay, () => Describe(store, node, isMissingManager ? managers : null, now));
            }
        }
    }

    /// <summary>A node that is not ready does not report its disks, so their incident stays open.</summary>
    public static IEnumerable<Finding> OfDisks(IEnumerable<FullDisk> full, IEnumerable<Node> nodes) => full
        .Select(static disk => new Finding(Finding.Disk, disk.NodeId, TimeSpan.Zero, () => Finding.Text(
            disk.Hostname, "A disk is nearly full", disk.Text, $"nodes/{disk.NodeId}")))
        .Concat(nodes.Where(static n => n.Status?.State != NodeCondition.Ready)
            .Select(static n => new Finding(Finding.Disk, n.Id, null, static () => new())));

    public static IEnumerable<Finding> OfVolumes(IEnumerable<(string Volume, VolumeWait Fault)> faults) =>
        from found in faults
        select new Finding(Finding.Volume, found.Volume, VolumeDelay, () => Finding.Text(
            found.Volume, $"No task starts, and backups pause, because {found.Fault.Summary}", found.Fault.Advice, "volumes"));

    public static IEnumerable<Finding> OfClones(IEnumerable<StoredClone> clones) =>
        from clone in clones
        select new Finding(Finding.ClonedNode, clone.NodeId, TimeSpan.Zero, () => Finding.Text(
            clone.NodeName, $"The {ClonedNodes.SummaryOf(clone)}", ClonedNodes.Advice, $"nodes/{clone.NodeId}"));

    public static IEnumerable<Finding> OfStreams(StreamsFacts streams, IEnumerable<Node> nodes)
    {
        if (streams.Status() is not { Brokers: > 0, IsHealthy: false } status)
        {
            yield break;
        }

        // The incident of a lost node covers its broker.
        List<string> down = [.. streams.NodesOfDownBrokers()];
        bool isCovered = down.Count > 0 && status.ActiveFaults == 0
            && !down.Except(nodes.Where(LostTasks.IsDown).Select(static n => n.Id)).Any();
        string summary = status switch
        {
            { OfflinePartitions: > 0 and var count } => $"{UserText.Count(count, "partition")} offline",
            { UnderMinIsrPartitions: > 0 and var count } => $"{UserText.Count(count, "partition")} below min.insync.replicas",
            { UnreachableBrokers: > 0 and var count } => $"{UserText.Count(count, "broker")} down",
            { UnderReplicatedPartitions: > 0 and var count } => $"{UserText.Count(count, "partition")} under-replicated",
            _ => "A broker, mirror or transaction has a problem",
        };
        string fix = status.Findings.FirstOrDefault(static f => !f.IsResolved)?.Text ?? "See swarmctl cluster status";
        Incident Text() => Finding.Text("brokers", summary, fix, "streams");

        // An outage gets its own incident, so that an open lesser one cannot hide it.
        bool isOutage = status.OfflinePartitions + status.UnderMinIsrPartitions > 0;
        yield return new(Finding.Streams, "degraded", isCovered || isOutage ? null : StreamsDelay, Text);
        if (isOutage)
        {
            yield return new(Finding.Streams, "unavailable", StreamsDelay, Text);
        }
    }

    public static IEnumerable<Finding> OfCertificates(IEnumerable<SiteCertificateStatus> troubled) =>
        from certificate in troubled
        let expiry = certificate.NotAfter is { } end ? $"; the present one is valid until {end.ToDateTimeOffset():u}" : ""
        select new Finding(Finding.Certificate, certificate.Host, CertificateDelay, () => Finding.Text(
            certificate.Host,
            (certificate.Problem.Length > 0 ? "No new certificate can be obtained" : "The certificate must be replaced") + expiry,
            $"See swarmctl route why {certificate.Host}",
            $"routes/{Uri.EscapeDataString(certificate.Host)}"));

    /// <summary>The error of a backup is left out, because it may quote the output of a dump command.</summary>
    public static IEnumerable<Finding> OfBackups(IEnumerable<BackupSchedule> schedules, DateTimeOffset now) =>
        from schedule in schedules
        where VolumeProblems.Of(schedule, now) is not null
        let what = schedule switch
        {
            { SuspendedBecause.Length: > 0 } => "is suspended",
            { Error.Length: > 0 } => "failed",
            _ when schedule.OverdueAt.ToDateTimeOffset() <= now => "is overdue",
            _ => "is incomplete",
        }
        select new Finding(Finding.Backup, schedule.Volume, TimeSpan.Zero, () => Finding.Text(
            schedule.Volume,
            $"The scheduled backup {what}; last success: {schedule.SucceededAt?.ToDateTimeOffset().ToString("u") ?? "never"}",
            schedule.Gap.Length > 0 ? "See the cause in swarmctl cluster status" : "See the cause in swarmctl volume schedules",
            "volumes"));

    private static Incident Describe(ClusterStore store, Node node, ManagersStatus? managers, DateTimeOffset now)
    {
        SwarmTask[] tasks = [.. store.Read(view => view.TasksByNode(node.Id).ToArray()).Where(static t => !t.HasEnded())];
        List<string> waiting =
            [.. tasks.Where(static t => t.IsWanted() && t.Slot > 0).Select(ObjectNames.ServiceAndSlot).Order(StringComparer.Ordinal)];
        string summary = !LostTasks.IsDown(node) ? "The manager does not respond"
            : $"Down with {UserText.Count(tasks.Length, "task")}"
                + (waiting.Count == 0 ? "" : $", {waiting.Count} not replaced: {string.Join(", ", waiting.Take(MaxNames))}");
        return Finding.Text(
            NodeNames.Of(node),
            managers is null ? summary : $"{summary}; {ManagersSummary.Of(managers)}",
            ExpiredNodes.FindingOf(node, now)?.Text ?? "Check the machine and its network, and restart swarmd there, or remove the node.",
            $"nodes/{node.Id}");
    }
}
