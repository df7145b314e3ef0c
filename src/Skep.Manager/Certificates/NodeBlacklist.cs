using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;

namespace Skep.Manager.Certificates;

/// <summary>The removed nodes whose certificates have not run out: they are kept out by name.</summary>
public static class NodeBlacklist
{
    /// <summary>How long an entry outlives its certificate, for clocks that are behind.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromDays(7);

    /// <summary>
    /// Enters a node that is being removed and drops the entries that are of no use any more. Done in the transaction that
    /// removes the node.
    /// </summary>
    /// <param name="cluster">A clone of the cluster object; it is changed.</param>
    /// <param name="now">Now.</param>
    public static void Add(Cluster cluster, Node node, DateTimeOffset now)
    {
        DropExpired(cluster, now);

        // A node that has not exchanged its manager's certificate still has its log, and renews that certificate itself. Its entry stays.
        if (node.Role == NodeRole.Manager || node.Certificate?.Role == NodeRole.Manager)
        {
            cluster.BlacklistedCertificates[node.Id] = new BlacklistedCertificate();
            return;
        }

        // A node of which nothing is known may hold any certificate, so its entry stays until it would have run out.
        using X509Certificate2? issued = CertificateStates.Issued(node);
        DateTimeOffset expiry = issued?.NotAfter.ToUniversalTime() ?? now + ClusterObject.CertificateExpiry(cluster);
        cluster.BlacklistedCertificates[node.Id] = new BlacklistedCertificate { Expiry = Timestamp.FromDateTimeOffset(expiry) };
    }

    /// <summary>Drops the entries whose certificates ran out more than <see cref="Grace"/> ago.</summary>
    /// <param name="cluster">A clone of the cluster object; it is changed.</param>
    /// <param name="now">Now.</param>
    public static void DropExpired(Cluster cluster, DateTimeOffset now)
    {
        foreach ((string? id, BlacklistedCertificate? entry) in cluster.BlacklistedCertificates.ToList())
        {
            if (entry.Expiry is { } expiry && expiry.ToDateTimeOffset() + Grace < now)
            {
                cluster.BlacklistedCertificates.Remove(id);
            }
        }
    }
}
