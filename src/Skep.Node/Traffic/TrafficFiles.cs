namespace Skep.Node.Traffic;

/// <summary>The names of the descriptors that the daemon and the traffic process pass to each other.</summary>
internal static class TrafficFiles
{
    public const string Http = "http", Https = "https", Relay = "relay";
    public const string DnsTcp = "dns-tcp", DnsUdp = "dns-udp", DnsIsolatedUdp = "dns-isolated-udp";
    public const string AccessLog = "access-log", Connection = "connection";

    public static IReadOnlyList<string> Listeners { get; } = [Http, Https, Relay, DnsTcp, DnsUdp, DnsIsolatedUdp];
}
