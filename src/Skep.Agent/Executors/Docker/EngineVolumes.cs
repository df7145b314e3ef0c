using System.Net;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using Skep.Api;
using Skep.Linux;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Storage;
using Skep.V1;

namespace Skep.Agent.Executors.Docker;

internal sealed class EngineVolumes(EngineServices services) : IVolumeDirectories
{
    private const int MaxNameChars = 200;

    // As the engine creates it: rwxr-xr-x.
    private const UnixFileMode CreatedPathMode = (UnixFileMode)0b111_101_101;

    private static readonly string EventsPath = "/events?filters=" + Uri.EscapeDataString("""{"type":["volume"]}""");
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RemovalInterval = TimeSpan.FromMilliseconds(200);

    private readonly VolumeSizes _sizes = new(services.Options.Time, services.Logger);
    private readonly ComposeVolumes _compose = new();

    public async Task<VolumeDirectory?> FindAsync(string name, CancellationToken ct) =>
        await SendAsync(HttpMethod.Get, PathOf(name), null, ct) switch
        {
            null => null,
            var volume when (string?)volume["Driver"] != "local" || volume["Options"] is JsonObject { Count: > 0 } => throw new IOException(
                $"volume {name} has another driver or driver options, so its data is not in the engine's directory; copy it by hand"),
            var volume => new((string?)volume["Mountpoint"] ?? ""),
        };

    public async Task<DiskVolume> InspectAsync(string name, CancellationToken ct)
    {
        if (await SendAsync(HttpMethod.Get, PathOf(name), null, ct) is not { } json)
        {
            return new() { Name = name };
        }
        Dictionary<string, string> writers = await ForeignWritersAsync(new() { Filters = Filters(("volume", name)) }, ct);
        return await InspectAsync(new(json), writers, ct);
    }

    public async Task<VolumeReport> ListAsync(CancellationToken ct)
    {
        JsonObject? response = await SendAsync(HttpMethod.Get, "/volumes", null, ct);
        List<EngineVolume> all = [.. (response?["Volumes"] as JsonArray ?? []).Select(static json => new EngineVolume(json!))];
        Dictionary<string, ComposeMount> ofCompose = await FindComposeVolumesAsync(all, ct);
        List<EngineVolume> named =
        [
            .. all.Where(volume => volume.IsReported || ofCompose.ContainsKey(volume.Name))
                .OrderBy(static volume => volume.Name, StringComparer.Ordinal),
        ];
        List<EngineVolume> reported = [.. named.Take(NamedVolumes.MaxReported)];
        Dictionary<string, string> writers = reported.Count == 0 ? [] : await ForeignWritersAsync(new(), ct);
        _sizes.Refresh([.. reported.Where(static v => v.IsLocal).Select(static v => v.DataDirectory).OfType<string>()], ct);
        var report = new VolumeReport { IsTruncated = named.Count > reported.Count };
        foreach (EngineVolume volume in reported)
        {
            DiskVolume disk = await InspectAsync(volume, writers, ct);
            report.Volumes.Add(new DiskVolume(disk) { Compose = ofCompose.GetValueOrDefault(volume.Name) });
        }
        return report;
    }

    public async Task<List<BindSource>> InspectPathsAsync(IEnumerable<string> paths, CancellationToken ct)
    {
        bool isVisible = await EngineMountNamespace.WhyNotSharedAsync(services.Options.Socket, ct) is null;
        List<BindSource> found = [];
        foreach (string path in paths)
        {
            BindSource? inspected = isVisible ? await services.Disks.RunAsync(path, () => InspectPath(path), ct) : new() { Path = path };
            found.Add(inspected ?? throw new TaskTemporaryException(TaskErrors.FileSystemUnresponsive(path)));
        }
        if (found.Exists(static source => source.HasData || source.Kind == BindSource.Types.Kind.Other))
        {
            List<(string Path, string Container)> writers = await ForeignBindsAsync(isVisible, ct);
            found.ForEach(source => source.ForeignWriter = writers.Find(w => HostBinds.IsWithin(w.Path, source.Path)).Container ?? "");
        }
        return found;
    }

    public async Task<string?> FindTwinAsync(SwarmTask task, CancellationToken ct)
    {
        HashSet<string> volumes = [.. NamedVolumes.WrittenBy(task).Select(static mount => mount.Volume)];
        HashSet<string> paths = [.. HostBinds.PathsOf(task.Spec)];
        IList<ContainerListResponse> own =
            await ListAsync(new() { All = true, Filters = Filters(("label", $"{ContainerLabels.TaskId}={task.Id}")) }, ct);
        IEnumerable<string> twins =
            from container in await ListAsync(new(), ct)
            where own.Any(created => created.Command == container.Command)
            where container.Labels?.ContainsKey(ContainerLabels.StateDirectory) != true
            where Specs.ImageReference.ShareRepository(container.Image, task.Spec.Container.Image)
            from mount in container.Mounts ?? []
            where mount.RW && (volumes.Contains(mount.Name ?? "") || paths.Contains(mount.Source?.TrimEnd('/') ?? ""))
            select NameOf(container);
        return twins.FirstOrDefault();
    }

    public void CreatePath(string path) => Directory.CreateDirectory(path, CreatedPathMode);

    public void DeleteAcceptFile(string path) => File.Delete(Path.Combine(path, AcceptFile.Name));

    public async Task WatchAsync(Action onChange, CancellationToken ct)
    {
        using HttpResponseMessage response = await services.Engine.StreamAsync(EventsPath, ct);
        using var events = new StreamReader(await response.Content.ReadAsStreamAsync(ct));
        do
        {
            onChange();
        }
        while (await events.ReadLineAsync(ct) is not null);
    }

    public async Task MarkAsync(string name, VolumeIdentity identity, CancellationToken ct)
    {
        JsonObject json = await SendAsync(HttpMethod.Get, PathOf(name), null, ct)
            ?? throw new IOException($"the engine has no volume {name}");
        await BlockingWork.RunAsync(() => new EngineVolume(json).IdentityFile.Write(identity))
            .WaitAsync(DiskInspections.Timeout, services.Options.Time, ct);
    }

    public async Task<VolumeDirectory> CreateAsync(string name, string owner, CancellationToken ct)
    {
        var request = new JsonObject { ["Name"] = name };
        if (owner.Length > 0)
        {
            request["Labels"] = new JsonObject { [OwnedVolumes.OwnerLabel] = owner };
        }
        await SendAsync(HttpMethod.Post, "/volumes/create", request, ct);
        return await FindAsync(name, ct) ?? throw new TaskTemporaryException($"the engine did not create volume {name}");
    }

    public Task CheckUnusedAsync(string name, CancellationToken ct) => CheckNoUserAsync(name, static _ => true, ct);

    public Task CheckUnwrittenAsync(string name, CancellationToken ct) =>
        CheckNoUserAsync(name, container => container.Mounts?.Any(mount => mount.Name == name && mount.RW) != false, ct);

    public async Task CheckPathUnwrittenAsync(string path, CancellationToken ct)
    {
        IList<ContainerListResponse> running = await ListAsync(new(), ct);
        IEnumerable<ContainerListResponse> writers =
            running.Where(c => c.Mounts?.Any(m => m.RW && HostBinds.IsWithin(m.Source?.TrimEnd('/') ?? "", path)) == true);
        if (await FindRunningAsync(writers, ct) is { } writer)
        {
            throw new IOException($"container {NameOf(writer)} is running with the directory {path}; stop it first");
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
                foreach (ContainerListResponse own in users.Where(IsOwn))
                {
                    await UnlessGoneAsync(RemoveIfEndedAsync(own.ID, ct));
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

    private async Task<DiskVolume> InspectAsync(EngineVolume volume, Dictionary<string, string> writers, CancellationToken ct)
    {
        DiskVolume disk = await services.Disks.RunAsync(volume.Name, volume.Inspect, ct)
            ?? new() { Name = volume.Name, Exists = true, HasData = true, Error = "its file system does not respond" };
        disk.Owner = volume.Owner;
        disk.ForeignWriter = writers.GetValueOrDefault(volume.Name, "");
        if (_sizes.Of(volume.DataDirectory) is { } size)
        {
            disk.SizeBytes = size;
        }
        return disk;
    }

    private async Task<Dictionary<string, ComposeMount>> FindComposeVolumesAsync(List<EngineVolume> volumes, CancellationToken ct)
    {
        HashSet<string> anonymous = [.. volumes.Select(static volume => volume.Name).Where(NamedVolumes.IsAnonymous)];
        var ofCompose = new ContainersListParameters { All = true, Filters = Filters(("label", ComposeVolumes.ProjectLabel)) };
        IList<ContainerListResponse> labeled = anonymous.Count == 0 ? [] : await ListAsync(ofCompose, ct);
        return _compose.Update(labeled.Where(static container => container.Labels?.ContainsKey(ContainerLabels.TaskId) != true), anonymous);
    }

    private async Task CheckNoUserAsync(string name, Func<ContainerListResponse, bool> counts, CancellationToken ct)
    {
        IList<ContainerListResponse> users = await ListAsync(new() { Filters = Filters(("volume", name)) }, ct);
        if (await FindRunningAsync(users.Where(counts), ct) is { } user)
        {
            throw new IOException($"container {NameOf(user)} is running with volume {name}; stop it first");
        }
    }

    // Docker updates its list only when it can save a container's state. On a full disk, one that has exited is still listed as running.
    private Task<ContainerInspectResponse> InspectContainerAsync(string id, CancellationToken ct) =>
        services.Engine.CallAsync((c, token) => c.Containers.InspectContainerAsync(id, token), ct);

    private async Task<ContainerListResponse?> FindRunningAsync(IEnumerable<ContainerListResponse> listed, CancellationToken ct)
    {
        foreach (ContainerListResponse container in listed)
        {
            ContainerInspectResponse? inspected = await UnlessGoneAsync(InspectContainerAsync(container.ID, ct));
            if (inspected is not (null or { State.Status: "exited" }))
            {
                return container;
            }
        }
        return null;
    }

    private BindSource InspectPath(string path)
    {
        try
        {
            // Inspecting it comes first, because that triggers an automount.
            BindSource source = HostDirectory.Inspect(path);
            MountEntry? mount = MountTable.Above(HostPath.Resolve(path));
            if (mount is not null && mount.RefusesWrites(mount.Point))
            {
                throw new TaskTemporaryException(TaskErrors.FileSystemShutDown(path));
            }
            source.MountPoint = mount?.Point ?? "";
            if (source is { Kind: not BindSource.Types.Kind.Other, MountPoint.Length: > 0 })
            {
                // This throws for a file system that has failed, on which the path only seems to be missing.
                source.MountCreatedAt = HostDirectory.BirthTimeOf(source.MountPoint);
            }
            return source;
        }
        catch (Exception e) when (HostDirectory.IsDenied(e))
        {
            // An application may keep its directory to itself, as on an NFS export that squashes root.
            DockerLog.VolumeNotRead(services.Logger, path, e.Message);
            return new() { Path = path };
        }
        catch (IOException e)
        {
            throw new TaskTemporaryException(TaskErrors.FileSystemFailed(path, e), e);
        }
    }

    private async Task<ContainerInspectResponse> RemoveIfEndedAsync(string id, CancellationToken ct)
    {
        ContainerInspectResponse container = await InspectContainerAsync(id, ct);
        if (container.State?.Status is "created" or "exited")
        {
            await new AnonymousVolumes(container, services).RemoveContainerAsync(force: false, mounted: [], ct);
        }
        return container;
    }

    // Each path both as the container names it, and with its links resolved.
    private async Task<List<(string Path, string Container)>> ForeignBindsAsync(bool resolvesLinks, CancellationToken ct)
    {
        List<(string Path, string Container)> binds = [];
        foreach ((string path, string container) in (await ForeignWritersAsync(new(), ct)).Where(static w => w.Key.StartsWith('/')))
        {
            binds.Add((path, container));
            if (resolvesLinks && await services.Disks.RunAsync(path, () => HostPath.Resolve(path), ct) is { } real)
            {
                binds.Add((real, container));
            }
        }
        return binds;
    }

    // For each volume and bound path, the name of a running container that writes to it, and is not a task of this node.
    private async Task<Dictionary<string, string>> ForeignWritersAsync(ContainersListParameters which, CancellationToken ct)
    {
        Dictionary<string, string> writers = [];
        foreach (ContainerListResponse container in (await ListAsync(which, ct)).Where(c => !IsOwn(c)))
        {
            string name = NameOf(container);
            foreach (MountPoint mount in (container.Mounts ?? []).Where(static m => m.RW))
            {
                writers[mount.Name is { Length: > 0 } volume ? volume : mount.Source?.TrimEnd('/') ?? ""] = name;
            }
        }
        return writers;
    }

    private static string NameOf(ContainerListResponse container) =>
        string.Concat((container.Names?.FirstOrDefault()?.TrimStart('/') ?? container.ID).Take(MaxNameChars));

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
