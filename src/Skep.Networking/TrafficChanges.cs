using Skep.V1;

namespace Skep.Networking;

/// <summary>What a pass of the node's networking has for the DNS server, the relay and the router.</summary>
/// <param name="Items">The changes since the previous pass, in their order.</param>
/// <param name="Paths">Null unless the node runs a router.</param>
/// <param name="HasTable">Whether the node has a saved or received endpoint table.</param>
public sealed record TrafficChanges(IReadOnlyList<TrafficItem> Items, RoutePaths? Paths, bool HasTable, bool NeedsDns, bool NeedsRelay);
