using Skep.Api;
using Skep.V1;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> about silent nodes that are not marked down, and why.</summary>
internal static class SilenceSection
{
    public static void Write(TextWriter output, SilenceStatus status, DateTimeOffset now)
    {
        output.WriteLine();
        if (status.Pause is { } pause)
        {
            output.WriteLine(
                $"The leader was paused or overloaded for {GoDuration.Format(pause.Length)}, until {HumanTime.Ago(pause.EndedAt, now)}. "
                + "That time does not count toward the nodes' heartbeat timeouts");
        }
        if (status.SilentNodes == 0)
        {
            return;
        }
        long unnamed = status.SilentNodes - status.Names.Count;
        output.WriteLine(
            $"Silent nodes: {status.SilentNodes} of {status.TotalNodes} "
            + $"({string.Join(", ", status.Names.Select(UserText.Short))}{(unnamed > 0 ? $" and {unnamed} more" : "")})");
        output.WriteLine(
            "  Most nodes became unreachable together, possibly due to a network partition. They keep their tasks and get no new ones");
        output.WriteLine(
            GoDuration.ToNanoseconds(status.DownIn) > 0
                ? $"  They will be marked down in {GoDuration.Format(status.DownIn)}. If they are really down, run "
                    + "swarmctl cluster mark-down"
                : "  They are being marked down, a few per second");
    }
}
