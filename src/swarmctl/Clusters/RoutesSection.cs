using Skep.Api;
using Skep.V1;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> about missing routers, routes that are not served, and their certificates.</summary>
internal static class RoutesSection
{
    public static void Write(TextWriter output, ClusterStatusResponse status)
    {
        if (status.RouteProblems.Count == 0)
        {
            return;
        }
        output.WriteLine();
        output.WriteLine("Routes:");
        foreach (string problem in status.RouteProblems)
        {
            output.WriteLine($"  {OneLine.Of(problem)}");
        }
        if (status.MoreRouteProblems > 0)
        {
            output.WriteLine($"  and {UserText.Count(status.MoreRouteProblems, "other problem")}; see swarmctl route ls");
        }
    }
}
