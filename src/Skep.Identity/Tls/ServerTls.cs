using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Skep.Identity.Certificates;

namespace Skep.Identity.Tls;

/// <summary>
/// The TLS options of a manager as a server: its node certificate, TLS 1.2 or newer, and HTTP/2. Client certificates are optional, because
/// joining nodes have none; one that is sent must be issued by the cluster's root.
/// </summary>
public sealed class ServerTls(NodeIdentitySource source)
{
    /// <summary>
    /// Creates options for a new connection on the remote port. Call it for each connection, so that a renewed certificate is used
    /// immediately.
    /// </summary>
    public SslServerAuthenticationOptions ForRemoteApi()
    {
        SslServerAuthenticationOptions options = ForClients();

        // The first one that the client offers is chosen, and a relay offers HTTP/2, too.
        options.ApplicationProtocols =
            [RelayStream.CredentialProtocol, RelayStream.Protocol, SslApplicationProtocol.Http2, ConsensusStream.Protocol];
        return options;
    }

    /// <summary>The same for a port with a protocol other than HTTP/2, which is not named in the handshake.</summary>
    public SslServerAuthenticationOptions ForClients()
    {
        NodeIdentity identity = source.Current;
        SslServerAuthenticationOptions options = WithoutClients(identity);
        options.ApplicationProtocols = null;
        options.ClientCertificateRequired = true;
        options.CertificateChainPolicy = TrustedChain.Policy(identity.Root, peerIsServer: false);
        options.RemoteCertificateValidationCallback =
            (_, certificate, chain, errors) => certificate is null
                || PeerCheck.Accept(certificate, chain, errors, identity.Root, peerIsServer: false);
        return options;
    }

    /// <summary>Reads the proof of a <see cref="RelayCredential"/>, and returns the certificate of its node.</summary>
    /// <exception cref="CertificateException">It is invalid.</exception>
    public Task<X509Certificate2> VerifyRelayAsync(Stream relay, CancellationToken ct) =>
        RelayCredential.VerifyAsync(relay, source.Current, TimeProvider.System.GetUtcNow(), ct);

    /// <inheritdoc cref="NodeIdentitySource.WatchPeer"/>
    public IDisposable WatchPeer(X509Certificate2 certificate, Action close) => source.WatchPeer(certificate, close);

    /// <summary>Creates options for the control socket. Its clients have no certificates; the file's permissions protect it.</summary>
    public SslServerAuthenticationOptions ForControlSocket() => WithoutClients(source.Current);

    private static SslServerAuthenticationOptions WithoutClients(NodeIdentity identity) => new()
    {
        ServerCertificateContext = identity.Presented,
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        ApplicationProtocols = [SslApplicationProtocol.Http2],

        // A resumed session would skip the check of the client's certificate.
        AllowTlsResume = false,
    };
}
