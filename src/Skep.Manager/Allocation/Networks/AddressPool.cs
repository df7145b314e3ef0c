namespace Skep.Manager.Allocation;

/// <summary>
/// The addresses of one subnet. It assigns them in ascending order, so that a released address is not reused immediately. Pure.
/// </summary>
internal sealed class AddressPool
{
    private readonly HashSet<UInt128> _used = [];
    private readonly UInt128 _lowest;
    private readonly UInt128 _highest;
    private UInt128 _next;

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

    /// <summary>Reserves a specific address.</summary>
    /// <returns>False if the address is reserved already, or is not in the subnet.</returns>
    public bool TryTake(UInt128 address)
    {
        if (!Subnet.Contains(address) || !_used.Add(address))
        {
            return false;
        }
        if (address >= _next && address < _highest)
        {
            _next = address + 1;
        }
        return true;
    }

    /// <summary>Reserves a free address; null if there is none.</summary>
    public UInt128? Take()
    {
        // Among used.Count + 1 different addresses, at least one is free.
        for (int tried = 0; tried <= _used.Count; tried++)
        {
            UInt128 address = _next;
            _next = address >= _highest ? _lowest : address + 1;
            if (address <= _highest && _used.Add(address))
            {
                return address;
            }
        }
        return null;
    }

    /// <summary>Releases an address.</summary>
    public void Free(UInt128 address) => _used.Remove(address);
}
