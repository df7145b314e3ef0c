using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Router.Tests.Support;

internal static class Specs
{
    public const string Site = "shop.test";

    /// <summary>The password is "secret".</summary>
    public const string Alice = "alice:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=";

    /// <summary>Only a failing test waits this long.</summary>
    public static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(60);

    public static HttpRoute RouteOf(string host = Site, string path = "/", params HttpMiddleware[] middlewares) =>
        new() { Name = host + path, Host = host, Path = path, Port = 80, Http = true, Https = true, Middlewares = { middlewares } };

    public static HttpMiddleware Login(params string[] users) => new() { BasicAuth = new() { Users = { users } } };

    public static HttpMiddleware Strip(params string[] prefixes) => new() { StripPrefix = new() { Prefixes = { prefixes } } };

    public static string Basic(string credentials) =>
        $"Authorization: Basic {Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(credentials))}";

    public static X509Certificate2 Issue(string name, X509Certificate2? issuer = null, params X509Extension[] extensions)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        Array.ForEach(extensions, request.CertificateExtensions.Add);
        return issuer is null
            ? request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1))
            : request.Create(issuer, issuer.NotBefore, issuer.NotAfter, [1, .. RandomNumberGenerator.GetBytes(8)]).CopyWithPrivateKey(key);
    }

    public static SiteCertificate CertificateOf(string host, params X509Certificate2[] chain) => new()
    {
        Host = host,
        Source = SiteCertificateStatus.Types.Source.Acme,
        Chain = string.Join('\n', chain.Select(static certificate => certificate.ExportCertificatePem())),
        Key = chain[0].GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem(),
    };
}
