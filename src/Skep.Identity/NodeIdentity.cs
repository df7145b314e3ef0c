using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Identity.Certificates;
using Skep.Identity.Tls;

namespace Skep.Identity;

/// <summary>
/// The identity of a node: its certificate, the private key, and the trusted root CA. Immutable; a renewal creates a new object.
/// </summary>
public sealed class NodeIdentity
{
    private NodeIdentity(
        X509Certificate2 certificate, X509Certificate2Collection intermediates, byte[] pem, RootCa root, X509Certificate2 issuer)
    {
        Certificate = certificate;
        Intermediates = intermediates;
        CertificatePem = pem;
        Root = root;
        Subject = NodeSubject.Of(certificate);
        IssuerSubject = issuer.SubjectName.RawData;
        IssuerPublicKey = issuer.PublicKey.ExportSubjectPublicKeyInfo();
    }

    /// <summary>The certificate with its private key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>The certificates between this one and the root, which are sent with it.</summary>
    public X509Certificate2Collection Intermediates { get; }

    /// <summary>The same as PEM.</summary>
    public byte[] IntermediatesPem => [.. Intermediates.SelectMany(Pem.Encode)];

    /// <summary>The certificate and the intermediates as they were received.</summary>
    public byte[] CertificatePem { get; }

    /// <summary>The root CA that this node trusts.</summary>
    public RootCa Root { get; }

    /// <summary>The node's id and role, and the cluster's id.</summary>
    public NodeSubject Subject { get; }

    public string NodeId => Subject.NodeId;

    /// <summary>The role in the certificate.</summary>
    public NodeRole Role => Subject.Role;

    public string ClusterId => Subject.ClusterId;

    /// <summary>The subject of the issuer's certificate, as DER.</summary>
    public byte[] IssuerSubject { get; }

    /// <summary>The public key of the issuer's certificate, as DER.</summary>
    public byte[] IssuerPublicKey { get; }

    /// <summary>What a node reports about its certificate, so that the manager knows when all nodes use a new root.</summary>
    public NodeTLSInfo TlsInfo => new()
    {
        TrustRoot = ByteString.CopyFrom(Root.BundlePem),
        CertIssuerSubject = ByteString.CopyFrom(IssuerSubject),
        CertIssuerPublicKey = ByteString.CopyFrom(IssuerPublicKey),
    };

    /// <summary>The certificate as TLS presents it. Preparing it is slow, so all connections share it.</summary>
    internal SslStreamCertificateContext Presented => field ??= PresentedCertificate.Of(this);

    /// <summary>Creates an identity from certificate, key and root.</summary>
    /// <param name="certificatePem">The certificate, followed by its intermediates.</param>
    /// <param name="keyPem">The private key, as unencrypted PKCS#8.</param>
    /// <param name="root">The root that must have issued the certificate.</param>
    /// <param name="now">When it must be valid.</param>
    /// <param name="allowExpired">Whether an expired certificate is acceptable.</param>
    /// <exception cref="CertificateException">
    /// The parts do not match, or the certificate does not belong to a node or is not valid.
    /// </exception>
    public static NodeIdentity Create(
        ReadOnlySpan<byte> certificatePem, ReadOnlySpan<byte> keyPem, RootCa root, DateTimeOffset now, bool allowExpired = false)
    {
        X509Certificate2Collection chain = Pem.Certificates(certificatePem, "the node's certificate");
        if (chain.Count == 0)
        {
            throw new CertificateException("the node's certificate is missing");
        }

        X509Certificate2 certificate = chain[0];
        chain.RemoveAt(0);
        using AsymmetricAlgorithm key = Pem.PrivateKey(keyPem, "the node's key");
        if (!Pem.BelongTogether(certificate, key))
        {
            throw new CertificateException("the node's key does not match its certificate");
        }

        X509Certificate2 issuer = TrustedChain.Issuer(certificate, chain, root, now, allowExpired);
        X509Certificate2 withKey = key switch
        {
            System.Security.Cryptography.ECDsa ec => certificate.CopyWithPrivateKey(ec),
            System.Security.Cryptography.RSA rsa => certificate.CopyWithPrivateKey(rsa),
            _ => throw new CertificateException("the node's key is neither ECDSA nor RSA"),
        };
        return new NodeIdentity(withKey, chain, certificatePem.ToArray(), root, issuer);
    }

    /// <summary>Whether the certificate has expired, so that no other node accepts it.</summary>
    public bool IsExpired(DateTimeOffset now) => Certificate.NotAfter.ToUniversalTime() <= now;

    /// <summary>Whether the certificate is not valid yet, as when it was signed while the clock was ahead.</summary>
    public bool IsPremature(DateTimeOffset now) => Certificate.NotBefore.ToUniversalTime() > now;

    /// <summary>Returns the same certificate with another root, for a change of the root CA.</summary>
    /// <exception cref="CertificateException">That root has not issued the certificate.</exception>
    public NodeIdentity WithRoot(RootCa root, DateTimeOffset now)
    {
        X509Certificate2 issuer = TrustedChain.Issuer(Certificate, Intermediates, root, now);
        return new NodeIdentity(Certificate, Intermediates, CertificatePem, root, issuer);
    }
}
