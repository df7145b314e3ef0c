using System.Net;
using Skep.Api;
using Skep.Node.Addresses;

namespace Skep.Node.Services.Offers;

/// <summary>The flags of the Mesos-compatible API.</summary>
internal static class OffersFlags
{
    public static readonly ListenerFlags Listener = ListenerFlags.WithExplicitTls(
        "--offers",
        5050,
        "Serve Mesos frameworks on a manager, at PORT (on 127.0.0.1) or HOST:PORT. Non-loopback addresses require authentication",
        tlsHelp: "Use TLS with a certificate from the cluster CA");

    public static readonly ServiceDefinition Service = new(
        "Offers (Mesos)", [.. Listener.All], static f => Listener.Check(f), static f => Listener.Ports(f, isForManagersOnly: true))
    {
        Labels = static node => Listener.Listen(node.ServiceFlags) is { } listen && HostOf(listen, node) is var host
            ? [new(NodeTraits.OffersLabel, $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{listen.Port}")]
            : [],
    };

    /// <summary>The host at which frameworks reach a listener.</summary>
    public static string HostOf(IPEndPoint listen, NodeOptions node) =>
        ListenAddress.IsWildcard(listen.Address) ? LocalAddress.AdvertisedHost(node).Trim('[', ']') : listen.Address.ToString();
}
