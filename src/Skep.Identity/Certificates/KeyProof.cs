using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Identity.Certificates;

/// <summary>
/// Proves that a node holds the key of a certificate that TLS refuses because it has expired. The key signs the request for the new
/// certificate, so a recorded proof is useless for any other key.
/// </summary>
public static class KeyProof
{
    private const int MaxChainSizeBytes = 16 * 1024;

    private static ReadOnlySpan<byte> Purpose => "skep.v1.ExpiredCertificates/Renew\0"u8;

    /// <summary>Signs a certificate request with the key of the node's certificate.</summary>
    /// <exception cref="CertificateException">The key is not an ECDSA key, as the keys of Skep's and Docker's nodes are.</exception>
    public static byte[] Sign(NodeIdentity identity, ReadOnlySpan<byte> csrPem)
    {
        using ECDsa key = identity.Certificate.GetECDsaPrivateKey() ?? throw new CertificateException("the node's key is not an ECDSA key");
        return key.SignData(Message(csrPem), HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence);
    }

    /// <summary>Checks a proof, and returns the certificate whose key the sender holds.</summary>
    /// <param name="certificatePem">The certificate, followed by its intermediates.</param>
    /// <param name="csrPem">The request for the new certificate.</param>
    /// <param name="signature">The result of <see cref="Sign"/>.</param>
    /// <param name="root">The root that must have issued the certificate.</param>
    /// <exception cref="CertificateException">The root has not issued the certificate, or its key has not signed the request.</exception>
    public static X509Certificate2 Verify(
        ReadOnlySpan<byte> certificatePem, ReadOnlySpan<byte> csrPem, ReadOnlySpan<byte> signature, RootCa root, DateTimeOffset now)
    {
        if (certificatePem.Length > MaxChainSizeBytes)
        {
            throw new CertificateException($"the certificate has {certificatePem.Length} bytes; at most {MaxChainSizeBytes} are allowed");
        }

        X509Certificate2Collection chain = Pem.Certificates(certificatePem, "the expired certificate");
        X509Certificate2 certificate = chain.FirstOrDefault() ?? throw new CertificateException("the expired certificate is missing");
        chain.RemoveAt(0);
        try
        {
            _ = TrustedChain.Issuer(certificate, chain, root, now, allowExpired: true);
            using ECDsa? key = certificate.GetECDsaPublicKey();
            return key?.VerifyData(Message(csrPem), signature, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence) == true
                ? certificate
                : throw new CertificateException("the request is not signed by the key of the expired certificate");
        }
        catch (CryptographicException e)
        {
            throw new CertificateException($"the expired certificate cannot be checked: {e.Message}", e);
        }
    }

    private static byte[] Message(ReadOnlySpan<byte> csrPem) => [.. Purpose, .. csrPem];
}
