using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Skep.Api;
using Skep.EngineApi.Engine;
using Skep.EngineApi.Http;
using Skep.EngineApi.Objects;

namespace Skep.EngineApi.Swarm;

/// <summary>/_ping, /version and /info. They describe the node's engine if it responds, with the cluster in place of its swarm.</summary>
internal sealed class SystemRoutes(LocalEngine engine, Func<string> nodeId)
{
    private static readonly TimeSpan InfoTimeout = TimeSpan.FromSeconds(10);

    // Docker 20.10 prints a warning for each of these that is not true.
    private static readonly string[] Capabilities =
    [
        "MemoryLimit", "SwapLimit", "OomKillDisable", "CpuCfsPeriod", "CpuCfsQuota", "CPUShares", "CPUSet", "IPv4Forwarding",
        "BridgeNfIptables", "BridgeNfIp6tables",
    ];

    private static string GoArchitecture => RuntimeInformation.OSArchitecture == Architecture.X64
        ? "amd64"
        : RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant();

    public async Task PingAsync(ApiRequest r)
    {
        IHeaderDictionary headers = r.Response.Headers;
        headers["Swarm"] = r.IsManager ? "active/manager" : "active/worker";
        headers["Builder-Version"] = (await engine.DescribeAsync())?.BuilderVersion;
        headers.CacheControl = "no-cache, no-store, must-revalidate";
        headers.Pragma = "no-cache";
        headers.ContentType = "text/plain; charset=utf-8";
        headers.ContentLength = r.Method == "HEAD" ? 0 : 2;
        if (r.Method != "HEAD")
        {
            await r.Response.WriteAsync("OK", r.Timeout);
        }
    }

    public async Task VersionAsync(ApiRequest r)
    {
        JsonObject version = await engine.TryGetAsync(r, "/version") as JsonObject ?? new()
        {
            ["Version"] = SkepMark.Version,
            ["Os"] = "linux",
            ["Arch"] = GoArchitecture,
            ["KernelVersion"] = Environment.OSVersion.Version.ToString(3),
        };
        var components = (JsonArray)(version["Components"] ??= new JsonArray());
        foreach (JsonNode? part in new[] { version, components.FirstOrDefault(static c => (string?)c?["Name"] == "Engine")?["Details"] })
        {
            part?["ApiVersion"] = ApiVersion.Max.ToString();
            part?["MinAPIVersion"] = ApiVersion.Min.ToString();
        }
        components.Add((JsonNode)new JsonObject { ["Name"] = "Skep", ["Version"] = SkepMark.Version });
        version["Platform"] = new JsonObject { ["Name"] = "Skep" };
        await r.RespondAsync(version);
    }

    public async Task InfoAsync(ApiRequest r)
    {
        var info = await engine.TryGetAsync(r, "/info") as JsonObject;
        if (info is null && !r.IsManager && engine.Exists)
        {
            // A worker has nothing but its engine to show, so that one's failure is the response.
            await engine.ForwardAsync(r);
            return;
        }
        var swarm = new JsonObject
        {
            ["NodeID"] = nodeId(),
            ["NodeAddr"] = "",
            ["LocalNodeState"] = "active",
            ["ControlAvailable"] = r.IsManager,
            ["Error"] = "",
            ["RemoteManagers"] = null,
        };
        Node? self = null;
        try
        {
            self = r.IsManager ? await DescribeClusterAsync(r, swarm) : null;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && !r.Aborted.IsCancellationRequested)
        {
            // As in Docker, /info works without a leader, and says what is wrong.
            swarm["Error"] = ApiException.From(e)?.Message;
        }
        info ??= InfoWithoutEngine(self?.Description);
        info["Swarm"] = swarm;
        await r.RespondAsync(info);
    }

    private async Task<Node?> DescribeClusterAsync(ApiRequest r, JsonObject swarm)
    {
        r.SetTimeout(InfoTimeout);
        Cluster cluster = await r.ClusterAsync();
        IList<Node> nodes = (await r.Control.ListNodesAsync(new(), r.Call)).Nodes;
        if (r.IsReadOnly)
        {
            cluster.Spec?.TaskDefaults?.LogDriver?.Options.Clear();
            cluster.Spec?.CaConfig?.ExternalCas.Clear();
        }
        List<Node> managers = [.. nodes.Where(static n => n.ManagerStatus is not null)];
        string id = nodeId();
        Node? self = nodes.FirstOrDefault(n => n.Id == id);
        swarm["NodeAddr"] = self?.Status?.Addr ?? "";
        swarm["RemoteManagers"] = new JsonArray(
            [.. managers.Select(static n => new JsonObject { ["NodeID"] = n.Id, ["Addr"] = n.ManagerStatus.Addr })]);
        swarm["Nodes"] = nodes.Count;
        swarm["Managers"] = managers.Count;
        swarm["Cluster"] = JsonNode.Parse(JsonResponse.Line(json => ClusterShapes.Info.Write(json, cluster)));
        return self;
    }

    private JsonObject InfoWithoutEngine(NodeDescription? node)
    {
        var info = new JsonObject
        {
            ["ID"] = nodeId(),
            ["Name"] = node?.Hostname ?? Environment.MachineName,
            ["ServerVersion"] = SkepMark.Version,
            ["OSType"] = "linux",
            ["Architecture"] = node?.Platform?.Architecture ?? GoArchitecture,
            ["NCPU"] = node?.Resources?.NanoCpus / 1_000_000_000 ?? Environment.ProcessorCount,
            ["MemTotal"] = node?.Resources?.MemoryBytes ?? 0,
            ["OperatingSystem"] = RuntimeInformation.OSDescription,
            ["KernelVersion"] = Environment.OSVersion.Version.ToString(3),
            ["Plugins"] = new JsonObject { ["Volume"] = null, ["Network"] = null, ["Authorization"] = null, ["Log"] = null },
        };
        Array.ForEach(Capabilities, name => info[name] = true);
        return info;
    }
}
