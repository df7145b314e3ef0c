using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Manager.Allocation;

/// <summary>
/// The subnets, VXLAN ids and addresses of the cluster's networks. They are numbered as in SwarmKit: the first subnet of the default pool
/// and the first VXLAN id are reserved for ingress, so the first user network gets the second subnet and id 4097. Pure.
/// </summary>
internal sealed class NetworkTable
{
    private const uint IngressVxlan = OverlayNetworks.IngressVxlan;
    private const uint LastVxlan = OverlayNetworks.MaxVxlan;
    private const int Ipv6SubnetSize = 64;

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly HashSet<uint> _vxlans = [];
    private uint _nextVxlan = IngressVxlan + 1;
    private IReadOnlyList<string> _pools = DefaultPools.Default.Pools;
    private int _subnetSize = (int)DefaultPools.Default.SubnetSize;
    private Subnet _uniqueLocal = UniqueLocalPrefixOf("");

    /// <summary>The addresses that default subnets avoid.</summary>
    public NodeAddresses Nodes { get; } = new();

    /// <summary>Reads the default pools from the cluster object.</summary>
    public void Configure(Cluster cluster)
    {
        _uniqueLocal = UniqueLocalPrefixOf(cluster.Id);
        _pools = cluster.DefaultAddressPool.Count > 0 ? [.. cluster.DefaultAddressPool] : DefaultPools.Default.Pools;
        _subnetSize = (int)(cluster.SubnetSize > 0 ? cluster.SubnetSize : DefaultPools.Default.SubnetSize);
    }

    /// <summary>Whether a network has its subnets and ids.</summary>
    public static bool IsAllocated(Network network) =>
        network.DriverState is { Name.Length: > 0 } && (!IsOverlay(network) || network.Ipam is { Configs.Count: > 0 });

    /// <summary>Finds an allocated network by id or name.</summary>
    public Network? Find(string target)
    {
        if (_entries.TryGetValue(target, out Entry? entry))
        {
            return entry.Network;
        }
        foreach (Entry e in _entries.Values)
        {
            if (string.Equals(e.Network.Spec?.Annotations?.Name, target, StringComparison.OrdinalIgnoreCase))
            {
                return e.Network;
            }
        }
        return null;
    }

    /// <summary>Reserves what a network was assigned before.</summary>
    public void Hold(Network network)
    {
        if (_entries.TryGetValue(network.Id, out Entry? known) && known.Covers(network))
        {
            known.Network = network;
            return;
        }
        Free(network.Id);
        var entry = new Entry(network);
        foreach (IPAMConfig config in network.Ipam?.Configs ?? [])
        {
            if (Subnet.Parse(config.Subnet) is { } subnet)
            {
                entry.Add(subnet, config);
            }
        }
        entry.Vxlans.AddRange(VxlansOf(network.DriverState));
        foreach (uint id in entry.Vxlans)
        {
            _vxlans.Add(id);
            _nextVxlan = id >= _nextVxlan && id < LastVxlan ? id + 1 : _nextVxlan;
        }
        _entries[network.Id] = entry;
    }

    /// <summary>Assigns driver state, subnets and VXLAN ids to a network, and reserves them.</summary>
    /// <returns>The network to write; null with an error.</returns>
    public Network? Allocate(Network network, out string? error)
    {
        error = null;
        Network result = network.Clone();
        result.DriverState = new Driver { Name = DriverName(network) };
        result.DriverState.Options.Add(network.Spec?.DriverConfig?.Options ?? []);
        if (IsOverlay(network))
        {
            error = AllocateSubnets(result) ?? AllocateVxlans(result);
            if (error is not null)
            {
                return null;
            }
        }
        else
        {
            // Docker's agents expect this field to be present.
            result.Ipam ??= new IPAMOptions { Driver = new Driver() };
        }
        Hold(result);
        return result;
    }

    /// <summary>Releases everything that a network was assigned.</summary>
    public bool Free(string networkId)
    {
        if (!_entries.Remove(networkId, out Entry? entry))
        {
            return false;
        }
        _vxlans.ExceptWith(entry.Vxlans);
        return true;
    }

    /// <summary>The address families of a network, as whether each is IPv6. IPv4 is first, because Docker's agent uses the first.</summary>
    public IEnumerable<bool> FamiliesOf(string networkId) =>
        _entries[networkId].Pools.Select(static pool => pool.Subnet.IsV6).Distinct().Order();

    /// <summary>Reserves any address of a family.</summary>
    /// <returns>The address with its prefix length; null if none is free.</returns>
    public string? TakeAddress(string networkId, bool isV6)
    {
        foreach (AddressPool pool in _entries[networkId].Pools)
        {
            if (pool.Subnet.IsV6 == isV6 && pool.Take() is { } address)
            {
                return pool.Subnet.AddressWithPrefix(address);
            }
        }
        return null;
    }

    /// <summary>Reserves a specific address.</summary>
    /// <returns>The address with its prefix length; null if it is in use or outside the subnets.</returns>
    public string? TakeAddress(string networkId, string requested)
    {
        foreach (AddressPool pool in _entries[networkId].Pools)
        {
            if (pool.Subnet.NumberOf(requested) is { } address && (pool.IsSetAside(address) || pool.TryTake(address)))
            {
                return pool.Subnet.AddressWithPrefix(address);
            }
        }
        return null;
    }

    /// <summary>An address as <see cref="TakeAddress(string, string)"/> returns it; null if it is outside the subnets.</summary>
    public string? Normalize(string networkId, string address) => _entries[networkId].Pools
        .Select(pool => pool.Subnet.NumberOf(address) is { } number ? pool.Subnet.AddressWithPrefix(number) : null)
        .FirstOrDefault(static normal => normal is not null);

    /// <summary>The error for a network without a free address of a family.</summary>
    public string DescribeExhaustion(string networkId, bool isV6)
    {
        Entry entry = _entries[networkId];
        IEnumerable<string> subnets = entry.Pools.Where(p => p.Subnet.IsV6 == isV6).Select(static p => $"{p.Subnet} ({p.Size} addresses)");
        return $"network {entry.Network.Spec.Annotations.Name} has no free address in subnet {string.Join(" and ", subnets)}; "
            + "the gateway, each service and each task take one: scale down its services, or move them to a network that is created "
            + "with a larger --subnet";
    }

    /// <summary>Records the address of a task that has ended, so that it is reused last.</summary>
    public void NoteRelease(string networkId, string address) => WithPool(networkId, address, static (pool, n) => pool.NoteRelease(n));

    /// <summary>Reserves an address that was assigned before.</summary>
    public void HoldAddress(string networkId, string address) => WithPool(networkId, address, static (pool, n) => pool.TryTake(n));

    /// <summary>Releases an address.</summary>
    public void FreeAddress(string networkId, string address) => WithPool(networkId, address, static (pool, n) => pool.Free(n));

    private static bool IsOverlay(Network network) => DriverName(network) == OverlayNetworks.Driver;

    private static string DriverName(Network network) =>
        network.Spec?.DriverConfig?.Name is { Length: > 0 } name ? name : OverlayNetworks.Driver;

    // RFC 4193: fd00::/8 and 40 pseudo-random bits, so that two clusters are unlikely to collide.
    private static Subnet UniqueLocalPrefixOf(string clusterId)
    {
        byte[] bytes = SHA256.HashData(Encoding.UTF8.GetBytes(clusterId));
        bytes[0] = 0xfd;
        return new(BinaryPrimitives.ReadUInt128BigEndian(bytes) >> 80 << 80, 48, IsV6: true);
    }

    // Every network has an IPv4 subnet, from which the MAC addresses of its tasks are derived.
    private static List<IPAMConfig> RequestedSubnets(NetworkSpec spec)
    {
        List<IPAMConfig> configs = [.. spec.Ipam?.Configs ?? []];
        if (configs.TrueForAll(IsV6))
        {
            configs.Insert(0, new() { Family = IPAMConfig.Types.AddressFamily.Ipv4 });
        }
        if (spec.Ipv6Enabled && !configs.Exists(IsV6))
        {
            configs.Add(new() { Family = IPAMConfig.Types.AddressFamily.Ipv6 });
        }
        return configs;
    }

    private static bool IsV6(IPAMConfig config) =>
        Subnet.Parse(config.Subnet)?.IsV6 ?? config.Family == IPAMConfig.Types.AddressFamily.Ipv6;

    private static IEnumerable<uint> VxlansOf(Driver? driver) =>
        driver?.Options.TryGetValue(OverlayNetworks.VxlanOption, out string? list) == true
            ? list.Split(',').Select(s => uint.TryParse(s, NumberStyles.None, CultureInfo.InvariantCulture, out uint id) ? id : 0).Where(
                id => id > 0)
            : [];

    private void WithPool(string networkId, string address, Action<AddressPool, UInt128> act)
    {
        if (_entries.TryGetValue(networkId, out Entry? entry))
        {
            foreach (AddressPool pool in entry.Pools)
            {
                if (pool.Subnet.NumberOf(address) is { } number)
                {
                    act(pool, number);
                    return;
                }
            }
        }
    }

    private string? AllocateSubnets(Network result)
    {
        result.Ipam = new IPAMOptions { Driver = new Driver { Name = "default" } };
        if (result.Spec.Ipam?.Driver is { Name.Length: > 0 } driver)
        {
            result.Ipam.Driver = driver.Clone();
        }
        var taken = new List<Subnet>();
        foreach (IPAMConfig config in RequestedSubnets(result.Spec))
        {
            Subnet subnet;
            if (config.Subnet.Length > 0)
            {
                if (Subnet.Parse(config.Subnet) is not { } wanted)
                {
                    return $"subnet {config.Subnet} is invalid, expected an address and a prefix length, e.g. 10.20.0.0/24";
                }
                if (Overlapping(wanted) is { } other)
                {
                    // The network's name is left out, because it may be another team's.
                    return $"subnet {wanted} overlaps with subnet {other} of another network";
                }
                if (taken.Exists(wanted.Overlaps))
                {
                    return $"subnet {wanted} overlaps with another subnet of this network";
                }
                subnet = wanted;
            }
            else if (FreeSubnet(taken, IsV6(config), result.Spec.Ingress) is { } free)
            {
                subnet = free;
            }
            else
            {
                return "the cluster's default address pools have no free subnet; specify a subnet or remove a network";
            }
            taken.Add(subnet);
            IPAMConfig given = config.Clone();
            given.Subnet = subnet.ToString();
            given.Family = subnet.IsV6 ? IPAMConfig.Types.AddressFamily.Ipv6 : IPAMConfig.Types.AddressFamily.Ipv4;
            if (given.Gateway.Length == 0)
            {
                given.Gateway = subnet.Address(subnet.First + 1);
            }
            result.Ipam.Configs.Add(given);
        }
        return null;
    }

    private string? AllocateVxlans(Network result)
    {
        uint[] requested = [.. VxlansOf(result.DriverState)];
        if (requested.Any(_vxlans.Contains))
        {
            return $"VXLAN id {requested.First(_vxlans.Contains)} is in use by another network";
        }
        var ids = new List<uint>(requested);
        while (ids.Count < result.Ipam.Configs.Count)
        {
            uint id = result.Spec.Ingress && !_vxlans.Contains(IngressVxlan) && !ids.Contains(IngressVxlan) ? IngressVxlan : _nextVxlan;
            for (uint tried = 0; id != IngressVxlan && (_vxlans.Contains(id) || ids.Contains(id)); tried++)
            {
                if (tried > _vxlans.Count + ids.Count)
                {
                    return "all VXLAN ids are in use";
                }
                id = id == LastVxlan ? IngressVxlan + 1 : id + 1;
            }
            ids.Add(id);
        }
        result.DriverState.Options[OverlayNetworks.VxlanOption] = string.Join(',', ids);
        return null;
    }

    private Subnet? Overlapping(Subnet subnet) =>
        _entries.Values.SelectMany(static e => e.Pools).FirstOrDefault(pool => pool.Subnet.Overlaps(subnet))?.Subnet;

    // The first subnet of the first pool is reserved for ingress.
    private Subnet? FreeSubnet(List<Subnet> taken, bool isV6, bool ingress)
    {
        int size = isV6 ? Ipv6SubnetSize : _subnetSize;
        HashSet<Subnet> ofNodes = Nodes.SubnetsOfSize(size);
        foreach (Subnet candidate in SubnetsOf(isV6 ? [_uniqueLocal.ToString()] : _pools, size).Skip(ingress ? 0 : 1))
        {
            if (!ofNodes.Contains(candidate) && !taken.Exists(candidate.Overlaps) && Overlapping(candidate) is null)
            {
                return candidate;
            }
        }
        return null;
    }

    private static IEnumerable<Subnet> SubnetsOf(IReadOnlyList<string> pools, int size)
    {
        foreach (string text in pools)
        {
            if (Subnet.Parse(text) is not { } pool || pool.PrefixLength > size || size > pool.Bits)
            {
                continue;
            }
            var subnet = new Subnet(pool.First, size, pool.IsV6);
            yield return subnet;
            while (subnet.Last < pool.Last)
            {
                subnet = subnet with { First = subnet.Last + 1 };
                yield return subnet;
            }
        }
    }

    private sealed class Entry(Network network)
    {
        public Network Network { get; set; } = network;

        public List<AddressPool> Pools { get; } = [];

        public List<uint> Vxlans { get; } = [];

        // A change of labels does not affect the assigned addresses.
        public bool Covers(Network other) =>
            Equals(Network.Ipam, other.Ipam) && Equals(Network.DriverState, other.DriverState);

        public void Add(Subnet subnet, IPAMConfig config) => Pools.Add(AddressPool.Of(subnet, config));
    }
}
