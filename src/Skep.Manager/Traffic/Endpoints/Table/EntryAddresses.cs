using System.Net;
using System.Net.Sockets;

namespace Skep.Manager.Endpoints.Table;

/// <summary>Converts addresses to the form that entries have: canonical text, without a prefix length or a scope.</summary>
internal static class EntryAddresses
{
    /// <summary>The first address of each family, from addresses that the allocator assigned.</summary>
    public static IEnumerable<string> OnePerFamily(IEnumerable<string> allocated) => allocated
        .Select(static text => IPAddress.TryParse(text.Split('/')[0], out IPAddress? address) ? address : null).OfType<IPAddress>()
        .DistinctBy(static a => a.AddressFamily).Select(static a => a.ToString());

    /// <summary>An address that a node claims; null if it is not a unicast address.</summary>
    public static string? Unicast(IPAddress claimed)
    {
        byte[] bytes = (claimed.IsIPv4MappedToIPv6 ? claimed.MapToIPv4() : claimed).GetAddressBytes();
        var address = new IPAddress(bytes);
        bool isUnicast = address.AddressFamily == AddressFamily.InterNetwork
            ? bytes[0] is > 0 and (< 224 or >= 240) && !address.Equals(IPAddress.Broadcast)
            : !address.IsIPv6Multicast && !address.Equals(IPAddress.IPv6Any);
        return isUnicast ? address.ToString() : null;
    }
}
