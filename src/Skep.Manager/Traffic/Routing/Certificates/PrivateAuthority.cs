using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>The CA for private names. Users add it to their trust stores, so it is constrained to domains that are not public.</summary>
internal static class PrivateAuthority
{
    public static readonly TimeSpan LeafLifetime = TimeSpan.FromDays(90);

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(20 * 365);

    // For clients whose clocks are behind.
    private static readonly TimeSpan Backdating = TimeSpan.FromHours(1);

    private static readonly string[] Domains = ["localhost", "internal", "local", "lan", "test", "home.arpa"];

    public static StoredSiteCertificate Create(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        // The suffix tells the CAs of two clusters apart in one trust store.
        CertificateRequest request = RequestFor($"O=Skep, CN=Skep Private CA {RandomNumberGenerator.GetHexString(8)}", key);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(NameConstraints());
        using X509Certificate2 certificate = request.CreateSelfSigned(now - Backdating, now + Lifetime);
        return ToStored(certificate, key, now);
    }

    /// <summary>Whether the CA outlives a certificate that it signs now.</summary>
    public static bool CanSign(StoredSiteCertificate ca, DateTimeOffset now) => ca.NotAfter.ToDateTimeOffset() > now + LeafLifetime;

    public static StoredSiteCertificate Sign(StoredSiteCertificate ca, string host, DateTimeOffset now)
    {
        using var issuer = X509Certificate2.CreateFromPem(ca.Chain, ca.Key);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        // A constraint that permits the name "shop" also permits the public domain .shop. Such a name is therefore only the common name,
        // which OpenSSL accepts, and browsers do not.
        bool isPermitted = Domains.Any(domain => host == domain || host.EndsWith("." + domain, StringComparison.Ordinal));
        CertificateRequest request = RequestFor(isPermitted ? "O=Skep" : $"O=Skep, CN={host}", key);
        if (isPermitted)
        {
            request.CertificateExtensions.Add(AlternativeName(host));
        }
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, true, false));
        DateTimeOffset notBefore = new[] { now - Backdating, issuer.NotBefore.ToUniversalTime() }.Max();
        using X509Certificate2 leaf = request.Create(issuer, notBefore, now + LeafLifetime, RandomNumberGenerator.GetBytes(16));
        return ToStored(leaf, key, now);
    }

    /// <summary>The extension for a host in ASCII. .NET's builder would apply IDNA's rules again, and throw for some valid hosts.</summary>
    public static X509Extension AlternativeName(string host, bool critical = false)
    {
        var der = new AsnWriter(AsnEncodingRules.DER);
        using (der.PushSequence())
        {
            der.WriteCharacterString(UniversalTagNumber.IA5String, host, Tag(2));
        }
        return new X509Extension("2.5.29.17", der.Encode(), critical);
    }

    private static CertificateRequest RequestFor(string subject, ECDsa key)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], critical: false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private static StoredSiteCertificate ToStored(X509Certificate2 certificate, ECDsa key, DateTimeOffset now) =>
        PemBundle.Parse(Encoding.ASCII.GetBytes(certificate.ExportCertificatePem() + key.ExportPkcs8PrivateKeyPem()))
            .ToStored(SiteCertificateStatus.Types.Source.PrivateCa, "", now);

    // RFC 5280, section 4.2.1.10. A type of name that is not listed is unconstrained, so all IP addresses are excluded.
    private static X509Extension NameConstraints()
    {
        var der = new AsnWriter(AsnEncodingRules.DER);
        using (der.PushSequence())
        {
            using (der.PushSequence(Tag(0)))
            {
                foreach (string domain in Domains)
                {
                    using AsnWriter.Scope subtree = der.PushSequence();
                    der.WriteCharacterString(UniversalTagNumber.IA5String, domain, Tag(2));
                }
            }
            using (der.PushSequence(Tag(1)))
            {
                foreach (int addressAndMask in (int[])[2 * 4, 2 * 16])
                {
                    using AsnWriter.Scope subtree = der.PushSequence();
                    der.WriteOctetString(new byte[addressAndMask], Tag(7));
                }
            }
        }
        return new X509Extension("2.5.29.30", der.Encode(), critical: true);
    }

    private static Asn1Tag Tag(int number) => new(TagClass.ContextSpecific, number);
}
