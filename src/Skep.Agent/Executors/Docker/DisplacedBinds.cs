using System.Text.Json.Nodes;
using Skep.Api;
using Skep.Specs;
using Skep.Storage;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Finds a writable bind whose path on the node no longer leads to the container's directory, because of a mount, an unmount or a rename.
/// The container continues to write to files that neither its successor nor a backup would see. It also keeps a file system that has
/// failed, even if the node has mounted that again.
/// </summary>
internal sealed class DisplacedBinds(SwarmTask task, EngineServices services)
{
    private readonly List<(string Path, string Target)> _binds =
        [.. HostBinds.WrittenBy(task.Spec), .. HostBinds.BoundDevicesOf(task.Spec)];

    /// <summary>Describes such a bind, with its fix; null if there is none. A failed file system comes last.</summary>
    public async Task<string?> FindAsync(RunningContainer container, CancellationToken ct)
    {
        List<string> faults = [];
        foreach ((string path, string target) in _binds)
        {
            string mountPoint = ContainerMismatch.Normalize(target);
            string fault = await services.Disks.RunAsync($"{path} in task {task.Id}", () => Inspect(container, path, mountPoint), ct)
                ?? TaskErrors.FileSystemUnresponsive(path);
            if (fault.Length > 0 && await IsEnginePathAsync(container, path, mountPoint, ct))
            {
                faults.Add($"mount {UserText.Short(target)}: {fault}");
            }
        }
        return faults.OrderBy(TaskErrors.IsFileSystemFault).FirstOrDefault();
    }

    // The fault and its fix; empty if there is none.
    private string Inspect(RunningContainer container, string path, string mountPoint)
    {
        if (container.MountAt(mountPoint) is not { IsDeleted: false } mount)
        {
            return "";
        }
        if (mount.RefusesWrites(container.Root + mountPoint))
        {
            return TaskErrors.FileSystemShutDown(path);
        }
        try
        {
            bool isDisplaced = HostDirectory.IdentityOf(container.Root + mountPoint) is { } inContainer
                && HostDirectory.IdentityOf(path) != inContainer;
            return isDisplaced
                ? $"{TaskErrors.DisplacedBind(path)}, so the next task would lack those files. Undo the mount, unmount or rename that has "
                    + $"caused this. {TaskReplacement.AdviseOnlyIf(task, "that path has the right files now")}"
                : "";
        }
        catch (Exception e) when (HostDirectory.IsDenied(e))
        {
            DockerLog.BindNotCompared(services.Logger, path, task.Id, e.Message);
            return "";
        }
        catch (IOException e)
        {
            return TaskErrors.FileSystemFailed(path, e);
        }
    }

    // Whether the engine would give that very path to the next task. It keeps the device with which a volume was created.
    private async Task<bool> IsEnginePathAsync(RunningContainer container, string path, string mountPoint, CancellationToken ct)
    {
        if (await EngineMountNamespace.WhyNotSharedAsync(services.Options.Socket, ct) is not null)
        {
            return false;
        }
        if (container.Requested.FirstOrDefault(mount => mount.Destination == mountPoint)?.Name is not { Length: > 0 } name)
        {
            return true;
        }
        try
        {
            JsonObject? volume = await services.Engine.SendAsync(HttpMethod.Get, $"/volumes/{Uri.EscapeDataString(name)}", null, ct);
            return (string?)volume?["Options"]?["device"] is { } device && HostBinds.Normalize(device) == HostBinds.Normalize(path);
        }
        catch (EngineException e)
        {
            throw new TaskTemporaryException(e.Message, e);
        }
    }
}
