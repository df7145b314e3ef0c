using Skep.V1;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> that names problems with the cluster's images.</summary>
internal static class ImagesSection
{
    public static void Write(TextWriter output, ClusterStatusResponse status)
    {
        if (status.ImageProblems.Count == 0)
        {
            return;
        }
        output.WriteLine();
        output.WriteLine("Images:");
        foreach (string problem in status.ImageProblems)
        {
            output.WriteLine($"  {OneLine.Of(problem)}");
        }
    }
}
