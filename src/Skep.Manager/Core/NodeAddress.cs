using System.Net;
using Docker.Swarmkit.V1;

namespace Skep.Manager;

/// <summary>A node's <c>Status.Addr</c>, which is the source address of its session.</summary>
internal static class NodeAddress
{
    /// <summary>
    /// Gives a manager its advertised address instead of the loopback, over which its agent may reach it. Service discovery and
    /// <c>node.ip</c> need an address that other machines can reach, and that does not change with the session.
    /// </summary>
    public static void ReplaceLoopback(Node node)
    {
        if (ReplacementFor(node) is { } address)
        {
            node.Status.Addr = address;
        }
    }

    /// <summary>The address that <see cref="ReplaceLoopback"/> would set; null if it would change nothing.</summary>
    public static string? ReplacementFor(Node node)
    {
        if (!IPAddress.TryParse(node.Status?.Addr, out IPAddress? source) || !IPAddress.IsLoopback(source)
            || !IPEndPoint.TryParse(node.ManagerStatus?.Addr ?? "", out IPEndPoint? advertised))
        {
            return null;
        }
        bool isWildcard = advertised.Address.Equals(IPAddress.Any) || advertised.Address.Equals(IPAddress.IPv6Any);
        return isWildcard || advertised.Address.Equals(source) ? null : advertised.Address.ToString();
    }
}
