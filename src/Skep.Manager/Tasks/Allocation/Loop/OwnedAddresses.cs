using Docker.Swarmkit.V1;

namespace Skep.Manager.Allocation;

/// <summary>The addresses that each service, task and node has reserved in its networks.</summary>
internal sealed class OwnedAddresses(NetworkTable networks)
{
    private readonly Dictionary<string, List<(string NetworkId, string Address)>> _addresses = new(StringComparer.Ordinal);

    // A fixed address is shared by the tasks of one slot, because a successor is prepared while its predecessor runs.
    private readonly Dictionary<(string NetworkId, string Address), (string Slot, int Tasks)> _fixed = [];

    /// <summary>By waiting service or task: the error of the network that had no address for it.</summary>
    public Dictionary<string, string> Exhausted { get; } = new(StringComparer.Ordinal);

    public static bool IsV6(string address) => address.Contains(':', StringComparison.Ordinal);

    /// <summary>Identifies the tasks that may share a fixed address.</summary>
    public static string SlotOf(SwarmTask task) => task is { ServiceId.Length: > 0, Slot: > 0 }
        ? FormattableString.Invariant($"{task.ServiceId}.{task.Slot}")
        : task.Id;

    public bool Has(string owner) => _addresses.ContainsKey(owner);

    /// <summary>Takes the requested addresses, and one of each other family. A network without subnets assigns none.</summary>
    /// <param name="slot">For a task, see <see cref="SlotOf"/>.</param>
    public List<string>? Take(string owner, Network network, IEnumerable<string> requested, out string? error, string? slot = null)
    {
        error = null;
        List<bool> families = [.. networks.FamiliesOf(network.Id)];
        var addresses = new List<string>();
        foreach (string wanted in families.Count > 0 ? requested : [])
        {
            if (!Keep(slot is null ? networks.TakeAddress(network.Id, wanted) : TakeFixed(network.Id, wanted, slot)))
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

    /// <summary>Reserves the addresses that a task was assigned before.</summary>
    public void Hold(SwarmTask task)
    {
        bool hasFixed = task.Spec?.Networks.Any(static config => config.Addresses.Count > 0) == true;
        foreach (NetworkAttachment attachment in task.Networks)
        {
            string networkId = attachment.Network?.Id ?? "";
            foreach (string address in attachment.Addresses)
            {
                Hold(task.Id, networkId, address);
                if (hasFixed)
                {
                    Share(networkId, address, SlotOf(task));
                }
            }
        }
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
            if (_fixed.Remove((networkId, address), out (string Slot, int Tasks) share) && share.Tasks > 1)
            {
                _fixed[(networkId, address)] = (share.Slot, share.Tasks - 1);
                continue;
            }
            networks.FreeAddress(networkId, address);
        }
        return true;
    }

    private string? TakeFixed(string networkId, string wanted, string slot)
    {
        if (networks.Normalize(networkId, wanted) is not { } address)
        {
            return null;
        }
        bool isShared = _fixed.TryGetValue((networkId, address), out (string Slot, int) share);
        bool isAvailable = isShared ? share.Slot == slot : networks.TakeAddress(networkId, address) is not null;
        if (!isAvailable)
        {
            return null;
        }
        Share(networkId, address, slot);
        return address;
    }

    private void Share(string networkId, string address, string slot) =>
        _fixed[(networkId, address)] = (slot, _fixed.GetValueOrDefault((networkId, address)).Tasks + 1);
}
