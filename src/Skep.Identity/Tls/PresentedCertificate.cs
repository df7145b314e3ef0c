using System.Collections.ObjectModel;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Identity.Tls;

/// <summary>Prepares a certificate for TLS.</summary>
internal static class PresentedCertificate
{
    public static SslStreamCertificateContext Of(NodeIdentity identity)
    {
        // Offline: do not download anything from addresses in the certificates.
        var context = SslStreamCertificateContext.Create(identity.Certificate, identity.Intermediates, offline: true);
        return context.IntermediateCertificates.Count == 0 && identity.Intermediates.Count > 0
            ? WithAll(identity, context)
            : context;
    }

    /// <summary>
    /// .NET omits certificates that it considers roots. It mistakes the intermediate certificate of a Docker Swarm that changes its root
    /// for one (see <see cref="Certificates.SameNameChain"/>), and its public API cannot force it to include it.
    /// </summary>
    private static SslStreamCertificateContext WithAll(NodeIdentity identity, SslStreamCertificateContext otherwise)
    {
        try
        {
            return New(identity.Certificate, new ReadOnlyCollection<X509Certificate2>([.. identity.Intermediates]), null);
        }
        catch (MissingMethodException)
        {
            return otherwise;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern SslStreamCertificateContext New(
        X509Certificate2 target, ReadOnlyCollection<X509Certificate2> intermediates, SslCertificateTrust? trust);
}
