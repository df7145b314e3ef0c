using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Balancing.Configuration;

/// <summary>Finds the port and the next hop for an address: a few subnets, and the gateways.</summary>
internal sealed class Routes(IReadOnlyList<InterfaceConfig> interfaces)
{
    /// <summary>Finds the route to an address.</summary>
    /// <returns>The port and the next hop; null if the address is in no subnet and there is no gateway.</returns>
    public (int Port, IpAddr NextHop)? Find(IpAddr destination)
    {
        (int Port, int Bits) best = (-1, -1);
        for (int port = 0; port < interfaces.Count; port++)
        {
            IReadOnlyList<LinkAddress> links = interfaces[port].Addresses;
            for (int i = 0; i < links.Count; i++)
            {
                LinkAddress link = links[i];
                if (link.PrefixBits > best.Bits && link.Contains(destination))
                {
                    best = (port, link.PrefixBits);
                }
            }
        }
        return best.Port >= 0 ? (best.Port, destination) : FindGateway(destination.IsV4);
    }

    /// <summary>Returns the first gateway of an IP version.</summary>
    public (int Port, IpAddr NextHop)? FindGateway(bool v4)
    {
        for (int port = 0; port < interfaces.Count; port++)
        {
            if ((v4 ? interfaces[port].GatewayV4 : interfaces[port].GatewayV6) is { } gateway)
            {
                return (port, gateway);
            }
        }
        return null;
    }

    /// <summary>Returns the balancer's own address for requests to a neighbor on a port.</summary>
    public IpAddr? SourceFor(int port, IpAddr neighbor)
    {
        IReadOnlyList<LinkAddress> links = interfaces[port].Addresses;
        for (int i = 0; i < links.Count; i++)
        {
            if (links[i].Contains(neighbor))
            {
                return links[i].Address;
            }
        }
        return null;
    }

    /// <summary>Whether an address is the balancer's own on a port.</summary>
    public bool IsOurs(int port, IpAddr address)
    {
        IReadOnlyList<LinkAddress> links = interfaces[port].Addresses;
        for (int i = 0; i < links.Count; i++)
        {
            if (links[i].Address == address)
            {
                return true;
            }
        }
        return false;
    }
}
