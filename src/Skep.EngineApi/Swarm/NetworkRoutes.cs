using System.Net;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Skep.Api;
using Skep.EngineApi.Engine;
using Skep.EngineApi.Http;
using Skep.EngineApi.Json;
using Skep.EngineApi.Objects;
using Skep.Specs;

namespace Skep.EngineApi.Swarm;

/// <summary>The cluster's networks, merged with the local ones of the node's engine.</summary>
internal sealed class NetworkRoutes(LocalEngine engine)
{
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromMinutes(10);

    public async Task ListAsync(ApiRequest r)
    {
        Filters filters = r.Filters("id", "name", "driver", "label", "scope", "type", "dangling");
        List<Network> networks = [.. (await KnownAsync(r)).All.Where(n => !EngineNetworks.IsPredefined(n) && Matches(n, filters))];
        if (filters["dangling"] is [var dangling, ..])
        {
            HashSet<string> used = r.IsManager ? await UsedAsync(r) : [.. networks.Select(static network => network.Id)];
            networks.RemoveAll(n => (n.Spec.Ingress || used.Contains(n.Id)) == (dangling is "true" or "1"));
        }
        JsonArray local = (filters.Allows("scope", static scope => scope != NetworkShapes.Scope)
            ? await engine.TryGetAsync(r, $"/networks{r.Target.Query}") as JsonArray
            : null) ?? [];
        await r.RespondAsync(json =>
        {
            json.WriteStartArray();
            networks.ForEach(network => NetworkShapes.Resource.Write(json, network));
            foreach (JsonNode? network in local.Where(IsListed))
            {
                network?.WriteTo(json);
            }
            json.WriteEndArray();
        });
    }

    public async Task InspectAsync(ApiRequest r, string key)
    {
        if (await FindAsync(r, key) is not { } network)
        {
            await engine.ForwardAsync(r);
            return;
        }
        JsonNode described = JsonNode.Parse(JsonResponse.Line(json => NetworkShapes.Resource.Write(json, network)))!;
        if ((await OverlayBridges.ReadAsync(r, engine)).BridgeOf(network.Id) is { } bridge)
        {
            // As in Docker Swarm, only those of this node.
            described["Containers"] = (await engine.TryGetAsync(r, $"/networks/{bridge}"))?["Containers"]?.DeepClone() ?? new JsonObject();
        }
        await r.RespondAsync(described);
    }

    public async Task CreateAsync(ApiRequest r)
    {
        byte[] body = await r.ReadBodyAsync();
        var sent = Sent.Parse(body, new(r.Version));
        if (Codec.Bool.Read(sent["ConfigOnly"])
            || (sent["Driver"].Text != OverlayNetworks.Driver && sent["Scope"].Text != NetworkShapes.Scope))
        {
            await engine.ForwardAsync(r, body);
            return;
        }
        if (Codec.OptionalBool.Read(sent["EnableIPv4"]) == false)
        {
            throw ApiException.Unsupported("IPv4 cannot be disabled in a network of the cluster");
        }
        NetworkSpec spec = NetworkShapes.Create.Read(sent);
        if (spec.DriverConfig.Name.Length == 0)
        {
            spec.DriverConfig.Name = EngineNetworks.Bridge;
        }
        try
        {
            Network network = (await r.Control.CreateNetworkAsync(new() { Spec = spec }, r.Call)).Network;
            await r.RespondAsync(new JsonObject { ["Id"] = network.Id, ["Warning"] = "" }, HttpStatusCode.Created);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.AlreadyExists && !spec.Ingress)
        {
            // Scripts look for these words.
            throw new ApiException(HttpStatusCode.Conflict, $"network with name {spec.Annotations.Name} already exists");
        }
    }

    public async Task RemoveAsync(ApiRequest r, string key)
    {
        if (await FindAsync(r, key) is not { } network)
        {
            await engine.ForwardAsync(r);
            return;
        }

        // `docker stack rm` removes a network right after its services. Each call waits for their tasks, but not for a long grace period.
        r.SetTimeout(RemovalTimeout);
        while (r.Response.StatusCode != StatusCodes.Status204NoContent)
        {
            try
            {
                await r.Control.RemoveNetworkAsync(new() { NetworkId = network.Id }, r.Call);
                r.Response.StatusCode = StatusCodes.Status204NoContent;
            }
            catch (RpcException e) when (CallErrors.IsNetworkBeingLeft(e))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), r.Timeout);
            }
        }
    }

    public async Task ConnectAsync(ApiRequest r, string key) => await (await FindAsync(r, key) is { } network
        ? throw ApiException.Unsupported(
            $"a container gets the cluster's network {network.Spec.Annotations.Name} only at its creation: use `docker run --network`")
        : engine.ForwardAsync(r));

    /// <summary>
    /// Prunes the engine's networks, except for the agent's bridges: a task that is starting has no container on its bridge yet.
    /// </summary>
    public Task PruneAsync(ApiRequest r)
    {
        Filters filters = r.Filters();
        var sent = new JsonObject { ["label!"] = new JsonArray((JsonNode)OverlayLabels.NetworkId) };
        foreach (string key in filters.Keys)
        {
            sent[key] = new JsonArray([.. filters[key].Select(static value => (JsonNode)value)]);
        }
        return engine.ForwardAsync(r, query: $"?filters={Uri.EscapeDataString(sent.ToJsonString())}");
    }

    private static bool IsListed(JsonNode? local) => (string?)local?["Scope"] != NetworkShapes.Scope && !OverlayBridges.IsBridge(local);

    private static bool Matches(Network network, Filters filters) =>
        filters.Allows("id", id => network.Id.Contains(id, StringComparison.Ordinal))
        && filters.Allows("name", name => NamePattern.Matches(name, network.Spec.Annotations.Name))
        && filters.Allows("driver", driver => driver == NetworkShapes.DriverOf(network))
        && filters.Allows("scope", static scope => scope == NetworkShapes.Scope)
        && filters.Allows("type", static type => type == "custom")
        && filters.AllowsLabels(network.Spec.Annotations.Labels);

    private static async Task<HashSet<string>> UsedAsync(ApiRequest r) =>
    [
        .. (await r.Control.ListServicesAsync(new(), r.Call)).Services
            .SelectMany(static s => SpecReferences.NetworksOf(s.Spec)).Select(static n => n.Target),
    ];

    // As in Docker Swarm, a worker knows only the networks that its containers use.
    private async Task<NetworkIndex> KnownAsync(ApiRequest r) =>
        r.IsManager || !engine.Exists ? await r.NetworksAsync() : new((await OverlayBridges.ReadAsync(r, engine)).Carried);

    // Null means that the network is the engine's. The names host and bridge are the engine's unless the request asks for the swarm scope.
    private async Task<Network?> FindAsync(ApiRequest r, string key)
    {
        string scope = r.Query("scope");
        if (scope is not ("" or NetworkShapes.Scope))
        {
            return engine.Exists ? null : throw Lookup.NotFound("network", key);
        }
        NetworkIndex networks = await KnownAsync(r);
        if (networks.ByIdOrName(key) is { } exact && (exact.Id == key || !EngineNetworks.IsPredefined(exact)))
        {
            return exact;
        }
        bool isLocal = scope.Length == 0 && await engine.TryGetAsync(r, $"/networks/{Uri.EscapeDataString(key)}") is not null;
        return isLocal ? null : networks.Find(key);
    }
}
