using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Routing.Acme;
using Skep.Specs.Routes;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>A private key with its certificate and that certificate's issuers, in normalized PEM.</summary>
internal sealed class PemBundle
{
    private const int MaxCertificates = 10;
    private const int MaxChainLength = 32 * 1024;
    private const int MinRsaBits = 2048;

    // An RSA key of 8,192 bits fits. Importing a larger one takes seconds.
    private const int MaxKeyBytes = 5000;

    // Let's Encrypt advises renewing shorter certificates when half of their lifetime is left, and others at a third.
    private static readonly TimeSpan ShortLifetime = TimeSpan.FromDays(10);

    private PemBundle(List<X509Certificate2> chain, string key)
    {
        X509Certificate2 leaf = chain[0];
        (Chain, Key) = (string.Concat(chain.Select(static c => c.ExportCertificatePem() + "\n")), key + "\n");
        (NotBefore, NotAfter) = (leaf.NotBefore.ToUniversalTime(), leaf.NotAfter.ToUniversalTime());
        (Issuer, Serial) = (PrintableText.Of(leaf.GetNameInfo(X509NameType.SimpleName, forIssuer: true)), leaf.SerialNumber);
        Names =
        [
            .. leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>()
                .SelectMany(static names => names.EnumerateDnsNames()).Select(static name => name.ToLowerInvariant()),
        ];
    }

    /// <summary>The leaf first, and each certificate before its issuer.</summary>
    public string Chain { get; }

    public string Key { get; }

    public IReadOnlyList<string> Names { get; }

    public string Issuer { get; }

    public string Serial { get; }

    public DateTimeOffset NotBefore { get; }

    public DateTimeOffset NotAfter { get; }

    /// <summary>Reads PEM blocks in any order, and leaves out certificates that are not in the key's chain.</summary>
    /// <exception cref="InvalidDataException">The message says what is wrong, as a predicate: "has no private key".</exception>
    public static PemBundle Parse(ReadOnlySpan<byte> data)
    {
        List<(string Label, byte[] Der)> blocks = Blocks(data);
        List<X509Certificate2> certificates = [];
        try
        {
            using AsymmetricAlgorithm key = ReadKey(blocks);
            byte[][] encoded = [.. blocks.Where(static b => b.Label == "CERTIFICATE").Select(static b => b.Der)];
            if (encoded.Length is 0 or > MaxCertificates)
            {
                throw new InvalidDataException(encoded.Length == 0
                    ? "has no certificate in PEM"
                    : $"has {encoded.Length} certificates, but a chain may have at most {MaxCertificates}");
            }
            Array.ForEach(encoded, der => certificates.Add(X509CertificateLoader.LoadCertificate(der)));
            var bundle = new PemBundle(ChainOf(key, certificates), key.ExportPkcs8PrivateKeyPem());
            return bundle.Chain.Length <= MaxChainLength
                ? bundle
                : throw new InvalidDataException($"has a chain of more than {MaxChainLength / 1024} KiB");
        }
        catch (CryptographicException e)
        {
            throw new InvalidDataException("has a corrupt certificate", e);
        }
        finally
        {
            certificates.ForEach(static c => c.Dispose());
        }
    }

    /// <summary>A new P-256 key in PEM.</summary>
    public static string NewKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportPkcs8PrivateKeyPem();
    }

    public bool Covers(string host) => Names.Any(name => name == host || HostNames.Covers(name, host));

    /// <summary>The record of a certificate that was just issued.</summary>
    public StoredSiteCertificate ToStored(SiteCertificateStatus.Types.Source source, string directory, DateTimeOffset now)
    {
        // The second term prevents a loop of orders when a certificate arrives with little of its lifetime left.
        TimeSpan lifetime = NotAfter - NotBefore;
        var margin = TimeSpan.FromTicks(Math.Min(lifetime.Ticks / (lifetime < ShortLifetime ? 2 : 3), (NotAfter - now).Ticks / 2));
        return new()
        {
            Source = source,
            Chain = Chain,
            Key = Key,
            Directory = directory,
            Issuer = Issuer,
            Serial = Serial,
            NotAfter = NotAfter.ToTimestamp(),
            RenewAt = (NotAfter - margin).ToTimestamp(),
        };
    }

    private static List<(string Label, byte[] Der)> Blocks(ReadOnlySpan<byte> data)
    {
        // Concatenated files may lack a final newline, and each may start with a byte order mark.
        string text = (data is [0xFF, 0xFE, ..] ? Encoding.Unicode : Encoding.UTF8).GetString(data)
            .Replace('\uFEFF', '\n').Replace("-----BEGIN ", "\n-----BEGIN ", StringComparison.Ordinal);
        if (text.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal)
            || text.Contains("4,ENCRYPTED", StringComparison.Ordinal))
        {
            throw new InvalidDataException("has an encrypted private key (decrypt it with `openssl pkey -in FILE`)");
        }
        List<(string, byte[])> blocks = [];

        // Each block is searched by itself, so that a malformed one is not skipped silently.
        foreach (string block in text.Split("-----BEGIN ").Skip(1).Select(static rest => "-----BEGIN " + rest))
        {
            blocks.Add(PemEncoding.TryFind(block, out PemFields found)
                ? (block[found.Label], Convert.FromBase64String(block[found.Base64Data]))
                : throw new InvalidDataException("has a malformed or truncated PEM block"));
        }
        return blocks;
    }

    private static AsymmetricAlgorithm ReadKey(List<(string Label, byte[] Der)> blocks)
    {
        (string Label, byte[] Der)[] keys = [.. blocks.Where(static b => b.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal))];
        if (keys is not [var (label, der)])
        {
            throw new InvalidDataException(keys.Length == 0 ? "has no private key in PEM" : "has more than one private key");
        }
        string pem = der.Length <= MaxKeyBytes ? PemEncoding.WriteString(label, der) : "";
        AsymmetricAlgorithm? key = TryImport(ECDsa.Create(), pem) ?? TryImport(RSA.Create(), pem);
        if (key is RSA { KeySize: >= MinRsaBits }
            || (key as ECDsa)?.ExportParameters(false).Curve.Oid?.Value is "1.2.840.10045.3.1.7" or "1.3.132.0.34" or "1.3.132.0.35")
        {
            return key!;
        }
        key?.Dispose();
        throw new InvalidDataException("has an unsupported private key (expected RSA with 2048 to 8192 bits, or P-256, P-384 or P-521)");
    }

    private static AsymmetricAlgorithm? TryImport(AsymmetricAlgorithm key, string pem)
    {
        try
        {
            key.ImportFromPem(pem);
            return key;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            key.Dispose();
            return null;
        }
    }

    private static List<X509Certificate2> ChainOf(AsymmetricAlgorithm key, List<X509Certificate2> certificates)
    {
        byte[] publicKey = key.ExportSubjectPublicKeyInfo();
        List<X509Certificate2> chain =
        [
            certificates.Where(c => c.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(publicKey))
                .MaxBy(static c => c.NotAfter)
                ?? throw new InvalidDataException("has no certificate that matches the private key"),
        ];
        while (!IsIssuer(chain[^1], chain[^1]) && certificates.Find(c => !chain.Contains(c) && IsIssuer(c, chain[^1])) is { } issuer)
        {
            chain.Add(issuer);
        }
        return chain;
    }

    private static bool IsIssuer(X509Certificate2 issuer, X509Certificate2 of) => issuer.Subject == of.Issuer;
}
