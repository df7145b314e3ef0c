using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using State = Docker.Swarmkit.V1.IssuanceStatus.Types.State;

namespace Skep.Manager.Certificates;

/// <summary>Predicates on certificate states.</summary>
internal static class CertificateStates
{
    /// <summary>Whether the state is final, so that waiters can return.</summary>
    public static bool IsFinal(Node node) => node.Certificate?.Status?.State is State.Issued or State.Failed or State.Rotate;

    /// <summary>Whether the certificate needs signing: requested by an accepted node, or due for renewal.</summary>
    public static bool IsWanted(Node node) => node.Certificate?.Status?.State switch
    {
        State.Renew => true,
        State.Pending => node.Spec?.Membership == NodeSpec.Types.Membership.Accepted,
        _ => false,
    };

    /// <summary>The node's stored certificate; null if it is missing or unreadable.</summary>
    public static X509Certificate2? Issued(Node node)
    {
        if (node.Certificate is not { Certificate_.IsEmpty: false } certificate)
        {
            return null;
        }

        try
        {
            return X509Certificate2.CreateFromPem(certificate.Certificate_.ToStringUtf8());
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
