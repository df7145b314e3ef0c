using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.EngineApi.Http;
using Skep.Specs;
using Skep.Specs.Validation;

namespace Skep.EngineApi.Engine;

/// <summary>Creates a container. If it names networks of the cluster, it is attached first, and created on their bridges.</summary>
internal sealed class ContainerCreation(LocalEngine engine, INetworkAttacher attacher)
{
    private const int MaxNetworks = 16;

    public async Task CreateAsync(ApiRequest r)
    {
        byte[] body = await r.ReadBodyAsync();
        string key = Ids.New();
        try
        {
            if (TryParse(body) is { } container && await TryAttachAsync(r, container, key))
            {
                body = JsonResponse.Line(json => container.WriteTo(json));
            }
            r.Context.Request.ContentLength = body.Length;
            await engine.ForwardAsync(r, body);
        }
        finally
        {
            attacher.Complete(key);
        }
    }

    // The engine words the error for anything else.
    private static JsonObject? TryParse(byte[] body)
    {
        try
        {
            return JsonNode.Parse(body, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string TextOf(JsonNode? node) => node?.GetValueKind() == JsonValueKind.String ? (string)node! : "";

    private static JsonObject Section(JsonObject parent, string name) =>
        parent[name] as JsonObject ?? (JsonObject)(parent[name] = new JsonObject());

    private static IEnumerable<string> TextsOf(JsonNode? node) => (node as JsonArray ?? []).Select(TextOf);

    private static bool IsPredefined(string name) =>
        name is "" or "default" or "none" or EngineNetworks.Bridge or EngineNetworks.Host || name.Contains(':', StringComparison.Ordinal);

    private static NetworkAttachmentConfig ConfigOf(string network, JsonObject? endpoint, string containerName)
    {
        var fixedAddresses = endpoint?["IPAMConfig"] as JsonObject;
        string[] addresses = [TextOf(fixedAddresses?["IPv4Address"]), TextOf(fixedAddresses?["IPv6Address"])];
        return new()
        {
            Target = network,
            Addresses = { addresses.Where(static address => address.Length > 0) },
            Aliases = { TextsOf(endpoint?["Aliases"]).Prepend(containerName).Where(AttachmentRules.IsContainerAlias).Distinct() },
        };
    }

    // No aliases: the engine's DNS server would resolve them to the local containers only.
    private static JsonObject EndpointOf(AttachedNetwork network) => new()
    {
        ["IPAMConfig"] = new JsonObject { ["IPv4Address"] = network.IPv4, ["IPv6Address"] = network.IPv6 },
        ["MacAddress"] = network.Mac,
    };

    // Returns whether it has changed the request.
    private async Task<bool> TryAttachAsync(ApiRequest r, JsonObject container, string key)
    {
        JsonObject host = Section(container, "HostConfig"), endpoints = Section(Section(container, "NetworkingConfig"), "EndpointsConfig");
        string mode = TextOf(host["NetworkMode"]);
        List<AttachedNetwork> attached = [];

        // The mode may be the ID of a network whose endpoint has its name.
        bool isModeListed = mode.Length == Ids.Length && endpoints.Count > 0 && !endpoints.ContainsKey(mode)
            && await engine.TryGetAsync(r, $"/networks/{Uri.EscapeDataString(mode)}") is null;
        mode = isModeListed ? endpoints.First().Key : mode;
        List<string> names = [.. endpoints.Select(static pair => pair.Key).Prepend(mode).Distinct().Where(static n => !IsPredefined(n))];
        foreach (string name in names)
        {
            if (await engine.TryGetAsync(r, $"/networks/{Uri.EscapeDataString(name)}") is not null)
            {
                continue;
            }
            if (attached.Count == MaxNetworks)
            {
                throw ApiException.Invalid($"a container may use at most {MaxNetworks} networks of the cluster");
            }
            NetworkAttachmentConfig config = ConfigOf(name, endpoints[name] as JsonObject, r.Query("name").TrimStart('/'));
            if (await attacher.AttachAsync(new() { ContainerId = key, Config = config }, r.Timeout) is not { } network)
            {
                continue;
            }
            attached.Add(network);
            endpoints.Remove(name);
            endpoints[network.Bridge] = EndpointOf(network);
            if (name == mode)
            {
                host["NetworkMode"] = network.Bridge;
            }
        }
        if (attached.Count == 0)
        {
            return false;
        }
        IEnumerable<string> servers = TextsOf(host["Dns"]).Prepend(attached[0].Gateway).Distinct();
        host["Dns"] = new JsonArray([.. servers.Select(static server => (JsonNode)server)]);
        Section(container, "Labels")[OverlayLabels.Attachment] = key;

        // Other nodes derive it from the address.
        container.Remove("MacAddress");
        return true;
    }
}
