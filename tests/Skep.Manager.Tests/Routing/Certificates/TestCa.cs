using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Manager.Tests.Routing.Certificates;

/// <summary>A CA for the certificates of secrets and of the scripted authority.</summary>
internal static class TestCa
{
    public static X509Certificate2 Root { get; } = CreateRoot();

    public static string RootPem => Root.ExportCertificatePem() + "\n";

    public static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public static string Sign(PublicKey key, DateTimeOffset from, TimeSpan lifetime, params string[] hosts)
    {
        var request = new CertificateRequest(new X500DistinguishedName("O=Shop"), key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        Array.ForEach(hosts, names.AddDnsName);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([1, 2, 3]));
        using ECDsa signer = Root.GetECDsaPrivateKey()!;
        using X509Certificate2 leaf = request.Create(
            Root.SubjectName, X509SignatureGenerator.CreateForECDsa(signer), from, from + lifetime, RandomNumberGenerator.GetBytes(8));
        return leaf.ExportCertificatePem() + "\n";
    }

    /// <summary>A key and its chain.</summary>
    public static string Bundle(DateTimeOffset from, TimeSpan lifetime, params string[] hosts)
    {
        using ECDsa key = NewKey();
        return key.ExportPkcs8PrivateKeyPem() + "\n" + Sign(new(key), from, lifetime, hosts) + RootPem;
    }

    private static X509Certificate2 CreateRoot()
    {
        var request = new CertificateRequest("CN=Test CA", NewKey(), HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
    }
}
