using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Linux;
using Skep.Manager.Allocation;
using Skep.Store;

namespace Skep.Manager.Certificates;

/// <summary>
/// Bootstraps a cluster: first the first manager's identity on disk, then, once its log is open, the cluster object in the store. The root
/// CA's key is on disk only in between, so that a machine that crashes there bootstraps the same cluster after a restart.
/// </summary>
public static class ClusterBootstrap
{
    /// <summary>Creates and saves the root CA, the cluster id and the first manager's certificate.</summary>
    /// <param name="state">A state directory without an identity.</param>
    /// <param name="expiry">The lifetime of the first certificate.</param>
    public static NodeIdentity Found(StateDirectory state, NodeKeyFile keys, TimeProvider time, TimeSpan? expiry = null)
    {
        state.Create();
        RootCa root = Resume(state) ?? NewRoot(state, time);
        DateTimeOffset now = time.GetUtcNow();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] keyPem = Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem());
        byte[] certificate = root.Sign(
            SigningRequest.Create(key), Ids.New(), NodeRole.Manager, Ids.New(), expiry ?? CertificateProfile.DefaultExpiry, now);
        keys.Write(certificate, keyPem);
        return NodeIdentity.Create(certificate, keyPem, RootCa.FromBundle(root.BundlePem), now);
    }

    /// <summary>Whether a bootstrap was started here and has not completed.</summary>
    public static bool IsUnderWay(StateDirectory state)
    {
        return File.Exists(KeyPath(state));
    }

    /// <summary>
    /// Writes the initial objects that are missing: the cluster object and the first manager's node in a new cluster, and the predefined
    /// networks also in a cluster that predates them.
    /// </summary>
    /// <param name="store">The first manager's store; it must be the leader.</param>
    /// <param name="state">Its state directory, which still holds the root CA's key.</param>
    /// <param name="settings">The cluster's initial settings.</param>
    /// <exception cref="CertificateException">There is no cluster object, and the root CA's key is gone.</exception>
    public static async Task CompleteAsync(
        ClusterStore store, StateDirectory state, NodeIdentity firstManager, BootstrapSettings settings, CancellationToken ct)
    {
        if (store.Read(ClusterObject.Find) is null)
        {
            RootCa root = Resume(state) ?? throw new CertificateException(
                $"there is no cluster object in the log and no root CA key in {state.CertificatesDirectory}: the state "
                + "directory is incomplete");
            await store.UpdateAsync(
                tx =>
                {
                    if (ClusterObject.Find(tx) is null)
                    {
                        tx.Create(FirstCluster.Create(firstManager.ClusterId, root, settings));
                        FinalizedRelease.Write(tx);
                    }

                    if (tx.Get<Node>(firstManager.NodeId) is null)
                    {
                        tx.Create(FirstCluster.CreateManager(firstManager.NodeId, settings));
                    }

                    PredefinedNetworks.Add(tx);
                },
                ct);
        }
        else if (store.Read(PredefinedNetworks.AreMissing))
        {
            await store.UpdateAsync(PredefinedNetworks.Add, ct);
        }

        if (File.Exists(KeyPath(state)))
        {
            File.Delete(KeyPath(state));
            WholeFile.SyncDirectory(state.CertificatesDirectory);
        }
    }

    private static string KeyPath(StateDirectory state) => Path.Combine(state.CertificatesDirectory, "swarm-root-ca.key");

    private static RootCa NewRoot(StateDirectory state, TimeProvider time)
    {
        var root = RootCa.Create(time);
        WholeFile.Write(KeyPath(state), root.SigningKeyPem);
        NodeIdentityStore.SaveRoot(state, root);
        return root;
    }

    private static RootCa? Resume(StateDirectory state) =>
        File.Exists(KeyPath(state)) && NodeIdentityStore.LoadRoot(state) is { } saved
            ? RootCa.ForSigning(saved.BundlePem, File.ReadAllBytes(KeyPath(state)))
            : null;
}
