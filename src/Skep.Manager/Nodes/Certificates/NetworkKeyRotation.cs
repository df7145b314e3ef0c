using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Certificates;

/// <summary>
/// Ensures that engines have their network keys, and rotates one every 12 hours. A leader change does not rotate keys: engines accept one
/// new key at a time, and one that missed two cannot decrypt the others' traffic.
/// </summary>
public sealed class NetworkKeyRotation(ClusterStore store, TimeProvider time, ILogger<NetworkKeyRotation> logger)
    : ManagerLoop(time, logger)
{
    protected override async Task RunAsync(CancellationToken ct)
    {
        await ChangeAsync(NetworkKeys.Fill, ct);
        while (true)
        {
            await Task.Delay(UntilDue(), Time, ct);
            await ChangeAsync(
                static cluster =>
                {
                    NetworkKeys.Rotate(cluster);
                    return true;
                },
                ct);
        }
    }

    // Keys have no creation time. They are at least as old as the last change of the object that holds them.
    private TimeSpan UntilDue()
    {
        DateTimeOffset changed = store.Read(ClusterObject.Find)?.Meta?.UpdatedAt?.ToDateTimeOffset() ?? Time.GetUtcNow();
        TimeSpan left = changed + NetworkKeys.RotationInterval - Time.GetUtcNow();
        return left < TimeSpan.Zero ? TimeSpan.Zero : left > NetworkKeys.RotationInterval ? NetworkKeys.RotationInterval : left;
    }

    private async Task ChangeAsync(Func<Docker.Swarmkit.V1.Cluster, bool> change, CancellationToken ct)
    {
        ulong? lamportTime = null;
        await store.UpdateAsync(
            tx =>
            {
                if (ClusterObject.Find(tx)?.Clone() is { } cluster && change(cluster))
                {
                    tx.Update(cluster);
                    lamportTime = cluster.EncryptionKeyLamportClock;
                }
            },
            ct);
        if (lamportTime is { } newest)
        {
            CertificateLog.NetworkKeysRotated(Logger, newest);
        }
    }
}
