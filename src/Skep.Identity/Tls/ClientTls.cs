using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Skep.Identity.Certificates;

namespace Skep.Identity.Tls;

/// <summary>
/// The TLS options for connections to managers. A manager is recognized by the role in its certificate, not by its address, so the expected
/// name is always swarm-manager or swarm-ca.
/// </summary>
public static class ClientTls
{
    /// <summary>
    /// For getting the root CA from a manager that cannot be trusted yet. Any certificate is accepted; the digest in the join token then
    /// checks the root CA.
    /// </summary>
    public static SslClientAuthenticationOptions Unverified()
    {
        SslClientAuthenticationOptions options = Base();

        // The node has nothing to check the certificate against yet. The root CA in the response must have the digest in the join token.
#pragma warning disable CA5359
        options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        return options;
    }

    /// <summary>For a node without a certificate: the server's certificate must be issued by the root.</summary>
    public static SslClientAuthenticationOptions Joining(RootCa root)
    {
        SslClientAuthenticationOptions options = Base();
        options.CertificateChainPolicy = TrustedChain.Policy(root, peerIsServer: true);
        options.RemoteCertificateValidationCallback = (
            _, certificate, chain, errors) => PeerCheck.Accept(certificate, chain, errors, root, peerIsServer: true);
        return options;
    }

    /// <summary>For a node with a certificate.</summary>
    public static SslClientAuthenticationOptions As(NodeIdentity identity)
    {
        SslClientAuthenticationOptions options = Joining(identity.Root);
        options.ClientCertificateContext = identity.Presented;
        return options;
    }

    /// <summary>The same options for a separate TLS stream, with the expected name.</summary>
    internal static SslClientAuthenticationOptions WithName(
        SslClientAuthenticationOptions options, string name, SslApplicationProtocol? protocol = null) => new()
        {
            TargetHost = name,
            EnabledSslProtocols = options.EnabledSslProtocols,
            ApplicationProtocols = protocol is { } only ? [only] : options.ApplicationProtocols,
            AllowTlsResume = options.AllowTlsResume,
            CertificateChainPolicy = options.CertificateChainPolicy?.Clone(),
            ClientCertificateContext = options.ClientCertificateContext,
            RemoteCertificateValidationCallback = options.RemoteCertificateValidationCallback,
        };

    private static SslClientAuthenticationOptions Base() => new()
    {
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        AllowTlsResume = false,
    };
}
