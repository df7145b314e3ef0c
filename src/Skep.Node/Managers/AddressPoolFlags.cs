using Skep.Manager.Allocation;

namespace Skep.Node.Managers;

/// <summary>The flags for the address pools of a new cluster's networks.</summary>
internal static class AddressPoolFlags
{
    /// <summary>Whether any of them is given.</summary>
    public static bool AreGiven(NodeOptions options) =>
        options.DefaultAddressPools.Count > 0 || options.DefaultAddressPoolMaskLength is not null;

    /// <exception cref="NodeStartException">A value is invalid.</exception>
    public static DefaultPools Read(NodeOptions options)
    {
        try
        {
            return DefaultPools.Parse(
                options.DefaultAddressPools,
                options.DefaultAddressPoolMaskLength,
                "--default-addr-pool",
                "--default-addr-pool-mask-length");
        }
        catch (FormatException e)
        {
            throw new NodeStartException(e.Message, e);
        }
    }
}
