using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Manager.Allocation;

/// <summary>
/// The addresses of one subnet. It assigns them in ascending order, and reuses a released one only when no other is free, the oldest
/// first: clients may have cached it. Pure.
/// </summary>
internal sealed class AddressPool
{
    // In a subnet with more free addresses than this, ascending order alone delays the reuse of older ones.
    private const int MaxReleased = 4096;

    private readonly HashSet<UInt128> _used = [];
    private readonly HashSet<UInt128> _setAside = [];
    private readonly LinkedList<UInt128> _releaseOrder = [];
    private readonly Dictionary<UInt128, LinkedListNode<UInt128>> _released = [];
    private readonly UInt128 _lowest;
    private readonly UInt128 _highest;
    private UInt128 _next;
    private uint _usedInRange;

    /// <summary>Creates a pool with all host addresses of a subnet, or of a range in it.</summary>
    public AddressPool(Subnet subnet, Subnet? range = null)
    {
        Subnet = subnet;
        Subnet within = range is { } r && subnet.Contains(r.First) && subnet.Contains(r.Last) ? r : subnet;
        // The first address is the subnet's own, and the last one in IPv4 is the broadcast address. In a point-to-point subnet, all
        // addresses belong to hosts.
        bool whole = subnet.Bits - subnet.PrefixLength < 2;
        _lowest = within.First == subnet.First && !whole ? within.First + 1 : within.First;
        _highest = within.Last == subnet.Last && !whole && !subnet.IsV6 ? within.Last - 1 : within.Last;
        _next = _lowest;
    }

    /// <summary>The subnet of the addresses.</summary>
    public Subnet Subnet { get; }

    /// <summary>The number of addresses that it assigns, including the gateway's.</summary>
    public UInt128 Size => _lowest > _highest ? 0 : _highest - _lowest + 1;

    /// <summary>The number of addresses that it can still assign.</summary>
    public UInt128 Available => Size - _usedInRange;

    /// <summary>Creates the pool of a network's subnet, with its gateway and reserved addresses taken.</summary>
    public static AddressPool Of(Subnet subnet, IPAMConfig config)
    {
        var pool = new AddressPool(subnet, config.Range.Length > 0 ? Subnet.Parse(config.Range) : null);
        foreach (string reserved in config.Reserved.Values.Append(config.Gateway))
        {
            if (subnet.NumberOf(reserved) is { } number)
            {
                pool.TryTake(number);
            }
        }
        foreach ((string key, string address) in config.Reserved)
        {
            if (key.StartsWith(FixedAddresses.ReservedPrefix, StringComparison.Ordinal) && subnet.NumberOf(address) is { } number
                && number != subnet.NumberOf(config.Gateway))
            {
                pool._setAside.Add(number);
            }
        }
        return pool;
    }

    /// <summary>Whether an address is kept for a task that requests it. It is never free for others.</summary>
    public bool IsSetAside(UInt128 address) => _setAside.Contains(address);

    /// <summary>Reserves a specific address.</summary>
    /// <returns>False if the address is reserved already, or is not in the subnet.</returns>
    public bool TryTake(UInt128 address)
    {
        if (!Subnet.Contains(address) || !_used.Add(address))
        {
            return false;
        }
        _usedInRange += IsInRange(address) ? 1u : 0;
        Forget(address);
        if (address >= _next && address < _highest)
        {
            _next = address + 1;
        }
        return true;
    }

    /// <summary>Reserves a free address; null if there is none.</summary>
    public UInt128? Take()
    {
        bool hasUnreleased = _usedInRange + (uint)_released.Count < Size;
        while (hasUnreleased)
        {
            UInt128 address = _next;
            _next = address >= _highest ? _lowest : address + 1;
            if (!_released.ContainsKey(address) && TryTake(address))
            {
                return address;
            }
        }
        return _releaseOrder.First?.Value is { } oldest && TryTake(oldest) ? oldest : null;
    }

    /// <summary>Releases an address.</summary>
    public void Free(UInt128 address)
    {
        if (IsSetAside(address))
        {
            return;
        }
        _usedInRange -= _used.Remove(address) && IsInRange(address) ? 1u : 0;
        NoteRelease(address);
    }

    /// <summary>Records that an address was in use until now, unless it is reserved again.</summary>
    public void NoteRelease(UInt128 address)
    {
        if (!IsInRange(address) || _used.Contains(address))
        {
            return;
        }
        Forget(address);
        _released[address] = _releaseOrder.AddLast(address);
        if (_released.Count > MaxReleased)
        {
            Forget(_releaseOrder.First!.Value);
        }
    }

    private bool IsInRange(UInt128 address) => address >= _lowest && address <= _highest;

    private void Forget(UInt128 address)
    {
        if (_released.Remove(address, out LinkedListNode<UInt128>? entry))
        {
            _releaseOrder.Remove(entry);
        }
    }
}
