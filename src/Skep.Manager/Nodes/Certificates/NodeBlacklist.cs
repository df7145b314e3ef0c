using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;

namespace Skep.Manager.Certificates;

/// <summary>The blacklist of removed nodes whose certificates have not expired.</summary>
public static class NodeBlacklist
{
    /// <summary>How long an entry outlives its certificate, to allow for clock skew.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromDays(7);

    /// <summary>Adds a node and prunes expired entries. Call it in the transaction that removes the node.</summary>
    /// <param name="cluster">A clone of the cluster object; modified in place.</param>
    public static void Add(Cluster cluster, Node node, DateTimeOffset now)
    {
        DropExpired(cluster, now);

        // A node that has not replaced its manager certificate still has its log and can renew that certificate itself, so its entry never
        // expires.
        if (node.Role == NodeRole.Manager || node.Certificate?.Role == NodeRole.Manager)
        {
            cluster.BlacklistedCertificates[node.Id] = new BlacklistedCertificate();
            return;
        }

        // A node without a known certificate may hold any, so its entry stays for a full certificate lifetime.
        using X509Certificate2? issued = CertificateStates.Issued(node);
        DateTimeOffset expiry = issued?.NotAfter.ToUniversalTime() ?? now + ClusterObject.CertificateExpiry(cluster);
        cluster.BlacklistedCertificates[node.Id] = new BlacklistedCertificate { Expiry = Timestamp.FromDateTimeOffset(expiry) };
    }

    /// <summary>Drops the entries whose certificates expired more than <see cref="Grace"/> ago.</summary>
    /// <param name="cluster">A clone of the cluster object; modified in place.</param>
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
