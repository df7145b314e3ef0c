using System.Net;

namespace Skep.Router.Requests;

/// <summary>A set of IP networks.</summary>
internal readonly struct Networks(IPNetwork[] all)
{
    public bool IsEmpty => all.Length == 0;

    /// <exception cref="FormatException">One is not in CIDR notation.</exception>
    public static Networks Parse(IEnumerable<string> texts) => new([.. texts.Select(static text => IPNetwork.Parse(text))]);

    /// <summary>The address without a scope, and IPv4 as such.</summary>
    public static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : new(address.GetAddressBytes());

    public bool Contain(IPAddress? address)
    {
        foreach (IPNetwork network in all)
        {
            if (address is not null && network.Contains(address))
            {
                return true;
            }
        }
        return false;
    }
}
