using Skep.Networking.Model;

namespace Skep.Networking.Kernel;

/// <summary>The bridges of overlay networks, where the engine does not manage them. All methods throw <see cref="IOException"/>.</summary>
public static class Bridges
{
    /// <summary>Creates a network's bridge with the gateway's addresses, or completes it.</summary>
    public static void Provide(OverlayNetwork network, int mtu)
    {
        if (!Links.List().ContainsKey(network.Bridge))
        {
            Links.CreateBridge(network.Bridge, mtu);
        }
        Link bridge = Links.List().GetValueOrDefault(network.Bridge) ?? throw new IOException("it was deleted again");
        foreach (Subnet subnet in network.Subnets)
        {
            Links.AddAddress(bridge, subnet.Gateway, subnet.Range.PrefixLength);
        }
        Host.LoosenSourceCheck(network.Bridge);
        if (!network.IsInternal)
        {
            // Podman forwards the ports on 127.0.0.1 by address translation, and sets this only on the bridges that it creates.
            Host.RouteLoopbackAddresses(network.Bridge);
        }
    }

    /// <summary>Deletes a bridge, if it exists.</summary>
    public static void Remove(string name)
    {
        if (Links.List().TryGetValue(name, out Link? bridge))
        {
            Links.Delete(bridge);
        }
    }
}
