using Skep.Networking.Model;
using Skep.Node.Addresses;
using Skep.Node.Services;

namespace Skep.Node.Agents;

/// <summary>The ports that a published port must not capture on this node.</summary>
internal static class OwnPorts
{
    private const int BrokerPeers = 4243, Gossip = 7946;

    /// <summary>Each port with its flag or purpose. Those of managers count on a worker too, because it may be promoted.</summary>
    public static Dictionary<PortKey, string> Of(NodeOptions options)
    {
        Dictionary<PortKey, string> ports = new()
        {
            [new(Gossip, IsUdp: false)] = "the gossip of Docker Engines",
            [new(Gossip, IsUdp: true)] = "the gossip of Docker Engines",
            [new(options.DataPathPort, IsUdp: true)] = "--data-path-port",
            [new(options.WireGuardPort, IsUdp: true)] = "--wireguard-port",
            [new(ListenAddress.Parse(options.RemoteApi, "--listen-remote-api").Port, IsUdp: false)] = "--listen-remote-api",
        };
        foreach (ServicePort port in NodeServices.Ports(options.ServiceFlags))
        {
            ports[new(port.Address.Port, IsUdp: false)] = port.Flag;
        }

        if (!ports.ContainsValue("--streams-peers"))
        {
            ports.TryAdd(new(BrokerPeers, IsUdp: false), "reserved for replication between brokers");
        }

        if (options.MetricsAddress is { } metrics)
        {
            ports[new(ListenAddress.Parse(metrics, "--listen-metrics").Port, IsUdp: false)] = "--listen-metrics";
        }
        return ports;
    }
}
