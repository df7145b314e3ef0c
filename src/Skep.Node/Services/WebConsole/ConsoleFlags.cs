using System.CommandLine;
using System.Net;
using System.Net.Security;
using Skep.Node.Addresses;
using Skep.WebConsole.OpenId;
using Skep.WebConsole.Web;

namespace Skep.Node.Services.WebConsole;

/// <summary>The flags of a manager that serves the console: declared here, and checked.</summary>
internal static class ConsoleFlags
{
    /// <summary>Where browsers are served.</summary>
    public static readonly Option<string> Address = Flag.Text(
        "--console", "Serve the web console while this node manages: at a port of 127.0.0.1, or with TLS at host:port");

    private const int MaxSecretLength = 4096;

    private static readonly Option<string> Url = Flag.Text(
        "--console-url", "URL by which people reach this console, such as https://skep.example.com; this machine's address if not given");
    private static readonly Option<string> Certificate = Flag.FilePath(
        "--console-tls-cert", "PEM file with the console's certificate; one of the cluster's own CA if not given");
    private static readonly Option<string> Key = Flag.FilePath("--console-tls-key", "PEM file with the private key of that certificate");
    private static readonly Option<bool> Insecure = new("--console-insecure")
    {
        Description = "Serve the console without TLS beyond the loopback, too: others on the network can read passwords",
    };
    private static readonly Option<string> Issuer = Flag.Text(
        "--console-openid-issuer", "URL of an OpenID Connect provider by which people log in to the console");
    private static readonly Option<string> Client = Flag.Text("--console-openid-client", "The console's client id at that provider");
    private static readonly Option<string> SecretFile = Flag.FilePath(
        "--console-openid-secret-file", "File with the console's client secret, if the provider gave one");
    private static readonly Option<string> Claim = Flag.Text(
        "--console-openid-claim", "The provider's claim that holds the name of a user of the cluster", "email");

    /// <summary>All flags, in the order in which the help text has them.</summary>
    public static IReadOnlyList<Option> All => [Address, Url, Certificate, Key, Insecure, Issuer, Client, SecretFile, Claim];

    /// <summary>The address where browsers are served; null if they are not.</summary>
    /// <exception cref="NodeStartException">It is wrong.</exception>
    public static IPEndPoint? Listen(ParseResult flags) =>
        flags.GetValue(Address) is { } text ? ListenAddress.ParseOrLoopback(text, Address.Name, usualPort: 8080) : null;

    /// <summary>The origin by which people reach the console; null if there is none.</summary>
    public static string? UrlOf(NodeOptions node)
    {
        if (Listen(node.ServiceFlags) is not { } listen)
        {
            return null;
        }
        bool isOnAll = listen.Address.Equals(IPAddress.Any) || listen.Address.Equals(IPAddress.IPv6Any);
        string address = isOnAll ? $"{LocalAddress.AdvertisedHost(node)}:{listen.Port}" : listen.ToString();
        return Origin(node.ServiceFlags.GetValue(Url) ?? $"{(HasTls(node.ServiceFlags, listen) ? "https" : "http")}://{address}");
    }

    /// <summary>How the console is served; null if it is not.</summary>
    /// <param name="node">The flags.</param>
    /// <param name="clusterTls">Makes TLS by the cluster's CA for some names.</param>
    /// <exception cref="NodeStartException">A file cannot be read.</exception>
    public static ConsoleOptions? Read(NodeOptions node, Func<IReadOnlyCollection<string>, ClusterTls> clusterTls)
    {
        ParseResult flags = node.ServiceFlags;
        if (Listen(flags) is not { } listen || UrlOf(node) is not { } url)
        {
            return null;
        }
        IReadOnlyCollection<string> hosts = ClusterTls.Hosts(new Uri(url).IdnHost, LocalAddress.AdvertisedHost(node), node.Hostname);
        return new ConsoleOptions
        {
            Listen = listen,
            Url = url,
            Hosts = hosts,
            Tls = HasTls(flags, listen) ? OwnTls(flags) ?? clusterTls(hosts).For : null,
            OpenId = OpenId(flags),
        };
    }

    /// <exception cref="NodeStartException">A flag is wrong, or does not go with another.</exception>
    public static void Check(ParseResult flags)
    {
        Flag.Need(flags, Address, [.. All]);
        Flag.Need(flags, Issuer, Client, SecretFile, Claim);
        Flag.Need(flags, Client, Issuer);
        Flag.Need(flags, Certificate, Key);
        Flag.Need(flags, Key, Certificate);
        _ = (Listen(flags), OwnTls(flags), OpenId(flags), flags.GetValue(Url) is { } url ? Origin(url) : null);
    }

    private static bool HasTls(ParseResult flags, IPEndPoint listen) =>
        flags.GetValue(Certificate) is not null || !(IPAddress.IsLoopback(listen.Address) || flags.GetValue(Insecure));

    private static string Origin(string url) => OtherConsoles.OriginOf(url)
        ?? throw new NodeStartException($"{Url.Name} {url}: expected a URL without a path, for instance https://skep.example.com:8443");

    private static Func<IPAddress, SslServerAuthenticationOptions>? OwnTls(ParseResult flags) =>
        CertificateFiles.Load(flags, Address, Certificate, Key);

    private static OpenIdOptions? OpenId(ParseResult flags) => flags.GetValue(Issuer) is not { } issuer ? null
        : OpenIdOptions.IsSafe(issuer)
            ? new(issuer, flags.GetValue(Client)!, flags.GetValue(SecretFile) is { } file ? ReadSecret(file) : null, flags.GetValue(Claim)!)
        : throw new NodeStartException($"{Issuer.Name} {issuer}: expected a URL with https, for instance https://login.example.com");

    private static string ReadSecret(string file)
    {
        try
        {
            using var reader = new StreamReader(file);
            char[] text = new char[MaxSecretLength + 1];
            int length = reader.ReadBlock(text);
            string secret = new string(text, 0, length).Trim();
            return secret.Length > 0 && length <= MaxSecretLength && !secret.Any(char.IsControl)
                ? secret
                : throw new IOException($"expected the secret alone, in one line of at most {MaxSecretLength} characters");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new NodeStartException($"{SecretFile.Name} {file}: {e.Message}", e);
        }
    }
}
