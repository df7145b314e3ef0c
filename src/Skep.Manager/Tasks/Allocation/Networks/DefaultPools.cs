namespace Skep.Manager.Allocation;

/// <summary>The address pools from which networks get a subnet if they do not specify one. All subnets have the same size.</summary>
/// <param name="Pools">IPv4 networks, such as 10.0.0.0/8.</param>
/// <param name="SubnetSize">The prefix length of the subnets.</param>
public sealed record DefaultPools(IReadOnlyList<string> Pools, uint SubnetSize)
{
    /// <summary>The maximum number of pools.</summary>
    public const int MaxPools = 64;

    // Eight addresses, as in Docker. Smaller subnets leave no addresses for tasks after the gateway and the cluster's own addresses.
    private const uint SmallestSubnet = 29;

    public static DefaultPools Default { get; } = new(["10.0.0.0/8"], 24);

    /// <summary>Reads the user's settings; an empty list and null mean the default.</summary>
    /// <param name="pools">Networks; one string may contain several, separated by commas.</param>
    /// <param name="subnetSize">The prefix length of the subnets.</param>
    /// <param name="poolFlag">The name of the flag for pools, for errors.</param>
    /// <param name="sizeFlag">The name of the flag for the prefix length, for errors.</param>
    /// <exception cref="FormatException">A value cannot be used; the message names it.</exception>
    public static DefaultPools Parse(IReadOnlyList<string> pools, uint? subnetSize, string poolFlag, string sizeFlag)
    {
        uint size = subnetSize ?? Default.SubnetSize;
        if (size is 0 or > SmallestSubnet)
        {
            throw new FormatException($"{sizeFlag} {size}: expected 1 to {SmallestSubnet}, for example 24 for subnets of 256 addresses");
        }
        var read = new List<Subnet>();
        foreach (string text in (pools.Count > 0 ? pools : Default.Pools).SelectMany(static p => p.Split(',')))
        {
            if (Subnet.Parse(text.Trim()) is not { IsV6: false, PrefixLength: > 0 } pool)
            {
                throw new FormatException($"{poolFlag} {text}: expected an IPv4 network, for example 10.20.0.0/16");
            }
            if (size < pool.PrefixLength)
            {
                throw new FormatException(
                    $"{poolFlag} {text}: the pool is too small for a /{size} subnet; use a larger pool, or {sizeFlag} "
                    + $"{pool.PrefixLength} or more");
            }
            if (read.Find(pool.Overlaps) is { PrefixLength: > 0 } other)
            {
                throw new FormatException($"{poolFlag} {text}: it overlaps with {other}");
            }
            read.Add(pool);
        }
        return read.Count > MaxPools
            ? throw new FormatException(
                $"{poolFlag}: {read.Count} pools exceed the maximum of {MaxPools}; use fewer, larger pools")
            : new([.. read.Select(static p => p.ToString())], size);
    }
}
