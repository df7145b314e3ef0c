using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;

namespace Skep.Manager.Certificates;

/// <summary>
/// The keys by which engines talk among themselves: 16 bytes each, for gossip and for IPsec, the newest three of either
/// (source: moby/swarmkit manager/keymanager).
/// </summary>
public static class NetworkKeys
{
    /// <summary>How often there is a new one.</summary>
    public static readonly TimeSpan RotationInterval = TimeSpan.FromHours(12);

    private const int Kept = 3;
    private const int SizeBytes = 16;
    private const int MaxFirstLamportTime = 65_536;
    private static readonly string[] Subsystems = ["networking:gossip", "networking:ipsec"];

    /// <summary>
    /// Adds keys until there are three for each purpose. An engine that is given fewer takes none and has no overlay networks.
    /// </summary>
    /// <param name="cluster">A new cluster object or a clone of the present one; it is changed.</param>
    /// <returns>Whether any was missing.</returns>
    public static bool Fill(Cluster cluster)
    {
        if (cluster.NetworkBootstrapKeys.Count == 0 && cluster.EncryptionKeyLamportClock == 0)
        {
            cluster.EncryptionKeyLamportClock = (ulong)RandomNumberGenerator.GetInt32(MaxFirstLamportTime);
        }

        bool any = false;
        foreach (string subsystem in Subsystems)
        {
            for (int have = cluster.NetworkBootstrapKeys.Count(k => k.Subsystem == subsystem); have < Kept; have++)
            {
                Add(cluster, subsystem);
                any = true;
            }
        }

        return any;
    }

    /// <summary>Adds a key for each purpose and drops the oldest.</summary>
    /// <param name="cluster">A clone of the cluster object that has its keys; it is changed.</param>
    public static void Rotate(Cluster cluster)
    {
        foreach (string subsystem in Subsystems)
        {
            Add(cluster, subsystem);
        }

        var kept = cluster.NetworkBootstrapKeys
            .GroupBy(k => k.Subsystem)
            .SelectMany(keys => keys.OrderByDescending(k => k.LamportTime).Take(Kept))
            .OrderBy(k => k.LamportTime)
            .ToList();
        cluster.NetworkBootstrapKeys.Clear();
        cluster.NetworkBootstrapKeys.Add(kept);
    }

    private static void Add(Cluster cluster, string subsystem) => cluster.NetworkBootstrapKeys.Add(new EncryptionKey
    {
        Subsystem = subsystem,
        Algorithm = EncryptionKey.Types.Algorithm.Aes128Gcm,
        Key = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SizeBytes)),
        LamportTime = ++cluster.EncryptionKeyLamportClock,
    });
}
