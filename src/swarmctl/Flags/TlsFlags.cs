using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarmctl.Flags;

/// <summary>The flags for TLS of commands that connect to a service's own port.</summary>
internal static class TlsFlags
{
    private static readonly Option<bool> Tls = new("--tls") { Description = "Connect over TLS" };
    private static readonly Option<string> TlsCa = CommonFlags.Text(
        "--tls-ca", "PEM file with the CA certificates that verify the server (default: the system's)");
    private static readonly Option<string> TlsCert = CommonFlags.Text(
        "--tls-cert", "PEM file with the client certificate to send to the server");
    private static readonly Option<string> TlsKey = CommonFlags.Text("--tls-key", "PEM file with the client certificate's private key");
    private static readonly Option<string> TlsServerName = CommonFlags.Text(
        "--tls-server-name",
        "Name to verify in the server's certificate (default: the hostname; swarmd's certificates use swarm-manager)");

    public static Symbol[] All => [Tls, TlsCa, TlsCert, TlsKey, TlsServerName];

    /// <summary>The flags whose values are files.</summary>
    public static Option<string>[] Files => [TlsCa, TlsCert, TlsKey];

    /// <summary>The other flags as they are written on a command line, if they are given.</summary>
    public static string[] WithoutFiles(ParseResult flags) =>
    [
        .. flags.GetValue(Tls) ? (string[])[Tls.Name] : [],
        .. flags.GetValue(TlsServerName) is { } name ? (string[])[TlsServerName.Name, name] : [],
    ];

    /// <returns>null where none of the flags is given.</returns>
    /// <exception cref="UserException">A flag has a wrong value.</exception>
    /// <exception cref="CryptographicException">A file is not what it should be.</exception>
    public static SslClientAuthenticationOptions? Read(ParseResult flags)
    {
        (string? ca, string? cert, string? key, string? name) =
            (flags.GetValue(TlsCa), flags.GetValue(TlsCert), flags.GetValue(TlsKey), flags.GetValue(TlsServerName));
        if (!flags.GetValue(Tls) && ca is null && cert is null && key is null && name is null)
        {
            return null;
        }
        if (cert is null != key is null)
        {
            throw new UserException("--tls-cert and --tls-key must be used together");
        }
        var tls = new SslClientAuthenticationOptions { TargetHost = name };
        if (cert is not null)
        {
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPem(File.ReadAllText(cert), ReadKey(key!)), additionalCertificates: null);
        }
        if (ca is not null)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPemFile(ca);
            tls.CertificateChainPolicy = policy;
        }
        return tls;
    }

    /// <summary>The contents of the files, for a connection that another process opens. What is not given is empty.</summary>
    /// <returns>null where none of the flags is given.</returns>
    /// <exception cref="UserException">A flag or its file is invalid.</exception>
    public static (string Ca, string Certificate, string Key, string ServerName)? ReadPem(ParseResult flags)
    {
        string Text(Option<string> flag, Func<string, string> read) => flags.GetValue(flag) is not { } file ? ""
            : read(file) is { Length: > 0 } text ? text : throw new UserException($"{flag.Name} {file}: the file is empty");
        try
        {
            (string, string, string, string) pem = (
                Text(TlsCa, File.ReadAllText), Text(TlsCert, File.ReadAllText), Text(TlsKey, ReadKey), flags.GetValue(TlsServerName) ?? "");
            return pem is ("", "", "", "") && !flags.GetValue(Tls) ? null : pem;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException(e.Message);
        }
    }

    // The key file of a node has PEM headers (name: value), which .NET does not accept.
    private static string ReadKey(string file) =>
        string.Join('\n', File.ReadLines(file).Where(static l => !l.Contains(':', StringComparison.Ordinal)));
}
