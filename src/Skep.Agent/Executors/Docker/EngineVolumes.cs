using System.Net;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using Skep.Storage;

namespace Skep.Agent.Executors.Docker;

internal sealed class EngineVolumes(EngineServices services) : IVolumeDirectories
{
    public async Task<VolumeDirectory?> FindAsync(string name, CancellationToken ct) =>
        await SendAsync(HttpMethod.Get, PathOf(name), null, ct) switch
        {
            null => null,
            var volume when (string?)volume["Driver"] != "local" || volume["Options"] is JsonObject { Count: > 0 } => throw new IOException(
                $"volume {name} has another driver or driver options, so its data is not in the engine's directory; copy it by hand"),
            var volume => new((string?)volume["Mountpoint"] ?? ""),
        };

    public async Task<VolumeDirectory> CreateAsync(string name, CancellationToken ct)
    {
        await SendAsync(HttpMethod.Post, "/volumes/create", new() { ["Name"] = name }, ct);
        return await FindAsync(name, ct) ?? throw new TaskTemporaryException($"the engine did not create volume {name}");
    }

    public async Task CheckUnusedAsync(string name, CancellationToken ct)
    {
        if (await ListAsync(new() { Filters = Filters(("volume", name)) }, ct) is [var user, ..])
        {
            throw new IOException($"container {user.Names.FirstOrDefault()?.TrimStart('/')} is running with volume {name}; stop it first");
        }
    }

    public async Task RemoveAsync(string name, CancellationToken ct)
    {
        // The containers of ended tasks are kept for their logs, and they hold the volume.
        string own = $"{ContainerLabels.StateDirectory}={services.Options.StateDirectory}";
        var ended = new ContainersListParameters
        {
            All = true,
            Filters = Filters(("label", own), ("volume", name), ("status", "created"), ("status", "exited")),
        };
        foreach (ContainerListResponse container in await ListAsync(ended, ct))
        {
            await SendAsync(HttpMethod.Delete, $"/containers/{container.ID}?v=1", null, ct);
        }
        await SendAsync(HttpMethod.Delete, PathOf(name), null, ct);
    }

    private static string PathOf(string name) => $"/volumes/{Uri.EscapeDataString(name)}";

    private static Dictionary<string, IDictionary<string, bool>> Filters(params (string Key, string Value)[] terms) =>
        terms.GroupBy(static term => term.Key).ToDictionary(
            static any => any.Key, static IDictionary<string, bool> (any) => any.ToDictionary(static t => t.Value, static _ => true));

    private static async Task<T?> UnlessGoneAsync<T>(Task<T> request)
    {
        try
        {
            return await request;
        }
        catch (EngineException e)
        {
            return e.StatusCode == HttpStatusCode.NotFound ? default : throw new TaskTemporaryException(e.Message, e);
        }
    }

    private Task<JsonObject?> SendAsync(HttpMethod method, string path, JsonObject? body, CancellationToken ct) =>
        UnlessGoneAsync(services.Engine.SendAsync(method, path, body, ct));

    private async Task<IList<ContainerListResponse>> ListAsync(ContainersListParameters which, CancellationToken ct) =>
        await UnlessGoneAsync(services.Engine.CallAsync((c, token) => c.Containers.ListContainersAsync(which, token), ct)) ?? [];
}
