using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Scheduling;

/// <summary>Matches nodes against constraints. An unknown key matches no node, whatever the operator.</summary>
public static class ConstraintMatching
{
    /// <summary>Prefix of constraints and spread preferences on node labels.</summary>
    public const string NodeLabelPrefix = PlacementKeys.NodeLabelPrefix;

    /// <summary>Prefix of constraints and spread preferences on engine labels.</summary>
    public const string EngineLabelPrefix = PlacementKeys.EngineLabelPrefix;

    /// <summary>Whether the node meets every constraint.</summary>
    public static bool AreMetBy(this IReadOnlyList<Constraint> constraints, Node node)
    {
        for (int i = 0; i < constraints.Count; i++)
        {
            if (!constraints[i].IsMetBy(node))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Whether the node meets the constraint.</summary>
    public static bool IsMetBy(this Constraint constraint, Node node)
    {
        if (constraint.Key.Equals("node.ip", StringComparison.OrdinalIgnoreCase))
        {
            return IsIpMet(constraint, node.Status?.Addr);
        }
        return ValueOf(constraint.Key, node) is { } value
            && value.Equals(constraint.Value, StringComparison.OrdinalIgnoreCase) == constraint.Equal;
    }

    /// <summary>
    /// The node's value for the key of a constraint or spread preference; empty if the node lacks it, null if the key is unknown. A label
    /// key's prefix is case-insensitive; the label itself is case-sensitive.
    /// </summary>
    public static string? ValueOf(string key, Node node)
    {
        if (HasPrefix(key, NodeLabelPrefix))
        {
            return node.Spec?.Annotations?.Labels is { } labels && labels.TryGetValue(key[NodeLabelPrefix.Length..], out string? value)
                ? value
                : "";
        }
        if (HasPrefix(key, EngineLabelPrefix))
        {
            return node.Description?.Engine?.Labels is { } labels && labels.TryGetValue(key[EngineLabelPrefix.Length..], out string? value)
                ? value
                : "";
        }
        return key.ToLowerInvariant() switch
        {
            "node.id" => node.Id,
            "node.hostname" => node.Description?.Hostname ?? "",
            "node.ip" => node.Status?.Addr ?? "",
            "node.role" => node.Role == NodeRole.Manager ? "MANAGER" : "WORKER",
            "node.platform.os" => node.Description?.Platform?.Os ?? "",
            "node.platform.arch" => node.Description?.Platform?.Architecture ?? "",
            _ => null,
        };
    }

    private static bool HasPrefix(string key, string prefix) =>
        key.Length > prefix.Length && key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);

    private static bool IsIpMet(Constraint constraint, string? nodeAddress)
    {
        IPAddress? node = ParseIp(nodeAddress);
        if (ParseIp(constraint.Value) is { } wanted)
        {
            return wanted.Equals(node) == constraint.Equal;
        }
        int slash = constraint.Value.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0
            || ParseIp(constraint.Value[..slash]) is not { } network
            || !int.TryParse(constraint.Value.AsSpan(slash + 1), System.Globalization.NumberStyles.None, null, out int prefixLength)
            || prefixLength > network.GetAddressBytes().Length * 8)
        {
            // A malformed address matches no node.
            return false;
        }
        return (node is not null && Contains(network, prefixLength, node)) == constraint.Equal;
    }

    private static bool Contains(IPAddress network, int prefixLength, IPAddress address)
    {
        byte[] a = network.GetAddressBytes();
        byte[] b = address.GetAddressBytes();
        if (a.Length != b.Length)
        {
            return false;
        }
        for (int bit = 0; bit < prefixLength; bit += 8)
        {
            int left = Math.Min(8, prefixLength - bit);
            int mask = 0xFF << (8 - left);
            if (((a[bit / 8] ^ b[bit / 8]) & mask) != 0)
            {
                return false;
            }
        }
        return true;
    }

    // .NET would parse "10.1" and "0x7f.1" as addresses, which is never intended here.
    private static IPAddress? ParseIp(string? text)
    {
        if (string.IsNullOrEmpty(text) || !IPAddress.TryParse(text, out IPAddress? address))
        {
            return null;
        }
        if (address.AddressFamily == AddressFamily.InterNetwork)
        {
            return text.AsSpan().Count('.') == 3 && text.All(c => c == '.' || char.IsAsciiDigit(c)) ? address : null;
        }
        if (text.StartsWith('['))
        {
            return null;
        }
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }
}
