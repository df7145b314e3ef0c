using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Manager.Certificates;

namespace Skep.Manager.Recovery;

/// <summary>The identity of the first manager of a restored cluster.</summary>
public static class RestoredManager
{
    /// <summary>Signs the new manager's certificate with the cluster's CA, and saves it with its key and new log keys.</summary>
    /// <param name="state">A state directory without an identity.</param>
    /// <returns>The log's data key, and the key that locks the key file; null if autolock is off.</returns>
    public static (byte[] DataKey, byte[]? UnlockKey) Write(StateDirectory state, RestoredCluster cluster, TimeProvider time)
    {
        // With autolock on, the key file is never written unlocked.
        byte[]? unlockKey = ManagerLock.KeyOf(cluster.Cluster).Key;
        var keys = new NodeKeyFile(state, time, unlockKey);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] keyPem = Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem());
        NodeIdentityStore.SaveRoot(state, RootCa.FromBundle(cluster.Cluster.RootCa.CaCert.Span));
        keys.Write(
            cluster.Root.Sign(
                SigningRequest.Create(key),
                cluster.NodeId,
                NodeRole.Manager,
                cluster.Cluster.Id,
                ClusterObject.CertificateExpiry(cluster.Cluster),
                time.GetUtcNow()),
            keyPem);
        var dataKeys = DataKeys.Generate();
        keys.WriteDataKeys(dataKeys);
        return (dataKeys.Current!, unlockKey);
    }
}
