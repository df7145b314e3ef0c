using System.Net;
using Docker.Swarmkit.V1;

namespace Skep.Api;

/// <summary>The engine labels in which a node advertises its part in overlay networks and published ports.</summary>
public static class DataPathLabels
{
    /// <summary>The address and port of the node's tunnels. Only a node with this label has a data path.</summary>
    public const string Endpoint = "skep.data-path";

    /// <summary>Why the node has no data path, and how to fix it.</summary>
    public const string Unavailable = "skep.data-path.unavailable";

    /// <summary>Why the node's engine or firewall keeps containers from using its data path, and how to fix it.</summary>
    public const string Blocked = "skep.data-path.blocked";

    /// <summary>The machine's other addresses, separated by commas.</summary>
    public const string Addresses = "skep.data-path.addresses";

    /// <summary>The addresses at which the node's data plane balances published ports with direct server return.</summary>
    public const string EdgeAddresses = "skep.data-path.edge";

    /// <summary>The maximum number of addresses in one label.</summary>
    public const int MaxAddresses = 16;

    /// <summary>The node's tunnel endpoint; null if it has no data path.</summary>
    public static IPEndPoint? EndpointOf(Node node) =>
        IPEndPoint.TryParse(ValueOf(node, Endpoint), out IPEndPoint? endpoint) && endpoint.Port > 0 ? endpoint : null;

    /// <summary>The valid addresses in <see cref="Addresses"/> or <see cref="EdgeAddresses"/>.</summary>
    public static IEnumerable<IPAddress> AddressesOf(Node node, string label) => ValueOf(node, label).Split(',').Take(MaxAddresses)
        .Select(static text => IPAddress.TryParse(text, out IPAddress? address) ? address : null).OfType<IPAddress>();

    /// <summary>The value of a label; empty without it.</summary>
    public static string ValueOf(Node node, string label) => node.Description?.Engine?.Labels.GetValueOrDefault(label) ?? "";
}
