using Skep.Api;
using Skep.V1;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>The end of <c>cluster status</c>: the list of problems, and the exit code of <c>--check</c>. Pure.</summary>
internal static class StatusVerdict
{
    // As monitoring plugins have them.
    public const int Ok = 0, Warning = 1, Critical = 2, Unknown = 3;

    private const int MaxLines = 20;

    public static int ExitCodeOf(ManagersStatus status) => status switch
    {
        { HasQuorum: false } or { MayBeStale: true } => Critical,
        { Workload.ProblemCounts.Critical: > 0 } => Critical,
        { Workload.ProblemCounts.Warnings: > 0 } => Warning,
        { Workload.ProblemCounts: not null } => Ok,
        _ => Unknown,
    };

    public static void Write(TextWriter output, ClusterStatusResponse status)
    {
        if (status.ProblemCounts is not { } counts || status.Problems.Count == 0)
        {
            return;
        }
        output.WriteLine();
        output.WriteLine($"Problems: {counts.Critical} critical, {UserText.Count(counts.Warnings, "warning")}");
        foreach (ClusterProblem problem in status.Problems.Take(MaxLines))
        {
            string severity = WireNames.Of(problem.Severity).ToLowerInvariant();
            output.WriteLine("  " + OneLine.Of($"{severity,-8}  {problem.Kind} {problem.Subject}: {problem.Summary} → {problem.Fix}"));
        }
        long more = counts.Critical + counts.Warnings - Math.Min(status.Problems.Count, MaxLines);
        if (more > 0)
        {
            output.WriteLine($"  and {more} more");
        }
    }
}
