using Docker.Swarmkit.V1;

namespace Skep.Identity.Authorization;

/// <summary>The information on the cluster that authorization needs.</summary>
/// <param name="ClusterId">The organization that certificates must contain.</param>
/// <param name="IsRemoved">Whether a node was removed, so that its certificate is no longer valid.</param>
public sealed record ClusterMembership(string ClusterId, Func<string, bool> IsRemoved)
{
    /// <summary>Whether a node is known to be no longer a manager. Its certificate may still say so for a while.</summary>
    public Func<string, bool> IsFormerManager { get; init; } = static _ => false;

    /// <summary>Reads the information from the cluster object.</summary>
    public static ClusterMembership Of(Cluster cluster)
    {
        return new ClusterMembership(cluster.Id, cluster.BlacklistedCertificates.ContainsKey);
    }
}
