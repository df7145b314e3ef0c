using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Store;

namespace Skep.Manager.Control;

/// <summary>
/// Redacts objects that contain secrets, for the control API and the watch API. Objects without a method here, such as nodes, are returned
/// in full.
/// </summary>
internal static class ClientView
{
    /// <summary>A cluster without its keys.</summary>
    // What may be seen is written down; a new field of the cluster stays inside until somebody adds it.
    public static Cluster Of(Cluster cluster)
    {
        var shown = new Cluster
        {
            Id = cluster.Id,
            Meta = cluster.Meta,
            Spec = cluster.Spec?.Clone(),
            RootCa = cluster.RootCa?.Clone(),
            EncryptionKeyLamportClock = cluster.EncryptionKeyLamportClock,
            BlacklistedCertificates = { cluster.BlacklistedCertificates },
            Fips = cluster.Fips,
            DefaultAddressPool = { cluster.DefaultAddressPool },
            SubnetSize = cluster.SubnetSize,
            VXLANUDPPort = cluster.VXLANUDPPort,
        };
        if (shown.Spec?.CaConfig is { } config)
        {
            // The certificate is not secret, but a client that writes it back must not appear to request another root CA.
            config.SigningCaKey = ByteString.Empty;
            config.SigningCaCert = ByteString.Empty;
        }
        if (shown.RootCa is { } root)
        {
            root.CaKey = ByteString.Empty;
            if (root.RootRotation is { } rotation)
            {
                rotation.CaKey = ByteString.Empty;
            }
        }
        return shown;
    }

    /// <summary>A resource, without its payload if that is confidential.</summary>
    public static Resource Of(Resource resource) => ConfidentialKinds.Include(resource) ? new(resource) { Payload = null } : resource;

    /// <summary>A secret without its data, which only the nodes get whose tasks use it.</summary>
    public static Secret Of(Secret secret)
    {
        Secret shown = secret.Clone();
        if (shown.Spec is { } spec)
        {
            spec.Data = ByteString.Empty;
        }
        return shown;
    }
}
