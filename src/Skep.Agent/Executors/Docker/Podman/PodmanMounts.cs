using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker.Podman;

/// <summary>
/// Does for the mounts of a new container what Docker does itself. Podman would start the task on empty data: it creates the missing source
/// of a bind, and a volume without its driver, options and labels, so that one for NFS would be a local directory.
/// </summary>
internal static class PodmanMounts
{
    /// <exception cref="TaskRejectedException">A source is missing, or a volume cannot be created.</exception>
    public static async Task PrepareAsync(IEnumerable<Mount> mounts, EngineServices services, CancellationToken ct)
    {
        foreach (Mount mount in mounts)
        {
            switch (mount)
            {
                case { Type: "bind" } when mount.BindOptions?.CreateMountpoint != true:
                    await RequireSourceAsync(mount.Source ?? "", services, ct);
                    break;
                case { Type: "volume", Source: { } name, VolumeOptions: { } options }:
                    await ProvideVolumeAsync(name, options, services.Engine, ct);
                    break;
                case { Type: "volume", VolumeOptions.DriverConfig: not null }:
                    throw new TaskRejectedException($"mount {mount.Target}: on Podman, a volume with a driver needs a name");
            }
        }
    }

    private static async Task RequireSourceAsync(string path, EngineServices services, CancellationToken ct)
    {
        // The path may be on a file server that hangs.
        bool exists = await Task.Run(() => Path.Exists(path), ct).WaitAsync(ct);
        if (!exists && await EngineMountNamespace.WhyNotSharedAsync(services.Options.Socket, ct) is null)
        {
            throw new TaskRejectedException($"bind source path does not exist: {path}");
        }
    }

    // A volume that exists stays as it is.
    private static async Task ProvideVolumeAsync(string name, VolumeOptions options, EngineClient engine, CancellationToken ct)
    {
        var request = new VolumesCreateParameters
        {
            Name = name,
            Driver = options.DriverConfig?.Name!,
            DriverOpts = options.DriverConfig?.Options!,
            Labels = options.Labels!,
        };
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await engine.CallAsync((c, token) => c.Volumes.CreateAsync(request, token), ct);
                return;
            }
            catch (EngineException) when (attempt == 1)
            {
                // Of two tasks that create it at the same time, one fails. Its next request finds the volume.
            }
            catch (EngineException e)
            {
                throw new TaskRejectedException($"creating volume {name} failed: {e.Message}", e);
            }
        }
    }
}
