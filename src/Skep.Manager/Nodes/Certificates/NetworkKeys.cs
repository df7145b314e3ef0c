using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;

namespace Skep.Manager.Certificates;

/// <summary>
/// The keys that encrypt traffic between engines: 16 bytes each, the newest three for gossip and for IPsec (source: moby/swarmkit
/// manager/keymanager).
/// </summary>
public static class NetworkKeys
{
    public static readonly TimeSpan RotationInterval = TimeSpan.FromHours(12);

    private const int Kept = 3;
    private const int SizeBytes = 16;
    private const int MaxFirstLamportTime = 65_536;
    private static readonly string[] Subsystems = ["networking:gossip", "networking:ipsec"];

    /// <summary>Adds keys until each subsystem has three. An engine that receives fewer accepts none and has no overlay networks.</summary>
    /// <param name="cluster">A new or cloned cluster object; modified in place.</param>
    /// <returns>Whether any key was missing.</returns>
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

    /// <summary>Adds a key for each subsystem and drops the oldest.</summary>
    /// <param name="cluster">A clone of a cluster object that has keys; modified in place.</param>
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
