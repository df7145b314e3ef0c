using System.CommandLine;
using System.Globalization;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary><c>cluster status</c>: shows the managers, how many of them may fail, and what is wrong with services and streams.</summary>
internal static class ClusterStatusCommand
{
    private static readonly Option<bool> Check = new("--check")
    {
        Description = "Exit with 1 if there are warnings, 2 if a problem is critical, and 3 if the leader cannot tell",
    };

    public static Command Make() =>
        CommandFactory.Make("status", "Show the health of the managers, quorum, nodes and services", RunAsync, Check);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        ManagersStatus status = await new Managers.ManagersClient(s.Connection.Invoker).StatusAsync(new(), cancellationToken: ct);
        status.Streams = await StreamsSection.ReadAsync(s, ct);
        status.Workload = status.HasQuorum ? await WorkloadSection.ReadAsync(s, ct) : null;
        status.FullDisks = await DisksSection.ReadAsync(s, status, ct);
        status.NodeLoss = await NodeLossSection.ReadAsync(s, status, ct);
        status.Encryption = await EncryptionSection.ReadAsync(s, status, ct);
        s.ExitCode = s.Flags.GetValue(Check) ? StatusVerdict.ExitCodeOf(status) : 0;
        if (s.Json)
        {
            s.WriteJson(status);
            return;
        }
        s.Output.Write(Table(status, s.Now));
        s.Output.WriteLine();
        s.Output.WriteLine(
            $"Term {status.Term}, {(status.Leader.Length > 0 ? "leader " + NameOf(status, status.Leader) : "no leader known")}, "
            + $"commit index {status.CommitIndex}");
        s.Output.WriteLine(ManagersSummary.Of(status));
        foreach (AwaitedManager awaited in status.Awaited)
        {
            s.Output.WriteLine(
                $"{(awaited.Hostname.Length > 0 ? awaited.Hostname : awaited.NodeId)} is not a manager "
                + $"yet: {awaited.Why}");
        }
        foreach (ManagerMember member in status.Members.Where(static m => m.Lagging || m.Recovering))
        {
            string problem = member.Recovering
                ? "has lost log entries, as after a return to a disk snapshot: it votes again once it has caught up"
                : "lags behind the log: unless it has just started, check its disk and CPU";
            s.Output.WriteLine($"{NameOf(status, member.NodeId)} {problem}");
        }
        if (status.CanFinalizeUpgrade)
        {
            s.Output.WriteLine(ClusterFinalizeCommand.Hint);
        }
        if (status.MayBeStale)
        {
            s.Output.WriteLine(
                $"{NameOf(status, status.AnsweredBy)}, the responding manager, has no leader: this is its last known state");
        }
        if (status is { MayBeStale: true, LastLogIndex: > 0 })
        {
            s.Output.WriteLine($"Its log ends at term {status.LastLogTerm}, index {status.LastLogIndex}");
        }
        if (status is { HasQuorum: true, MayBeStale: false })
        {
            await SinglePointsSection.WriteAsync(s, ct);
        }
        if (status.Workload is { } workload)
        {
            WorkloadSection.Write(s.Output, workload);
            StacksSection.Write(s.Output, workload);
            ProblemsSection.Write(s.Output, "Cloned machines", workload.CloneProblems);
            ProblemsSection.Write(s.Output, "Images", workload.ImageProblems);
            ProblemsSection.Write(s.Output, "Volumes and backups", workload.VolumeProblems);
            string[] more = workload.MoreDataWithoutBackup > 0 ? [$"and {workload.MoreDataWithoutBackup} more"] : [];
            ProblemsSection.Write(s.Output, "Data without a scheduled backup", [.. workload.DataWithoutBackup, .. more]);
            CertificatesSection.Write(s.Output, workload);
            NetworksSection.Write(s.Output, workload);
            RoutesSection.Write(s.Output, workload);
            ProblemsSection.Write(s.Output, "Alerts", workload.AlertProblems);
            NodeLossSection.Write(s.Output, status.NodeLoss);
        }
        EncryptionSection.Write(s.Output, status.Encryption);
        DisksSection.Write(s.Output, status.FullDisks);
        if (status.Silence is { } silence)
        {
            SilenceSection.Write(s.Output, silence, s.Now);
        }
        if (status.Streams is { } streams)
        {
            StreamsSection.Write(s.Output, streams);
        }
        StatusVerdict.Write(s.Output, status.Workload ?? new());
    }

    private static TabText Table(ManagersStatus status, DateTimeOffset now)
    {
        TabText table = TabText.ForList().Header("ID", "Hostname", "Address", "Raft ID", "Role", "Status", "Behind", "Applied");
        foreach (ManagerMember m in status.Members)
        {
            table.Line(string.Join(
                '\t',
                m.NodeId,
                m.Hostname,
                m.Address,
                m.RaftId.ToString("x", CultureInfo.InvariantCulture),
                WireNames.Of(m.Kind),
                Standing(m, now),
                m.HasLagEntries ? m.LagEntries.ToString(CultureInfo.InvariantCulture) : "-",
                m.HasAppliedIndex ? m.AppliedIndex.ToString(CultureInfo.InvariantCulture) : "-"));
        }
        return table;
    }

    private static string Standing(ManagerMember m, DateTimeOffset now) =>
        m.Leader && m.Reachable ? "LEADER"
        : m.Reachable ? "REACHABLE"
        : m.UnreachableSince is null ? "UNREACHABLE"
        : "UNREACHABLE, last seen " + HumanTime.Ago(m.UnreachableSince, now);

    private static string NameOf(ManagersStatus status, string nodeId) =>
        status.Members.FirstOrDefault(m => m.NodeId == nodeId)?.Hostname is { Length: > 0 } name ? name : nodeId;
}
