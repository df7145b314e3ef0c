using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Identity.Certificates;

/// <summary>
/// Follows the signatures from a certificate to the root. This is needed while a Docker Swarm replaces its root: the intermediate
/// certificate, the new root signed by the old one, then has the same name as both roots and no key identifier of its issuer. OpenSSL
/// mistakes it for a root and refuses it, while Go tries all keys.
/// </summary>
internal static class SameNameChain
{
    private const int MaxDepth = 4;
    private const string KeyUsageOid = "2.5.29.15";
    private const string AlternativeNameOid = "2.5.29.17";
    private const string BasicConstraintsOid = "2.5.29.19";
    private const string ExtendedKeyUsageOid = "2.5.29.37";
    private const string AnyUsage = "2.5.29.37.0";
    private static readonly string[] Understood = [KeyUsageOid, AlternativeNameOid, BasicConstraintsOid, ExtendedKeyUsageOid];

    /// <summary>
    /// Returns the certificate's issuer if the signatures lead to one of the roots, and all certificates on the way are valid.
    /// </summary>
    /// <param name="between">The certificates that the peer sent with it.</param>
    /// <param name="roots">The trusted roots.</param>
    /// <param name="usage">The usage that the certificate must allow.</param>
    /// <param name="now">When all certificates must be valid; null to ignore the time.</param>
    public static X509Certificate2? Issuer(
        X509Certificate2 certificate,
        X509Certificate2Collection between,
        X509Certificate2Collection roots,
        Oid usage,
        DateTimeOffset? now)
    {
        // Checking a large number of certificates would only waste time.
        if (between.Count > MaxDepth || !IsValid(certificate, now) || !IsFor(certificate, usage))
        {
            return null;
        }

        return Follow(certificate, between, roots, now, depth: 0);
    }

    private static X509Certificate2? Follow(
        X509Certificate2 certificate,
        X509Certificate2Collection between,
        X509Certificate2Collection roots,
        DateTimeOffset? now,
        int depth)
    {
        if (roots.FirstOrDefault(r => Issued(r, certificate, now, depth)) is { } root)
        {
            return root;
        }

        return depth == MaxDepth
            ? null
            : between.FirstOrDefault(b =>
                !b.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span)
                && Issued(b, certificate, now, depth)
                && Follow(b, between, roots, now, depth + 1) is not null);
    }

    private static bool Issued(X509Certificate2 issuer, X509Certificate2 certificate, DateTimeOffset? now, int below)
    {
        X509BasicConstraintsExtension? constraints = issuer.Extensions.OfType<X509BasicConstraintsExtension>().SingleOrDefault();
        X509KeyUsageExtension? usage = issuer.Extensions.OfType<X509KeyUsageExtension>().SingleOrDefault();
        return issuer.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData)
            && constraints is { CertificateAuthority: true }
            && (!constraints.HasPathLengthConstraint || constraints.PathLengthConstraint >= below)
            && (usage is null || usage.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign))
            && IsValid(issuer, now)
            && IsSignedBy(certificate, issuer.PublicKey);
    }

    private static bool IsValid(X509Certificate2 certificate, DateTimeOffset? now) =>
        (now is not { } time || (certificate.NotBefore.ToUniversalTime() <= time && time <= certificate.NotAfter.ToUniversalTime()))
        && certificate.Extensions.All(e => !e.Critical || Understood.Contains(e.Oid?.Value));

    private static bool IsFor(X509Certificate2 certificate, Oid usage) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().SingleOrDefault() is not { } extension
        || extension.EnhancedKeyUsages.Cast<Oid>().Any(o => o.Value == usage.Value || o.Value == AnyUsage);

    private static bool IsSignedBy(X509Certificate2 certificate, PublicKey key)
    {
        try
        {
            AsnReader whole = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.DER).ReadSequence();
            ReadOnlyMemory<byte> signed = whole.ReadEncodedValue();
            string algorithm = whole.ReadSequence().ReadObjectIdentifier();
            byte[] signature = whole.ReadBitString(out int unused);
            return unused == 0 && IsSignature(algorithm, key, signed.Span, signature);
        }
        catch (Exception e) when (e is AsnContentException or CryptographicException)
        {
            return false;
        }
    }

    private static bool IsSignature(string algorithm, PublicKey key, ReadOnlySpan<byte> signed, ReadOnlySpan<byte> signature)
    {
        using ECDsa? ec = key.GetECDsaPublicKey();
        using RSA? rsa = key.GetRSAPublicKey();
        return algorithm switch
        {
            "1.2.840.10045.4.3.2" => VerifyEc(HashAlgorithmName.SHA256, signed, signature),
            "1.2.840.10045.4.3.3" => VerifyEc(HashAlgorithmName.SHA384, signed, signature),
            "1.2.840.10045.4.3.4" => VerifyEc(HashAlgorithmName.SHA512, signed, signature),
            "1.2.840.113549.1.1.11" => VerifyRsa(HashAlgorithmName.SHA256, signed, signature),
            "1.2.840.113549.1.1.12" => VerifyRsa(HashAlgorithmName.SHA384, signed, signature),
            "1.2.840.113549.1.1.13" => VerifyRsa(HashAlgorithmName.SHA512, signed, signature),
            _ => false,
        };

        bool VerifyEc(HashAlgorithmName hash, ReadOnlySpan<byte> data, ReadOnlySpan<byte> sig) =>
            ec?.VerifyData(data, sig, hash, DSASignatureFormat.Rfc3279DerSequence) ?? false;

        bool VerifyRsa(HashAlgorithmName hash, ReadOnlySpan<byte> data, ReadOnlySpan<byte> sig) =>
            rsa?.VerifyData(data, sig, hash, RSASignaturePadding.Pkcs1) ?? false;
    }
}
