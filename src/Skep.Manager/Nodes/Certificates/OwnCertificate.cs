using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Keys;
using Skep.Store;

namespace Skep.Manager.Certificates;

/// <summary>
/// Certificates that a manager signs for itself with the root CA key in its store: a replacement for one that expired while it was offline,
/// which no peer would accept; and one with its addresses, for clients that verify host names.
/// </summary>
public static class OwnCertificate
{
    /// <summary>Renews the manager's certificate if it has expired, or is not valid yet.</summary>
    /// <param name="findCluster">Returns the cluster object; null if the manager has not received it.</param>
    /// <returns>Whether it was renewed: false while it is valid, and if the manager does not have the root CA's key.</returns>
    /// <exception cref="CertificateException">The cluster object's root CA is not the one that this manager trusts.</exception>
    public static bool RenewIfExpired(Func<Cluster?> findCluster, NodeKeyFile keys, NodeIdentitySource source, TimeProvider time)
    {
        NodeIdentity own = source.Current;
        DateTimeOffset now = time.GetUtcNow();
        if (!(own.IsExpired(now) || own.IsPremature(now)) || findCluster() is not { RootCa: not null } cluster
            || Sign(cluster, own, [], now) is not var (renewed, keyPem))
        {
            return false;
        }
        keys.Write(renewed.CertificatePem, keyPem);
        source.Replace(renewed);
        return true;
    }

    /// <summary>
    /// The manager's identity with a certificate that also contains DNS names and IP addresses. It has its own key and is never stored.
    /// Node certificates have no addresses, since Docker Engines verify roles and addresses can change at any time.
    /// </summary>
    /// <returns>Null if there is no cluster object yet.</returns>
    /// <exception cref="CertificateException">
    /// The cluster object has no signing key, or its root CA is not the one that this manager trusts.
    /// </exception>
    public static NodeIdentity? WithHosts(ClusterStore store, NodeIdentity own, IReadOnlyCollection<string> hosts, TimeProvider time)
    {
        return store.Read(ClusterObject.Find) is { RootCa: not null } cluster
            ? (Sign(cluster, own, hosts, time.GetUtcNow())
                ?? throw new CertificateException("the cluster has no signing key")).Identity
            : null;
    }

    private static (NodeIdentity Identity, byte[] KeyPem)? Sign(
        Cluster cluster, NodeIdentity own, IReadOnlyCollection<string> hosts, DateTimeOffset now)
    {
        RootCa root = ClusterObject.SigningRoot(cluster.RootCa);
        if (!root.CanSign)
        {
            return null;
        }
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] keyPem = Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem());
        byte[] certificate = root.Sign(
            SigningRequest.Create(key), own.NodeId, NodeRole.Manager, own.ClusterId, ClusterObject.CertificateExpiry(cluster), now, hosts);

        // After a rotation, clients that know only the former root can follow this intermediate, as with the node's own certificate.
        byte[] chain = cluster.RootCa.RootRotation is null ? [.. certificate, .. own.IntermediatesPem] : certificate;
        return (NodeIdentity.Create(chain, keyPem, own.Root, now), keyPem);
    }
}
