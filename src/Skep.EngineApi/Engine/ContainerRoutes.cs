using System.Text.Json.Nodes;
using Skep.EngineApi.Http;

namespace Skep.EngineApi.Engine;

/// <summary>Lists and inspects the engine's containers, with the cluster's networks in place of their bridges.</summary>
internal static class ContainerRoutes
{
    public static async Task ListAsync(ApiRequest r, LocalEngine engine)
    {
        OverlayBridges bridges = await OverlayBridges.ReadAsync(r, engine);
        string query = QueryFor(r, bridges);

        // Sizes can take the engine minutes. It also words the errors.
        if (bridges.Carried.Count == 0 || r.Flag("size") || await engine.TryGetAsync(r, $"/containers/json{query}") is not JsonArray all)
        {
            await engine.ForwardAsync(r, query: query);
            return;
        }
        foreach (JsonNode? container in all)
        {
            bridges.Rename(container);
        }
        await r.RespondAsync(all);
    }

    public static async Task InspectAsync(ApiRequest r, LocalEngine engine)
    {
        OverlayBridges bridges = await OverlayBridges.ReadAsync(r, engine);
        if (bridges.Carried.Count == 0 || r.Flag("size") || await engine.TryGetAsync(r, r.Target.EncodedPath) is not { } container)
        {
            await engine.ForwardAsync(r);
            return;
        }
        bridges.Rename(container);
        await r.RespondAsync(container);
    }

    private static string QueryFor(ApiRequest r, OverlayBridges bridges)
    {
        if (!r.Query("filters").Contains("\"network\"", StringComparison.Ordinal))
        {
            return r.Target.Query;
        }
        Filters filters = r.Filters();
        var sent = new JsonObject();
        foreach (string key in filters.Keys)
        {
            IEnumerable<string> values = filters[key].Select(value => key == "network" ? bridges.BridgeOf(value) ?? value : value);
            sent[key] = new JsonArray([.. values.Select(static value => (JsonNode)value)]);
        }
        IEnumerable<string> others = r.Target.Query.TrimStart('?').Split('&')
            .Where(static part => !part.StartsWith("filters=", StringComparison.Ordinal));
        return "?" + string.Join('&', others.Append($"filters={Uri.EscapeDataString(sent.ToJsonString())}"));
    }
}
