using System.Net;
using System.Net.Security;

namespace Skep.WebConsole.Web;

/// <summary>How a manager serves its console on the network.</summary>
public sealed record ConsoleOptions
{
    /// <summary>Where it listens.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>The origin by which users reach it, such as <c>https://skep.example.com</c>.</summary>
    public required string Url { get; init; }

    /// <summary>Further names by which users may reach it.</summary>
    public IReadOnlyCollection<string> Hosts { get; init; } = [];

    /// <summary>The TLS options for a connection to one of the machine's addresses; null without TLS.</summary>
    public Func<IPAddress, SslServerAuthenticationOptions>? Tls { get; init; }

    /// <summary>Returns the host that the cluster's settings give to all consoles; empty if there is none.</summary>
    public Func<string> ClusterHost { get; init; } = static () => "";

    /// <summary>The TLS options for the name that a client requests (SNI); null for those of <see cref="Tls"/>.</summary>
    public Func<string, SslServerAuthenticationOptions?> TlsForName { get; init; } = static _ => null;

    /// <summary>The reverse proxies whose <c>X-Forwarded-For</c> header names the client.</summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>The provider for logins by OpenID Connect; null if there is none.</summary>
    public OpenId.OpenIdOptions? OpenId { get; init; }
}
