using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Identity.Certificates;
using Skep.Identity.Keys;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Certificates;

/// <summary>
/// Locks and unlocks this manager's key file according to the cluster object. Runs on every manager, since each has its own key file.
/// </summary>
/// <param name="tryCatchUp">Waits until the store has applied everything committed; false if no leader responds.</param>
public sealed class ManagerLock(
    ClusterStore store, Func<CancellationToken, Task<bool>> tryCatchUp, NodeKeyFile keys, TimeProvider time, ILogger<ManagerLock> logger)
    : ManagerLoop(time, logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>The key that should lock a manager's key file, according to this cluster object.</summary>
    public static KeyEncryptionKey KeyOf(Cluster cluster)
    {
        byte[]? key = cluster.Spec?.EncryptionConfig?.AutoLockManagers == true
            ? cluster.UnlockKeys.FirstOrDefault(k => k.Subsystem == RoleNames.Manager)?.Key.ToByteArray()
            : null;
        return new KeyEncryptionKey(key, cluster.Meta?.Version?.Index ?? 0);
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        // A store that lags shows old unlock keys. If the machine stopped while the file was locked with one of them, the operator might no
        // longer have that key.
        while (!await tryCatchUp(ct))
        {
            await Task.Delay(Pause, Time, ct);
        }

        (Cluster? cluster, StoreSubscription subscription) = store.ReadAndSubscribe(ClusterObject.Find);
        subscription.Filter = static change => change.Object is Cluster;
        using (subscription)
        {
            Follow(cluster);
            await foreach (StoreCommit commit in subscription.Commits.ReadAllAsync(ct))
            {
                Follow(commit.Changes.Where(c => c.Kind != StoreChangeKind.Remove).Select(c => c.Object).OfType<Cluster>().LastOrDefault());
            }
        }

        throw new StoreLaggedException();
    }

    private void Follow(Cluster? cluster)
    {
        if (cluster is not null && keys.Exists && keys.Rewrap(KeyOf(cluster)))
        {
            CertificateLog.KeyFileLocked(Logger, keys.KeyEncryptionKey.Locks ? "locked" : "unlocked");
        }
    }
}
