using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;

namespace Skep.Identity.Certificates;

/// <summary>
/// The root CA of a cluster: a bundle of self-signed certificates that every node trusts, and on managers also the key that signs the
/// nodes' certificates.
/// </summary>
/// <remarks>
/// While the root is being replaced, the signing certificate is the new root, signed by the old one. It is then sent with every certificate
/// as an intermediate. So nodes that only know the old root trust the certificates that the new one signs.
/// </remarks>
public sealed class RootCa
{
    private readonly X509Certificate2? _signingCertificate;
    private readonly byte[] _intermediatesPem;

    private RootCa(byte[] bundle, X509Certificate2Collection roots, X509Certificate2? signing, byte[]? key, byte[] intermediates)
    {
        BundlePem = bundle;
        Roots = roots;
        Digest = SHA256.HashData(bundle);
        _signingCertificate = signing;
        SigningKeyPem = key;
        _intermediatesPem = intermediates;
    }

    /// <summary>The exact bytes of the bundle as they were received, because the digest is computed from them.</summary>
    public byte[] BundlePem { get; }

    /// <summary>SHA-256 of <see cref="BundlePem"/>.</summary>
    public byte[] Digest { get; }

    /// <summary>The digest in the form of cluster objects: <c>sha256:</c> and 64 hexadecimal digits.</summary>
    public string DigestText => "sha256:" + Convert.ToHexStringLower(Digest);

    /// <summary>The trusted certificates.</summary>
    public X509Certificate2Collection Roots { get; }

    /// <summary>The signing key, as PKCS#8 PEM; null if this root can only check certificates.</summary>
    public byte[]? SigningKeyPem { get; }

    /// <summary>Whether this root can sign certificates.</summary>
    public bool CanSign => SigningKeyPem is not null;

    /// <summary>Creates a new root: self-signed, P-256, CN=swarm-ca, valid for 20 years.</summary>
    public static RootCa Create(TimeProvider time)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = CertificateProfile.SelfSign(key, time.GetUtcNow());
        return ForSigning(Pem.Encode(certificate), Pem.EncodePrivateKey(key));
    }

    /// <summary>Creates a root that can only check certificates, as workers need it.</summary>
    /// <exception cref="CertificateException">The bundle contains no CA certificate.</exception>
    public static RootCa FromBundle(ReadOnlySpan<byte> bundlePem)
    {
        byte[] bundle = bundlePem.ToArray();
        return new RootCa(bundle, ParseRoots(bundle), null, null, []);
    }

    /// <summary>Creates a root that signs with its own key.</summary>
    /// <exception cref="CertificateException">The bundle or the key is invalid, or they do not match.</exception>
    public static RootCa ForSigning(ReadOnlySpan<byte> bundlePem, ReadOnlySpan<byte> keyPem) =>
        ForSigning(bundlePem, bundlePem, keyPem, []);

    /// <summary>Creates a root that signs with another certificate than the first of its bundle.</summary>
    /// <exception cref="CertificateException">
    /// A certificate or the key is invalid, or the key does not match the signing certificate.
    /// </exception>
    public static RootCa ForSigning(
        ReadOnlySpan<byte> bundlePem,
        ReadOnlySpan<byte> signingCertificatePem,
        ReadOnlySpan<byte> keyPem,
        ReadOnlySpan<byte> intermediatesPem)
    {
        byte[] bundle = bundlePem.ToArray();
        X509Certificate2Collection roots = ParseRoots(bundle);
        X509Certificate2 signing = Pem.Certificates(signingCertificatePem, "the signing certificate").FirstOrDefault()
            ?? throw new CertificateException("the signing certificate is missing");
        using AsymmetricAlgorithm key = Pem.PrivateKey(keyPem, "the root CA's key");
        if (!Pem.BelongTogether(signing, key))
        {
            throw new CertificateException("certificate key mismatch: the root CA's key is not the signing certificate's");
        }

        return new RootCa(bundle, roots, signing, keyPem.ToArray(), intermediatesPem.ToArray());
    }

    /// <summary>
    /// Signs a certificate request. It uses only the request's public key; subject, names, usages and validity are decided here.
    /// </summary>
    /// <param name="csrPem">The request, PKCS#10 as PEM; its own signature is checked.</param>
    /// <param name="nodeId">The node's id, which becomes the common name and one of the DNS names.</param>
    /// <param name="role">The role, which becomes the organizational unit and one of the DNS names.</param>
    /// <param name="clusterId">The cluster's id, which becomes the organization.</param>
    /// <param name="expiry">
    /// How long the certificate is valid; less than an hour means <see cref="CertificateProfile.DefaultExpiry"/>.
    /// </param>
    /// <param name="hosts">Additional DNS names and IP addresses; a node's own certificate has none.</param>
    /// <returns>The certificate and the intermediates as PEM, without the root.</returns>
    /// <exception cref="CertificateException">The request is invalid, or its key is too weak.</exception>
    /// <exception cref="InvalidOperationException">This root cannot sign.</exception>
    public byte[] Sign(
        ReadOnlySpan<byte> csrPem,
        string nodeId,
        NodeRole role,
        string clusterId,
        TimeSpan expiry,
        DateTimeOffset now,
        params IEnumerable<string> hosts)
    {
        if (SigningKeyPem is null || _signingCertificate is null)
        {
            throw new InvalidOperationException("this root CA has no signing key");
        }

        PublicKey publicKey = SigningRequest.PublicKeyOf(csrPem);
        using AsymmetricAlgorithm key = Pem.PrivateKey(SigningKeyPem, "the root CA's key");
        using X509Certificate2 leaf = CertificateProfile.SignLeaf(
            publicKey, _signingCertificate, key, new NodeSubject(nodeId, role, clusterId), hosts, expiry, now);
        return [.. Pem.Encode(leaf), .. _intermediatesPem];
    }

    /// <summary>Checks that nodes would accept this root's certificates, which its own extensions and dates may prevent.</summary>
    /// <exception cref="CertificateException">They would not.</exception>
    public void CheckSigning(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] sample = Sign(SigningRequest.Create(key), "sample", NodeRole.Manager, "sample", CertificateProfile.MinExpiry, now);
        TrustedChain.Issuer(Pem.Certificates(sample, "a sample certificate")[0], [], this, now);
    }

    /// <summary>Signs the successor of this root, so that nodes that only know this root trust the new one.</summary>
    /// <exception cref="InvalidOperationException">This root cannot sign.</exception>
    public byte[] CrossSign(RootCa successor, DateTimeOffset now)
    {
        if (SigningKeyPem is null || _signingCertificate is null)
        {
            throw new InvalidOperationException("this root CA has no signing key");
        }

        using AsymmetricAlgorithm key = Pem.PrivateKey(SigningKeyPem, "the root CA's key");
        using X509Certificate2 crossSigned = CertificateProfile.CrossSign(successor.Roots[0], _signingCertificate, key, now);
        return Pem.Encode(crossSigned);
    }

    private static X509Certificate2Collection ParseRoots(ReadOnlySpan<byte> bundle)
    {
        X509Certificate2Collection roots = Pem.Certificates(bundle, "the root CA bundle");
        if (roots.Count == 0)
        {
            throw new CertificateException("no valid root CA certificates found");
        }

        foreach (X509Certificate2 root in roots)
        {
            if (!root.Extensions.OfType<X509BasicConstraintsExtension>().Any(e => e.CertificateAuthority))
            {
                throw new CertificateException($"the root CA bundle contains a certificate that is not a CA: {root.Subject}");
            }
        }

        return roots;
    }
}
