using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>The problems of brokers and partitions.</summary>
internal static class StreamsProblems
{
    private const string Kind = "streams";

    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(1);

    public static IEnumerable<Problem> Find(StreamsFacts streams, IEnumerable<Node> nodes)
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
        ProblemText Text() => new("brokers", summary, fix, "streams");

        // An outage has a subject of its own, which receivers know.
        if (status.OfflinePartitions + status.UnderMinIsrPartitions > 0)
        {
            yield return new(Kind, "degraded", ProblemSeverity.NoSeverity, null, Text);
            yield return new(Kind, "unavailable", ProblemSeverity.Critical, Delay, Text) { IsReported = true };
            yield break;
        }
        yield return new(Kind, "degraded", ProblemSeverity.Warning, isCovered ? null : Delay, Text) { IsReported = true };
    }
}
