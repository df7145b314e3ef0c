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

    /// <summary>Call it just before the container starts.</summary>
    public void MarkStart()
    {
        foreach (MountPoint mount in OfImage)
        {
            _ = TryOnDisk(mount, static first =>
            {
                first.MarkStart();
                return true;
            });
        }
    }

    /// <summary>The volumes that only the image declares. It blocks while it reads the disk.</summary>
    /// <param name="startedAt">Null if the container has not been started.</param>
    public List<ImageVolume> Inspect(DateTimeOffset? startedAt) =>
    [
        .. OfImage.Select(mount => new ImageVolume
        {
            Name = mount.Name,
            Path = mount.Destination,
            IsWritten = startedAt is { } start && TryOnDisk(mount, first => first.HasHappened(start)),
        }),
    ];

    /// <summary>Removes the container with its volumes, except those that the cluster keeps.</summary>
    /// <param name="mounted">The volumes that its task has by now. They are kept even if their identity could not be written.</param>
    /// <exception cref="EngineException">The engine has refused.</exception>
    public async Task RemoveContainerAsync(bool force, IReadOnlyList<string> mounted, CancellationToken ct)
    {
        ILookup<bool, string> byKept = All.ToLookup(mount => mounted.Contains(mount.Name) || HasIdentity(mount), static m => m.Name!);
        var parameters = new ContainerRemoveParameters { Force = force, RemoveVolumes = !byKept.Contains(true) };
        await services.Engine.CallAsync((c, token) => c.Containers.RemoveContainerAsync(container.ID, parameters, token), ct);
        foreach (string name in byKept.Contains(true) ? byKept[false] : [])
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

    // A daemon without access to the engine's directory runs unchecked, and a container may delete files during a walk.
    private bool TryOnDisk(MountPoint mount, Func<FirstWrite, bool> use)
    {
        try
        {
            return use(new(mount.Source!));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            DockerLog.VolumeNotRead(services.Logger, mount.Name!, e.Message);
            return false;
        }
    }
}
