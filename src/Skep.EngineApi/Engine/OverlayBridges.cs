using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.EngineApi.Http;
using Skep.Specs;

namespace Skep.EngineApi.Engine;

/// <summary>The engine's bridges that carry the cluster's networks on this node. Clients see those networks in their place.</summary>
internal sealed class OverlayBridges
{
    private readonly Dictionary<string, Network> _byBridge;

    private OverlayBridges(Dictionary<string, Network> byBridge) => _byBridge = byBridge;

    /// <summary>As far as the bridges describe them. A worker knows no more.</summary>
    public IList<Network> Carried => [.. _byBridge.Values];

    /// <summary>Empty if the engine does not respond.</summary>
    public static async Task<OverlayBridges> ReadAsync(ApiRequest r, LocalEngine engine)
    {
        string filters = Uri.EscapeDataString($$"""{"label":["{{OverlayLabels.NetworkId}}"]}""");
        JsonArray listed = await engine.TryGetAsync(r, $"/networks?filters={filters}") as JsonArray ?? [];
        IEnumerable<JsonNode> bridges = listed.OfType<JsonNode>().Where(IsBridge).DistinctBy(static bridge => (string?)bridge["Name"]);
        return new(bridges.ToDictionary(static bridge => (string)bridge["Name"]!, NetworkOf));
    }

    public static bool IsBridge(JsonNode? network) => network?["Labels"]?[OverlayLabels.NetworkId] is not null;

    /// <summary>The bridge of the network with this ID or name; null if it has none here.</summary>
    public string? BridgeOf(string key) =>
        _byBridge.FirstOrDefault(pair => pair.Value.Id == key || pair.Value.Spec.Annotations.Name == key).Key;

    /// <summary>Replaces the bridges in the engine's description of a container.</summary>
    public void Rename(JsonNode? container)
    {
        if (container?["HostConfig"] is JsonObject host && _byBridge.GetValueOrDefault((string?)host["NetworkMode"] ?? "") is { } first)
        {
            host["NetworkMode"] = first.Spec.Annotations.Name;
        }
        if (container?["NetworkSettings"]?["Networks"] is not JsonObject endpoints)
        {
            return;
        }
        foreach ((string bridge, JsonNode? endpoint) in endpoints.ToList())
        {
            if (_byBridge.GetValueOrDefault(bridge) is { } network)
            {
                endpoints.Remove(bridge);
                endpoint?["NetworkID"] = network.Id;
                endpoints[network.Spec.Annotations.Name] = endpoint;
            }
        }
    }

    private static Network NetworkOf(JsonNode bridge) => new()
    {
        Id = (string)bridge["Labels"]![OverlayLabels.NetworkId]!,
        Spec = new()
        {
            Annotations = new() { Name = (string?)bridge["Labels"]![OverlayLabels.NetworkName] ?? "" },
            DriverConfig = new() { Name = OverlayNetworks.Driver },
            Internal = (bool?)bridge["Internal"] == true,
            Ipv6Enabled = (bool?)bridge["EnableIPv6"] == true,
        },
        Ipam = new()
        {
            Configs =
            {
                (bridge["IPAM"]?["Config"] as JsonArray ?? []).Select(static pool =>
                    new IPAMConfig { Subnet = (string?)pool?["Subnet"] ?? "", Gateway = (string?)pool?["Gateway"] ?? "" }),
            },
        },
    };
}
