using System.Globalization;
using System.Net;
using Docker.DotNet.Models;
using Skep.Specs;
using Skep.Storage;
using Skep.V1;

namespace Skep.Agent.Executors.Docker;

/// <summary>The volumes that the engine has created for one container, and would delete with it.</summary>
internal sealed class AnonymousVolumes(ContainerInspectResponse container, EngineServices services)
{
    private IEnumerable<global::Docker.DotNet.Models.Mount> Requested => container.HostConfig?.Mounts ?? [];

    private List<MountPoint> All =>
    [
        .. (container.Mounts ?? []).Where(mount => mount is { Type: "volume", Name: { } name, Source.Length: > 0 }
            && NamedVolumes.IsAnonymous(name) && !Requested.Any(requested => requested.Source == name)),
    ];

    private IEnumerable<MountPoint> OfImage => All
        .Where(mount => !Requested.Any(requested => requested.Target?.TrimEnd('/') == mount.Destination))
        .Take(ImageVolumes.MaxPerService);

    // The engine has the year 1 for a container that it has not started.
    private DateTimeOffset? StartedAt =>
        DateTimeOffset.TryParse(container.State?.StartedAt, CultureInfo.InvariantCulture, out DateTimeOffset at) && at.Year > 1 ? at : null;

    /// <summary>Call it just before the container starts. Without the mark, the engine's time of the start counts.</summary>
    public async Task MarkStartAsync(CancellationToken ct)
    {
        foreach (MountPoint mount in OfImage)
        {
            await TryOnDiskAsync(mount, static first => first.MarkStart(), ct);
        }
    }

    /// <summary>The volumes that only the image declares.</summary>
    public async Task<List<ImageVolume>> InspectAsync(CancellationToken ct)
    {
        List<ImageVolume> volumes = [];
        foreach (MountPoint mount in OfImage)
        {
            bool isWritten = StartedAt is { } start && await IsWrittenAsync(mount, start, ct);
            volumes.Add(new() { Name = mount.Name, Path = mount.Destination, IsWritten = isWritten });
        }
        return volumes;
    }

    /// <summary>The names of those that the container has written. The caller keeps them, so each is logged.</summary>
    public async Task<List<string>> FindUnreportedAsync(CancellationToken ct)
    {
        List<ImageVolume> written = (await InspectAsync(ct)).FindAll(static volume => volume.IsWritten);
        written.ForEach(volume => DockerLog.VolumeLeft(services.Logger, volume.Name, container.Name.TrimStart('/'), volume.Path));
        return written.ConvertAll(static volume => volume.Name);
    }

    /// <summary>Removes the container with its volumes, except those that the cluster keeps.</summary>
    /// <param name="mounted">The volumes that its task has by now. They are kept even if their identity could not be written.</param>
    /// <exception cref="EngineException">The engine has refused.</exception>
    public async Task RemoveContainerAsync(bool force, IReadOnlyList<string> mounted, CancellationToken ct)
    {
        ILookup<bool, string> byKept = All.ToLookup(mount => mounted.Contains(mount.Name) || HasIdentity(mount), static m => m.Name!);

        // Podman would also delete a volume that an earlier container has created, and that this one mounts by its name.
        bool deletesEach = byKept.Contains(true) || await services.Engine.IsPodmanAsync(ct);
        var parameters = new ContainerRemoveParameters { Force = force, RemoveVolumes = !deletesEach };
        await services.Engine.CallAsync((c, token) => c.Containers.RemoveContainerAsync(container.ID, parameters, token), ct);
        foreach (string name in deletesEach ? byKept[false] : [])
        {
            try
            {
                await services.Engine.SendAsync(HttpMethod.Delete, $"/volumes/{name}", null, ct);
            }
            catch (EngineException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
            {
                // As the engine does, this leaves a volume that another container uses.
            }
        }
    }

    private static bool HasIdentity(MountPoint mount) => new IdentityFile(Path.GetDirectoryName(mount.Source)!, mount.Source).Exists;

    // A running container may delete files during the walk, and there will be another one. After its end, a volume that
    // cannot be read counts as written, or it would be deleted.
    private async Task<bool> IsWrittenAsync(MountPoint mount, DateTimeOffset start, CancellationToken ct)
    {
        bool hasHappened = false;
        bool isRead = await TryOnDiskAsync(mount, first => hasHappened = first.HasHappened(start), ct);
        return isRead ? hasHappened : container.State?.Running != true;
    }

    // A daemon that does not see the engine's directory runs unchecked, which is no failure.
    private async Task<bool> TryOnDiskAsync(MountPoint mount, Action<FirstWrite> use, CancellationToken ct)
    {
        try
        {
            return await services.Disks.RunAsync(mount.Name!, UseIfVisible, ct) is not null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            DockerLog.VolumeNotRead(services.Logger, mount.Name!, e.Message);
            return e is UnauthorizedAccessException;
        }

        FirstWrite UseIfVisible()
        {
            var first = new FirstWrite(mount.Source!);
            if (Directory.Exists(mount.Source))
            {
                use(first);
            }
            return first;
        }
    }
}
