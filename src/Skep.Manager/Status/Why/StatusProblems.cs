using Skep.Manager.Problems;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Puts the list of problems into the cluster's status, also in the fields that earlier clients read. Pure.</summary>
internal static class StatusProblems
{
    private const int MaxListed = 100;
    private const int MaxPerKind = 20;

    public static void AddTo(ClusterStatusResponse status, List<Problem> problems)
    {
        int critical = problems.Count(static problem => problem.Severity == ProblemSeverity.Critical);
        status.ProblemCounts = new() { Critical = (uint)critical, Warnings = (uint)(problems.Count - critical) };
        IEnumerable<Problem> worst = problems.GroupBy(static problem => problem.Kind)
            .SelectMany(static kind => kind.OrderByDescending(static problem => problem.Severity).Take(MaxPerKind))
            .OrderByDescending(static problem => problem.Severity);
        status.Problems.Add(worst.Take(MaxListed).Select(static problem => problem.Show()));

        status.CloneProblems.Add(Details(OfKinds(ProblemKinds.Clone).TakeLast(MaxPerKind)));
        status.AlertProblems.Add(Details(OfKinds(ProblemKinds.Receiver)));
        status.ImageProblems.Add(Cut(OfKinds(ProblemKinds.Image), "swarmctl image ls"));
        status.VolumeProblems.Add(
            Cut(OfKinds(ProblemKinds.Volume, ProblemKinds.VolumeOperation, ProblemKinds.Backup), "swarmctl volume schedules"));
        List<Problem> ofRoutes = OfKinds(ProblemKinds.Router, ProblemKinds.Route, ProblemKinds.Certificate);
        status.RouteProblems.Add(Details(ofRoutes.Take(MaxPerKind)));
        status.MoreRouteProblems = (uint)(ofRoutes.Count - status.RouteProblems.Count);

        List<Problem> OfKinds(params string[] kinds) => problems.FindAll(problem => kinds.Contains(problem.Kind));
    }

    private static IEnumerable<string> Details(IEnumerable<Problem> problems) =>
        problems.Select(static problem => problem.Describe().Detail);

    private static IEnumerable<string> Cut(List<Problem> problems, string command) => problems.Count <= MaxPerKind
        ? Details(problems)
        : Details(problems.Take(MaxPerKind - 1)).Append($"and {problems.Count - MaxPerKind + 1} more: see {command}");
}
