using Docker.Swarmkit.V1;

namespace Skep.Manager.Allocation;

/// <summary>The addresses that each service, task and node has reserved in its networks.</summary>
internal sealed class OwnedAddresses(NetworkTable networks)
{
    private readonly Dictionary<string, List<(string NetworkId, string Address)>> _addresses = new(StringComparer.Ordinal);

    /// <summary>By waiting service or task: the error of the network that had no address for it.</summary>
    public Dictionary<string, string> Exhausted { get; } = new(StringComparer.Ordinal);

    public static bool IsV6(string address) => address.Contains(':', StringComparison.Ordinal);

    public bool Has(string owner) => _addresses.ContainsKey(owner);

    /// <summary>Takes the requested addresses, and one of each other family. A network without subnets assigns none.</summary>
    public List<string>? Take(string owner, Network network, IEnumerable<string> requested, out string? error)
    {
        error = null;
        List<bool> families = [.. networks.FamiliesOf(network.Id)];
        var addresses = new List<string>();
        foreach (string wanted in families.Count > 0 ? requested : [])
        {
            if (!Keep(networks.TakeAddress(network.Id, wanted)))
            {
                error = $"address {wanted} of network {network.Spec.Annotations.Name} is in use or outside its subnets";
                return null;
            }
        }
        foreach (bool isV6 in families.Except([.. addresses.Select(IsV6)]))
        {
            if (!Keep(networks.TakeAddress(network.Id, isV6)))
            {
                error = Exhausted[owner] = networks.DescribeExhaustion(network.Id, isV6);
                return null;
            }
        }
        return [.. addresses.OrderBy(IsV6)];

        bool Keep(string? address)
        {
            if (address is not null)
            {
                Add(owner, network.Id, address);
                addresses.Add(address);
            }
            return address is not null;
        }
    }

    /// <summary>Reserves an address that was assigned before.</summary>
    public void Hold(string owner, string networkId, string address)
    {
        networks.HoldAddress(networkId, address);
        Add(owner, networkId, address);
    }

    /// <summary>Records the owner of an address that the caller has taken.</summary>
    public void Add(string owner, string networkId, string address)
    {
        if (!_addresses.TryGetValue(owner, out List<(string NetworkId, string Address)>? list))
        {
            _addresses[owner] = list = [];
        }
        list.Add((networkId, address));
    }

    /// <returns>Whether the owner had any address.</returns>
    public bool Free(string owner)
    {
        if (!_addresses.Remove(owner, out List<(string NetworkId, string Address)>? list))
        {
            return false;
        }
        foreach ((string networkId, string address) in list)
        {
            networks.FreeAddress(networkId, address);
        }
        return true;
    }
}
