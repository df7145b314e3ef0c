using System.Net;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using Skep.Storage;

namespace Skep.Agent.Executors.Docker;

internal sealed class EngineVolumes(EngineServices services) : IVolumeDirectories
{
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RemovalInterval = TimeSpan.FromMilliseconds(200);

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

    /// <summary>Waits for the containers of this node's removed tasks, which the managers forget before the engine has.</summary>
    public async Task RemoveAsync(string name, CancellationToken ct)
    {
        TimeProvider time = services.Options.Time;
        long started = time.GetTimestamp();
        HashSet<string>? first = null;
        while (true)
        {
            IList<ContainerListResponse> users = await ListAsync(new() { All = true, Filters = Filters(("volume", name)) }, ct);
            first ??= [.. users.Select(static c => c.ID)];
            if (users.FirstOrDefault(c => !first.Contains(c.ID)) is { } added)
            {
                throw new TaskTemporaryException($"container {added.ID} began to use volume {name} during its removal");
            }
            try
            {
                // The containers of ended tasks are kept for their logs, and they hold the volume.
                foreach (ContainerListResponse ended in users.Where(c => IsOwn(c) && c.State is "created" or "exited"))
                {
                    await SendAsync(HttpMethod.Delete, $"/containers/{ended.ID}?v=1", null, ct);
                }

                await SendAsync(HttpMethod.Delete, PathOf(name), null, ct);
                return;
            }
            catch (TaskTemporaryException e) when (e.InnerException is EngineException { StatusCode: HttpStatusCode.Conflict }
                && users.All(IsOwn) && time.GetElapsedTime(started) < RemovalTimeout)
            {
                await Task.Delay(RemovalInterval, time, ct);
            }
        }
    }

    private bool IsOwn(ContainerListResponse container) =>
        container.Labels?.TryGetValue(ContainerLabels.StateDirectory, out string? owner) == true
        && owner == services.Options.StateDirectory;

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
