using Docker.DotNet.Models;
using Skep.Api;
using Skep.Specs;
using SpecMount = Docker.Swarmkit.V1.Mount;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Finds a bound directory that was deleted on the node while its container runs. The container keeps the deleted directory, even if the
/// path is created again: it is empty, and nothing can be written to it.
/// </summary>
internal sealed class DeletedBinds(SwarmTask task)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    private readonly List<(string Path, string Target)> _binds =
    [
        .. task.Spec.Container.Mounts.Where(static m => m.Type == SpecMount.Types.Type.Bind).Select(static m => (m.Source, m.Target)),
        .. HostBinds.BoundDevicesOf(task.Spec),
    ];

    /// <summary>How often to check, because the engine sends no event; null for a task without binds.</summary>
    public TimeSpan? CheckInterval => _binds.Count > 0 ? Interval : null;

    /// <summary>Describes the first such bind; null if there is none, or if this node cannot see the container's process.</summary>
    public string? Find(ContainerInspectResponse? container)
    {
        if (_binds.Count == 0 || container?.State is not { Running: true, Pid: var pid } || !ContainerProcess.BelongsTo(pid, container.ID))
        {
            return null;
        }

        // Editors and package managers replace files all the time, and the container can still read the old one.
        List<string> deleted = [.. MountTable.Of(pid).Where(static mount => mount.IsDeleted).Select(static mount => mount.Point)];
        (string? path, string target) = _binds.Find(bind =>
            deleted.Contains(ContainerMismatch.Normalize(bind.Target)) && WasDirectory($"/proc/{pid}/root/{bind.Target}", bind.Path));
        return path is not null
            ? $"mount {UserText.Short(target)}: its directory {UserText.Short(path)} was deleted on the node, so the "
                + "container cannot read or write files there"
            : null;
    }

    /// <summary>Whether a bind whose source was deleted is one of a directory.</summary>
    /// <param name="inContainer">The mount point. Only root can look into a container.</param>
    /// <param name="source">The path on the node, where a file that was replaced is a file again.</param>
    internal static bool WasDirectory(string inContainer, string source)
    {
        if (Path.Exists(inContainer))
        {
            return Directory.Exists(inContainer);
        }
        try
        {
            return File.GetAttributes(source).HasFlag(FileAttributes.Directory);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return true; // nothing has replaced it, so it is gone, whatever it was
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // this user cannot tell
        }
    }
}
