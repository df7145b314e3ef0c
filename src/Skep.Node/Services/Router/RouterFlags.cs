using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Skep.Api;
using Skep.Node.Addresses;
using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>The flags of the HTTP router. Its ports are public, so they need no flag for an address other than the loopback.</summary>
internal static class RouterFlags
{
    private static readonly Option<string> Http = Flag.Text(
        "--router-http", "Route HTTP requests to services, at :PORT (all addresses, such as :80), HOST:PORT or PORT (on 127.0.0.1)");
    private static readonly Option<string> Https = Flag.Text(
        "--router-https", "Route HTTPS requests to services, at :PORT (all addresses, such as :443), HOST:PORT or PORT (on 127.0.0.1)");
    private static readonly Option<string[]> TrustedProxy = new("--router-trusted-proxy")
    {
        Description = "Keep the X-Forwarded-* headers of clients in this network, such as a load balancer (comma-separated, or repeated)",
        HelpName = "ipNet",
    };

    public static readonly Option<bool> ProxyProtocol = new("--router-proxy-protocol")
    {
        Description = "Accept the PROXY protocol from those proxies",
    };
    public static readonly Option<string> HealthPath = Flag.Text(
        "--router-health-path", "Path at which the router itself responds with 200, for the checks of a load balancer");
    public static readonly Option<string> AccessLog =
        Flag.Text("--router-access-log", "File to which the router appends a line per request");

    public static readonly ServiceDefinition Service = new(
        "HTTP router", [Http, Https, TrustedProxy, ProxyProtocol, HealthPath, AccessLog], Check, Ports)
    {
        Labels = static node => Ports(node.ServiceFlags) is [_, ..] ports
            ? [new(RouterLabel.OfNode, string.Join(',', ports.Select(static port => port.Address)))]
            : [],
        CreateOnNode = static node => IsEnabled(node.Options.ServiceFlags) ? new RouterOnNode(node) : null,
    };

    public static bool IsEnabled(ParseResult flags) => flags.GetValue(Http) is not null || flags.GetValue(Https) is not null;

    /// <summary>The listen addresses; each is null if it is not set.</summary>
    /// <exception cref="NodeStartException">One is invalid.</exception>
    public static (IPEndPoint? Http, IPEndPoint? Https) Listen(ParseResult flags) => (Parse(flags, Http, 80), Parse(flags, Https, 443));

    /// <exception cref="NodeStartException">One is invalid.</exception>
    public static IPNetwork[] TrustedProxies(ParseResult flags) =>
    [
        .. (flags.GetValue(TrustedProxy) ?? []).SelectMany(static list => list.Split(',', StringSplitOptions.TrimEntries)).Select(Network),
    ];

    /// <summary>The router's settings for the traffic process; null if the node has no router.</summary>
    public static TrafficSettings.Types.Router? Settings(ParseResult flags) => !IsEnabled(flags) ? null : new()
    {
        Http = $"{Listen(flags).Http}",
        Https = $"{Listen(flags).Https}",
        TrustedProxies = { TrustedProxies(flags).Select(static network => $"{network}") },
        AcceptsProxyProtocol = flags.GetValue(ProxyProtocol),
        HealthPath = flags.GetValue(HealthPath) ?? "",
        AccessLog = flags.GetValue(AccessLog) ?? "",
    };

    /// <summary>The flags of its ports, with their addresses.</summary>
    public static string Describe(ParseResult flags) => string.Join(" and ", Ports(flags).Select(static p => $"{p.Flag} {p.Address}"));

    /// <summary>Explains why its ports cannot be opened.</summary>
    public static NodeStartException NotListening(ParseResult flags, IOException error)
    {
        string advice = (error.GetBaseException() as SocketException)?.SocketErrorCode switch
        {
            SocketError.AccessDenied => "run swarmd as root, or choose ports above 1023",
            SocketError.AddressNotAvailable => "choose one of this machine's addresses",
            _ => "choose another address, or stop the process that uses it. If you have moved the state directory, that is its "
                + "traffic process: swarmd stop-traffic -d EARLIER-DIRECTORY",
        };
        return new($"{Describe(flags)}: {error.Message.TrimEnd('.')}; {advice}", error);
    }

    private static IPEndPoint? Parse(ParseResult flags, Option<string> flag, int examplePort) =>
        flags.GetValue(flag) is { } text ? ListenAddress.ParseOrLoopback(text, flag.Name, examplePort) : null;

    private static IPNetwork Network(string text)
    {
        // The parser also reads 10.1 as 10.0.0.1, and 010.0.0.1 as octal. A typing error must not grant trust.
        string host = text.Split('/')[0];
        if (IPAddress.TryParse(host, out IPAddress? address) && (host.Contains(':', StringComparison.Ordinal) || $"{address}" == host)
            && IPNetwork.TryParse(host == text ? $"{address}/{8 * address.GetAddressBytes().Length}" : text, out IPNetwork network)
            && network.BaseAddress.Equals(address))
        {
            return network;
        }
        throw new NodeStartException(
            $"{TrustedProxy.Name} {text}: expected an IP address, or a network's first address and prefix length, such as 192.0.2.0/24");
    }

    private static bool IsInPlainPath(char c) => char.IsAsciiLetterOrDigit(c) || c is '/' or '-' or '_' or '.';

    private static void Check(ParseResult flags)
    {
        if (TrustedProxies(flags).Length > 0 && !IsEnabled(flags))
        {
            throw new NodeStartException($"{TrustedProxy.Name} needs {Http.Name} or {Https.Name}: add one, for example {Http.Name} :80");
        }
        if (Array.Find([HealthPath, AccessLog], flag => flags.GetValue(flag) is not null) is { } unused && !IsEnabled(flags))
        {
            throw new NodeStartException($"{unused.Name} needs {Http.Name} or {Https.Name}: add one, for example {Http.Name} :80");
        }
        if (flags.GetValue(ProxyProtocol) && TrustedProxies(flags).Length == 0)
        {
            throw new NodeStartException($"{ProxyProtocol.Name} needs {TrustedProxy.Name}: name the addresses of the load balancer");
        }
        if (flags.GetValue(HealthPath) is { } path && (path.Length < 2 || path[0] != '/' || !path.All(IsInPlainPath)))
        {
            throw new NodeStartException($"{HealthPath.Name} {path}: expected a path that no site uses, such as /router-health");
        }
        if (Listen(flags) is ({ } http, { } https) && http.Port == https.Port
            && (http.Address.Equals(https.Address) || ListenAddress.IsWildcard(http.Address) || ListenAddress.IsWildcard(https.Address)))
        {
            throw new NodeStartException($"{Http.Name} and {Https.Name} both use port {http.Port}: choose two ports, such as :80 and :443");
        }
    }

    private static ServicePort[] Ports(ParseResult flags)
    {
        (IPEndPoint? http, IPEndPoint? https) = Listen(flags);
        return [.. Port(Http, http), .. Port(Https, https)];
    }

    private static ServicePort[] Port(Option flag, IPEndPoint? address) =>
        address is null ? [] : [new(flag.Name, address, IsForManagersOnly: false)];
}
