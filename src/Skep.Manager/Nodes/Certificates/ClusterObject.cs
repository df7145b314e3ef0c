using Docker.Swarmkit.V1;
using Skep.Identity.Certificates;
using Skep.Identity.Tokens;
using Skep.Store;

namespace Skep.Manager.Certificates;

/// <summary>The cluster object and its certificate settings.</summary>
public static class ClusterObject
{
    public const string Name = "default";

    /// <summary>The cluster object; null before the first manager has written it.</summary>
    public static Cluster? Find(IStoreView view)
    {
        return view.ByName<Cluster>(Name);
    }

    /// <summary>The lifetime of node certificates.</summary>
    public static TimeSpan CertificateExpiry(Cluster cluster)
    {
        TimeSpan expiry = cluster.Spec?.CaConfig?.NodeCertExpiry?.ToTimeSpan() ?? CertificateProfile.DefaultExpiry;
        return expiry < CertificateProfile.MinExpiry ? CertificateProfile.DefaultExpiry : expiry;
    }

    /// <summary>The role that a join token admits; null if it is not one of the cluster's.</summary>
    internal static NodeRole? RoleOfToken(Cluster? cluster, string token)
    {
        // Always compare both, to avoid a timing side channel.
        JoinTokens? tokens = cluster?.RootCa?.JoinTokens;
        bool isManagers = JoinToken.Matches(tokens?.Manager, token);
        bool isWorkers = JoinToken.Matches(tokens?.Worker, token);
        return isManagers ? NodeRole.Manager : isWorkers ? NodeRole.Worker : null;
    }

    /// <summary>The cluster's root CA. It cannot sign if the cluster object has no key.</summary>
    /// <exception cref="CertificateException">The stored root CA is invalid.</exception>
    internal static RootCa SigningRoot(RootCA root)
    {
        if (root.RootRotation is { CaKey.IsEmpty: false } rotation)
        {
            return RootCa.ForSigning(
                root.CaCert.Span, rotation.CrossSignedCaCert.Span, rotation.CaKey.Span, rotation.CrossSignedCaCert.Span);
        }

        return root.CaKey.IsEmpty ? RootCa.FromBundle(root.CaCert.Span) : RootCa.ForSigning(root.CaCert.Span, root.CaKey.Span);
    }
}
