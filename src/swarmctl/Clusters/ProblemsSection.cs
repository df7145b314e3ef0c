using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>A part of <c>cluster status</c> whose lines come from the leader.</summary>
internal static class ProblemsSection
{
    public static void Write(TextWriter output, string title, IReadOnlyCollection<string> problems)
    {
        if (problems.Count == 0)
        {
            return;
        }
        output.WriteLine();
        output.WriteLine($"{title}:");
        foreach (string problem in problems)
        {
            output.WriteLine($"  {OneLine.Of(problem)}");
        }
    }
}
