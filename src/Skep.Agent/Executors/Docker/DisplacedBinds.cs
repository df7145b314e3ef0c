using Docker.DotNet.Models;
using Skep.Api;
using Skep.Specs;
using Skep.Storage;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Finds a writable bind whose path on the node no longer leads to the container's directory, because of a mount, an unmount or a rename.
/// The container continues to write to files that neither its successor nor a backup would see.
/// </summary>
internal sealed class DisplacedBinds(SwarmTask task, EngineServices services)
{
    private readonly List<(string Path, string Target)> _binds =
        [.. HostBinds.WrittenBy(task.Spec), .. HostBinds.BoundDevicesOf(task.Spec)];

    /// <summary>Null for a task without such binds.</summary>
    public TimeSpan? CheckInterval => _binds.Count > 0 ? DeletedBinds.Interval : null;

    /// <summary>Describes the first such bind, with its fix; null if there is none, or if this node cannot tell.</summary>
    public async Task<string?> FindAsync(ContainerInspectResponse? container, CancellationToken ct)
    {
        if (_binds.Count == 0 || container?.State is not { Running: true, Pid: var pid } || !ContainerProcess.BelongsTo(pid, container.ID))
        {
            return null;
        }

        string? fault = await services.Disks.RunAsync($"binds of task {task.Id}", () => Find(pid), ct);
        bool isDisplaced = fault is { Length: > 0 } && await EngineMountNamespace.WhyNotSharedAsync(services.Options.Socket, ct) is null;
        return isDisplaced ? $"{fault}. {TaskReplacement.AdviseOnlyIf(task, "that path has the right files now")}" : null;
    }

    // Empty if there is none.
    private string Find(long pid)
    {
        try
        {
            List<MountEntry> mounts = [.. MountTable.Of(pid)];
            return _binds.Where(bind => IsDisplaced(pid, mounts, bind.Path, ContainerMismatch.Normalize(bind.Target)))
                .Select(static bind => Describe(bind.Path, bind.Target)).FirstOrDefault("");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has just exited, or swarmd may not look into containers.
            DockerLog.BindsNotCompared(services.Logger, task.Id, e.Message);
            return "";
        }
    }

    private static bool IsDisplaced(long pid, List<MountEntry> mounts, string path, string target)
    {
        // A target that is not listed has a link, which would resolve outside the container. One listed twice is covered by a later mount.
        if (mounts.FindAll(mount => mount.Point == target) is not [{ IsDeleted: false }])
        {
            return false;
        }
        return HostDirectory.IdentityOf($"/proc/{pid}/root{target}") is { } inContainer && HostDirectory.IdentityOf(path) != inContainer;
    }

    private static string Describe(string path, string target) =>
        $"mount {UserText.Short(target)}: {UserText.Short(path)} on the node is no longer the directory that the container writes to, so "
        + "backups and the next task would lack those files. Undo the mount, unmount or rename that has caused this";
}
