using System.CommandLine;
using System.Net;
using Skep.Api;
using Skep.Networking.Model;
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

    private static readonly Option<bool> TrustEmail = Flag.Switch(
        "--console-openid-trust-email", "Accept email addresses that the provider does not mark as verified (Entra ID, Authentik)");

    private static readonly Option<string> GroupsClaim = Flag.Text(
        "--console-openid-groups-claim", "OpenID Connect claim that lists the user's groups", "groups");

    private static readonly Option<string[]> Roles = new("--console-openid-role")
    {
        Description = "Give a group a role, and create its users at their first login: GROUP:ROLE[+shell][+screens][+secrets][:KEY=VALUE]",
        HelpName = "list",
    };

    private static readonly Option<string[]> Proxies = new("--console-trusted-proxy")
    {
        Description = "Address or subnet of a reverse proxy whose X-Forwarded-For header names the client",
        HelpName = "list",
    };

    private static readonly Option<string> ClusterName = Flag.Text("--console-cluster-name", "Name of the cluster, shown on every page");

    public static readonly ServiceDefinition Service = new(
        "Console",
        [.. Listener.All, Url, ClusterName, Proxies, Issuer, Client, SecretFile, Claim, TrustEmail, GroupsClaim, Roles],
        Check,
        static f => Listener.Ports(f, isForManagersOnly: true))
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

    public static string ClusterNameOf(NodeOptions node) => UserText.Short(node.ServiceFlags.GetValue(ClusterName) ?? "");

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
            TrustedProxies = TrustedProxies(flags),
        };
    }

    private static void Check(ParseResult flags)
    {
        Listener.Check(flags, Service.Flags);
        Flag.Need(flags, Issuer, "specify the provider's URL", Client, SecretFile, Claim, TrustEmail, GroupsClaim, Roles);
        Flag.Need(flags, Client, "specify the client ID that the provider issued", Issuer);
        _ = (OpenId(flags), TrustedProxies(flags), flags.GetValue(Url) is { } url ? Origin(url) : null);
    }

    private static string Origin(string url) => OtherConsoles.OriginOf(url)
        ?? throw new NodeStartException($"{Url.Name} {url}: expected a URL without a path, for example https://skep.example.com:8443");

    private static OpenIdOptions? OpenId(ParseResult flags) => flags.GetValue(Issuer) is not { } issuer ? null
        : OpenIdOptions.IsSafe(issuer)
            ? new(issuer, flags.GetValue(Client)!, flags.GetValue(SecretFile) is { } file ? ReadSecret(file) : null, flags.GetValue(Claim)!)
            {
                TrustsEmail = flags.GetValue(TrustEmail),
                GroupsClaim = flags.GetValue(GroupsClaim)!,
                Roles = [.. (flags.GetValue(Roles) ?? []).Select(RoleOf)],
            }
        : throw new NodeStartException($"{Issuer.Name} {issuer}: expected an https URL, for example https://login.example.com");

    private static GroupRole RoleOf(string text) => GroupRole.Parse(text) ?? throw new NodeStartException(
        $"{Roles.Name} {text}: expected GROUP:ROLE with viewer, operator or administrator, for example devs:operator+shell:team=shop");

    private static IPNetwork[] TrustedProxies(ParseResult flags) =>
    [
        .. (flags.GetValue(Proxies) ?? []).SelectMany(static list => list.Split(',', StringSplitOptions.TrimEntries)).Select(static text =>
            IPNetwork.TryParse(text.Contains('/') ? text : $"{text}/{(text.Contains(':') ? 128 : 32)}", out IPNetwork subnet)
                ? subnet
                : throw new NodeStartException($"{Proxies.Name} {text}: expected an IP address or a subnet, for example 10.0.0.0/24")),
    ];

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
