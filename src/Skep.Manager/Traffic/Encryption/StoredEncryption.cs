using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Encryption;

/// <summary>The cluster's settings for the encryption of traffic, and the WireGuard identity of each node.</summary>
internal static class StoredEncryption
{
    private const string Key = "default";

    private static readonly StoredKind<EncryptionSettings> Settings = new("skep.encryption-settings.v1", EncryptionSettings.Parser);

    /// <summary>By node ID.</summary>
    public static StoredKind<WireGuardPeer> Peers { get; } = new("skep.wireguard-peer.v1", WireGuardPeer.Parser);

    /// <summary>Null if encryption was never turned on or off.</summary>
    public static EncryptionSettings? Find(IStoreView view) => Settings.Find(view, Key);

    /// <summary>The settings in a resource; null if it is another one.</summary>
    public static EncryptionSettings? Read(Resource stored) => Settings.Read(stored)?.Value;

    public static EncryptionSettings? Among(IStoreLists lists) => Settings.All(lists).FirstOrDefault().Value;

    public static void Put(WriteTransaction tx, EncryptionSettings settings) => Settings.Put(tx, Key, settings);
}
