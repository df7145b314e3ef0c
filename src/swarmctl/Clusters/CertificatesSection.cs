using Skep.V1;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> about nodes that cannot connect because their certificate has expired.</summary>
internal static class CertificatesSection
{
    private const int MaxNodes = 10;

    public static void Write(TextWriter output, ClusterStatusResponse status)
    {
        List<NodeBrief> expired = [.. status.TroubledNodes.Where(static n => n.CertificateExpired)];
        if (expired.Count == 0)
        {
            return;
        }
        string names = string.Join(", ", expired.Take(MaxNodes).Select(static n => OneLine.Of(n.Name)));
        output.WriteLine();
        output.WriteLine($"Expired certificates: {names}{(expired.Count > MaxNodes ? " and more" : "")}");
        output.WriteLine("  Restart swarmd there with --join-addr and --join-token; see swarmctl node inspect NODE");
    }
}
