using System.CommandLine;
using Skep.Node.Addresses;
using Skep.WebConsole.OpenId;
using Skep.WebConsole.Web;

namespace Skep.Node.Services.WebConsole;

/// <summary>The web console's flags.</summary>
internal static class ConsoleFlags
{
    private const int MaxSecretLength = 4096;

    public static readonly ListenerFlags Listener = ListenerFlags.WithAutomaticTls(
        "--console", 8080, "Serve the web console on a manager, at PORT (on 127.0.0.1) or HOST:PORT. Non-loopback addresses use TLS");

    private static readonly Option<string> Url = Flag.Text(
        "--console-url", "External URL of this console, such as https://skep.example.com (default: this machine's address)");
    private static readonly Option<string> Issuer = Flag.Text("--console-openid-issuer", "URL of an OpenID Connect provider for logins");
    private static readonly Option<string> Client = Flag.Text(
        "--console-openid-client", "OpenID Connect client ID", null, "--console-openid-client-id");
    private static readonly Option<string> SecretFile = Flag.FilePath(
        "--console-openid-secret-file", "File with the OpenID Connect client secret, if there is one");
    private static readonly Option<string> Claim = Flag.Text(
        "--console-openid-claim", "OpenID Connect claim that contains the user name", "email");

    public static readonly ServiceDefinition Service = new(
        "Console", [.. Listener.All, Url, Issuer, Client, SecretFile, Claim], Check, static f => Listener.Ports(f, isForManagersOnly: true))
    {
        Labels = static node => UrlOf(node) is { } url ? [KeyValuePair.Create(OtherConsoles.Label, url)] : [],
    };

    /// <summary>The console's external origin; null if the console is disabled.</summary>
    public static string? UrlOf(NodeOptions node)
    {
        if (Listener.Listen(node.ServiceFlags) is not { } listen)
        {
            return null;
        }
        string address = ListenAddress.IsWildcard(listen.Address) ? $"{LocalAddress.AdvertisedHost(node)}:{listen.Port}" : $"{listen}";
        return Origin(node.ServiceFlags.GetValue(Url) ?? $"{(Listener.HasTls(node.ServiceFlags) ? "https" : "http")}://{address}");
    }

    /// <summary>The console's options; null if it is disabled.</summary>
    /// <param name="clusterTls">Issues certificates for the given hosts from the cluster CA.</param>
    /// <exception cref="NodeStartException">A file cannot be read.</exception>
    public static ConsoleOptions? Read(NodeOptions node, Func<IReadOnlyCollection<string>, ClusterTls> clusterTls)
    {
        ParseResult flags = node.ServiceFlags;
        if (Listener.Listen(flags) is not { } listen || UrlOf(node) is not { } url)
        {
            return null;
        }
        IReadOnlyCollection<string> hosts = ClusterTls.Hosts(new Uri(url).IdnHost, LocalAddress.AdvertisedHost(node), node.Hostname);
        return new ConsoleOptions
        {
            Listen = listen,
            Url = url,
            Hosts = hosts,
            Tls = Listener.Tls(flags, clusterTls(hosts).For),
            OpenId = OpenId(flags),
        };
    }

    private static void Check(ParseResult flags)
    {
        Listener.Check(flags, Service.Flags);
        Flag.Need(flags, Issuer, "specify the provider's URL", Client, SecretFile, Claim);
        Flag.Need(flags, Client, "specify the client ID that the provider issued", Issuer);
        _ = (OpenId(flags), flags.GetValue(Url) is { } url ? Origin(url) : null);
    }

    private static string Origin(string url) => OtherConsoles.OriginOf(url)
        ?? throw new NodeStartException($"{Url.Name} {url}: expected a URL without a path, for example https://skep.example.com:8443");

    private static OpenIdOptions? OpenId(ParseResult flags) => flags.GetValue(Issuer) is not { } issuer ? null
        : OpenIdOptions.IsSafe(issuer)
            ? new(issuer, flags.GetValue(Client)!, flags.GetValue(SecretFile) is { } file ? ReadSecret(file) : null, flags.GetValue(Claim)!)
        : throw new NodeStartException($"{Issuer.Name} {issuer}: expected an https URL, for example https://login.example.com");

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
                : throw new IOException($"expected only the secret, on one line of at most {MaxSecretLength} characters");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new NodeStartException($"{SecretFile.Name} {file}: {e.Message}", e);
        }
    }
}
