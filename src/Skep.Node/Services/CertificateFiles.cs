using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Node.Services;

/// <summary>Loads a user-provided TLS certificate from PEM files.</summary>
internal static class CertificateFiles
{
    /// <summary>The TLS options for the certificate. Client certificates are optional, and must chain to one of the given CAs.</summary>
    /// <param name="flags">The prefix of the flags, such as <c>--coordination</c>.</param>
    /// <param name="certificate">The certificate, followed by its intermediates.</param>
    /// <param name="key">Its private key, not encrypted.</param>
    /// <param name="authority">The CAs for client certificates; null to request none.</param>
    /// <exception cref="NodeStartException">A file cannot be read; the message names it.</exception>
    public static Func<IPAddress, SslServerAuthenticationOptions> Load(string flags, string certificate, string key, string? authority)
    {
        SslStreamCertificateContext context = Read(flags, certificate, key);
        X509Certificate2Collection? roots = authority is null ? null : ReadCertificates($"{flags}-tls-ca", authority);
        return _ => Options(context, roots);
    }

    private static SslServerAuthenticationOptions Options(SslStreamCertificateContext context, X509Certificate2Collection? roots)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = context,
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,

            // A resumed session would skip the verification of the client's certificate.
            AllowTlsResume = false,
        };
        if (roots is not null)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            };
            policy.CustomTrustStore.AddRange(roots);
            policy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.2"));
            options.ClientCertificateRequired = true;
            options.CertificateChainPolicy = policy;
            options.RemoteCertificateValidationCallback = static (_, shown, _, errors) => shown is null || errors == SslPolicyErrors.None;
        }
        return options;
    }

    private static SslStreamCertificateContext Read(string flags, string certificate, string key)
    {
        X509Certificate2Collection all = ReadCertificates($"{flags}-tls-cert", certificate);
        try
        {
            all.RemoveAt(0);
            return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile(certificate, key), all, offline: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new NodeStartException(
                $"{flags}-tls-key {key}: expected the private key of {certificate} as unencrypted PEM: {e.Message}", e);
        }
    }

    private static X509Certificate2Collection ReadCertificates(string flag, string file)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPemFile(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new NodeStartException($"{flag} {file}: {e.Message}", e);
        }
        return certificates.Count > 0
            ? certificates
            : throw new NodeStartException($"{flag} {file}: the file contains no certificate; expected PEM");
    }
}
